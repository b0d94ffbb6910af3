package course_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"faultlab/labs/course"
	"faultlab/labs/grade"
)

// courseFiles returns the default course. Tests must not change it.
var courseFiles = sync.OnceValue(course.Files)

var assignments = []string{"1-echo", "2-unique-ids", "3-broadcast", "4-counter", "5-log", "6-store", "7-replicated-store", "8-hunt"}

func TestNewWritesAllCourseFilesOrNone(t *testing.T) {
	files := courseFiles()
	holds := func(t *testing.T, dir string) {
		t.Helper()
		entries, err := os.ReadDir(dir)
		if err != nil || len(entries) != 5 {
			t.Fatalf("%v %v: five entries are wanted", entries, err)
		}
		for name, want := range files {
			path := filepath.Join(dir, filepath.FromSlash(name))
			text, err := os.ReadFile(path)
			if err != nil || !bytes.Equal(text, want) {
				t.Errorf("%s: %v, or it has another text", name, err)
			}
			if info, err := os.Stat(path); err == nil && (info.Mode()&0o100 != 0) != bytes.HasPrefix(want, []byte("#!")) {
				t.Errorf("%s: %s: scripts and nothing else can be executed", name, info.Mode())
			}
		}
	}
	t.Run("into a new folder", func(t *testing.T) {
		dir := filepath.Join(t.TempDir(), "deep", "new")
		if err := course.New(dir); err != nil {
			t.Fatal(err)
		}
		holds(t, dir)
		before, _ := os.ReadDir(dir)
		if err := course.New(dir); !errors.Is(err, course.ErrNotEmpty) {
			t.Errorf("a second time: %v", err)
		}
		if after, _ := os.ReadDir(dir); len(after) != len(before) {
			t.Error("a refusal changed something")
		}
	})
	t.Run("into an empty one, in which somebody was interrupted", func(t *testing.T) {
		dir := t.TempDir()
		if err := os.MkdirAll(filepath.Join(dir, ".unfinished-1", "go"), 0o777); err != nil {
			t.Fatal(err)
		}
		if err := course.New(dir); err != nil {
			t.Fatal(err)
		}
		holds(t, dir)
	})
	t.Run("not over a file", func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "file")
		if err := os.WriteFile(path, []byte("mine"), 0o666); err != nil {
			t.Fatal(err)
		}
		if err := course.New(path); err == nil {
			t.Error("no error")
		}
	})
	t.Run("not below one, and then nothing is left", func(t *testing.T) {
		if os.Getuid() == 0 {
			t.Skip("root may write everywhere")
		}
		dir := t.TempDir()
		if err := os.Chmod(dir, 0o555); err != nil {
			t.Fatal(err)
		}
		if err := course.New(filepath.Join(dir, "new")); err == nil {
			t.Error("no error")
		}
	})
}

// The helpers are those of the starting points of package maelstrom, which cannot be embedded from there.
func TestNodeHelpersMatchMaelstromStarters(t *testing.T) {
	files := courseFiles()
	if text, err := os.ReadFile("../maelstrom/start/go/node.go"); err != nil || !bytes.Equal(text, files["go/1-echo/node.go"]) {
		t.Errorf("_files/node.go is another than labs/maelstrom/start/go/node.go (%v): copy it", err)
	}
	text, err := os.ReadFile("../maelstrom/start/python/node.py")
	if err != nil {
		t.Fatal(err)
	}
	_, text, _ = bytes.Cut(text, []byte("\nimport json\n"))
	text, _, _ = bytes.Cut(text, []byte("\n\n\n# ====="))
	if _, ours, _ := bytes.Cut(files["python/1-echo/node.py"], []byte("\nimport json\n")); len(text) < 1000 || string(ours) != string(text)+"\n" {
		t.Error("_files/node.py has another text from its first import on than labs/maelstrom/start/python/node.py above its line of equals signs")
	}
}

// What a handout says of points is what the assignment gives: a row for each promise of each task.
func TestHandoutPointsMatchAssignments(t *testing.T) {
	files := courseFiles()
	for _, language := range []string{"go", "python"} {
		for _, name := range assignments {
			folder := language + "/" + name + "/"
			a, err := grade.Parse(folder+"assignment.yaml", files[folder+"assignment.yaml"])
			if err != nil {
				t.Error(err)
				continue
			}
			if a.Most() != 100 {
				t.Errorf("%s has %d points, not 100", name, a.Most())
			}
			var wanted []string
			for _, task := range a.Tasks {
				for _, p := range task.Points {
					wanted = append(wanted, fmt.Sprintf(`(?m)^\| %s \| .* \| %s.* \| %d \|$`, task.Name, p.Name, p.Most))
				}
			}
			if s := a.Search; s != nil {
				wanted = append(wanted, fmt.Sprintf(`(?m)^\| search \| .* \| %s \| %d \|$`, strings.Join(s.Guarantees, ", "), s.Points))
				for _, fault := range s.Faults {
					wanted = append(wanted, `(?m)^\| search \| .*`+strings.Split(fault, ":")[0])
				}
			}
			if a.Hunt != nil {
				for _, b := range a.Hunt.Bugs {
					wanted = append(wanted, fmt.Sprintf("(?m)^\\| `%s` \\| .* \\| %d \\|$", b.Name, b.Most))
				}
			}
			handout := string(files[folder+"README.md"])
			for _, row := range wanted {
				if !regexp.MustCompile(row).MatchString(handout) {
					t.Errorf("%sREADME.md has no row like %s", folder, row)
				}
			}
			for _, link := range regexp.MustCompile(`\]\(([^):]+)\)`).FindAllStringSubmatch(handout, -1) {
				if files[folder+link[1]] == nil {
					t.Errorf("%sREADME.md: there is no %s", folder, link[1])
				}
			}
			if strings.Contains(handout, "{{") || strings.Contains(handout, "<no value>") {
				t.Errorf("%sREADME.md is not filled in", folder)
			}
		}
	}
}

// Solutions are kept apart: nothing of them is in what students get.
func TestStudentsGetNoSolution(t *testing.T) {
	files := courseFiles()
	for _, name := range assignments {
		folder := slices.DeleteFunc([]string{"main.go", "plan.yaml"}, func(f string) bool { return files["solutions/"+name+"/"+f] == nil })
		if len(folder) != 1 {
			t.Errorf("%s has no solution", name)
		}
		for path, text := range files {
			if !strings.HasPrefix(path, "solutions/") && bytes.Equal(text, files["solutions/"+name+"/"+folder[0]]) {
				t.Errorf("%s is the solution of %s", path, name)
			}
		}
	}
}

// A starter in Python runs, knows who it is and refuses what is yet to be written.
func TestPythonStartersAnswerInitAndRejectRequests(t *testing.T) {
	python, err := exec.LookPath("python3")
	if err != nil {
		t.Skip("the starters in Python were NOT tried: ", err)
	}
	dir := filepath.Join(t.TempDir(), "course")
	if err := course.New(dir); err != nil {
		t.Fatal(err)
	}
	asks := []string{"echo", "generate", "read", "read", "poll", "cas", "cas"}
	for i, ask := range asks {
		t.Run(assignments[i], func(t *testing.T) {
			t.Parallel()
			c := exec.Command(python, "-B", filepath.Join(dir, "python", assignments[i], "main.py"))
			c.Dir = t.TempDir()
			c.Stdin = strings.NewReader(`{"src":"c0","dest":"n0","body":{"type":"init","msg_id":1,"node_id":"n0","node_ids":["n0"]}}` + "\n" +
				`{"src":"c1","dest":"n0","body":{"type":"` + ask + `","msg_id":2}}` + "\n")
			out, err := c.CombinedOutput()
			if text := string(out); err != nil || !strings.Contains(text, `"init_ok"`) || !strings.Contains(text, `"code": 10`) || strings.Count(text, "\n") != 2 {
				t.Errorf("%v\n%s", err, out)
			}
		})
	}
}
