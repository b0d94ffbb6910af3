package course_test

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"debug/elf"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"unicode"

	"go.yaml.in/yaml/v4"

	"faultlab/labs/course"
	"faultlab/labs/grade"
)

// fake stands for lab: it keeps its arguments, and fails as lab does when the grader cannot grade.
const fake = "#!/bin/sh\necho \"$@\" > args\nexit 253\n"

// arguments are those that fake was called with.
func arguments(t *testing.T, dir string) []string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, "args"))
	if err != nil {
		t.Fatal(err)
	}
	return strings.Fields(string(text))
}

func tools(t *testing.T, names ...string) {
	t.Helper()
	for _, name := range names {
		if _, err := exec.LookPath(name); err != nil {
			t.Skip("this autograder was NOT tried: ", err)
		}
	}
}

// failsWith says that a command ended with that status.
func failsWith(err error, status int) bool {
	exit := (*exec.ExitError)(nil)
	return errors.As(err, &exit) && exit.ExitCode() == status
}

func TestClassroom50AutograderRunsLabGrade(t *testing.T) {
	tools(t, "python3")
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	z.Write([]byte(fake))
	z.Close()
	for title, lab := range map[string][]byte{"as it is": []byte(fake), "packed": packed.Bytes()} {
		t.Run(title, func(t *testing.T) {
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.Write(lab) }))
			defer server.Close()
			script := strings.Replace(string(courseFiles()["autograders/classroom50/autograder.py"]), `LAB = ""`, `LAB = "`+server.URL+`"`, 1)
			dir, student := t.TempDir(), t.TempDir()
			if err := os.WriteFile(filepath.Join(dir, "autograder.py"), []byte(script), 0o666); err != nil {
				t.Fatal(err)
			}
			c := exec.Command("python3", filepath.Join(dir, "autograder.py"))
			c.Dir = student
			if out, err := c.CombinedOutput(); !failsWith(err, 253) {
				t.Fatalf("%v, and not the status of lab\n%s", err, out)
			}
			args := arguments(t, student)
			for _, want := range []string{"grade", filepath.Join(dir, "assignment.yaml"), "--public", student, "classroom50=result.json"} {
				if !slices.Contains(args, want) {
					t.Errorf("%q lacks %s", args, want)
				}
			}
		})
	}
	t.Run("nobody said where lab is", func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "autograder.py")
		if err := os.WriteFile(path, courseFiles()["autograders/classroom50/autograder.py"], 0o666); err != nil {
			t.Fatal(err)
		}
		t.Chdir(t.TempDir())
		if err := os.WriteFile("result.json", nil, 0o666); err != nil {
			t.Fatal(err)
		}
		if out, err := exec.Command("python3", path).CombinedOutput(); !failsWith(err, 1) || !strings.Contains(string(out), "LAB is empty") {
			t.Errorf("%v\n%s", err, out)
		}
		if _, err := os.Stat("result.json"); err == nil {
			t.Error("an earlier result is left")
		}
	})
}

func TestGradescopeAutograderRunsLabGrade(t *testing.T) {
	tools(t, "bash", "python3")
	dir := filepath.Join(t.TempDir(), "my course")
	if err := course.New(dir); err != nil {
		t.Fatal(err)
	}
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o777); err != nil {
			t.Fatal(err)
		}
		return path
	}
	key := write("key", "as long as a key has to be\n")
	header := func(class elf.Class, system elf.OSABI, machine elf.Machine) string {
		ident := [elf.EI_NIDENT]byte{0x7f, 'E', 'L', 'F', byte(class), byte(elf.ELFDATA2LSB), 1, byte(system)}
		return string(ident[:]) + string([]byte{byte(elf.ET_EXEC), 0, byte(machine), byte(machine >> 8)})
	}
	lab := write("lab", header(elf.ELFCLASS64, elf.ELFOSABI_NONE, elf.EM_X86_64))
	const handout = "go/7-replicated-store"
	if err := os.Mkdir(filepath.Join(dir, handout, "store"), 0o777); err != nil {
		t.Fatal(err)
	}
	write(handout+"/store/run", "")
	pack := exec.Command("autograders/gradescope/pack", handout, key, lab)
	pack.Dir = dir
	if out, err := pack.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	z, err := zip.OpenReader(filepath.Join(dir, "autograder.zip"))
	if err != nil {
		t.Fatal(err)
	}
	defer z.Close()
	want := []string{"setup.sh", "run_autograder", "lab", "key", "assignment/"}
	for name := range courseFiles() {
		if name, inside := strings.CutPrefix(name, handout); inside {
			want = append(want, "assignment"+name)
		}
	}
	var got []string
	for _, f := range z.File {
		got = append(got, f.Name)
	}
	if !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want))) {
		t.Errorf("autograder.zip has %q, want %q", got, want)
	}
	for name, c := range map[string]struct{ binary, why string }{
		"macOS":   {"\xcf\xfa\xed\xfe", "is not for Linux"},
		"empty":   {"", "is not for Linux"},
		"FreeBSD": {header(elf.ELFCLASS64, elf.ELFOSABI_FREEBSD, elf.EM_X86_64), "is not for Linux"},
		"arm64":   {header(elf.ELFCLASS64, elf.ELFOSABI_NONE, elf.EM_AARCH64), "is for another architecture"},
		"386":     {header(elf.ELFCLASS32, elf.ELFOSABI_NONE, elf.EM_386), "is for another architecture"},
	} {
		pack = exec.Command("autograders/gradescope/pack", "go/1-echo", key, write("lab", c.binary))
		pack.Dir = dir
		if out, err := pack.CombinedOutput(); !failsWith(err, 2) || !strings.Contains(string(out), c.why) {
			t.Errorf("%s: %v\n%s", name, err, out)
		}
	}

	there := t.TempDir() // as /autograder is
	for _, name := range []string{"source/assignment", "submission", "results"} {
		if err := os.MkdirAll(filepath.Join(there, name), 0o777); err != nil {
			t.Fatal(err)
		}
	}
	for name, text := range map[string]string{
		"source/lab": fake, "source/key": "", "results/results.json": "{}",
		"run_autograder": string(courseFiles()["autograders/gradescope/run_autograder"]),
	} {
		if err := os.WriteFile(filepath.Join(there, name), []byte(text), 0o777); err != nil {
			t.Fatal(err)
		}
	}
	if out, err := exec.Command(filepath.Join(there, "run_autograder")).CombinedOutput(); !failsWith(err, 253) {
		t.Fatalf("%v, and not the status of lab\n%s", err, out)
	}
	if _, err := os.Stat(filepath.Join(there, "results/results.json")); err == nil {
		t.Error("an earlier result is left")
	}
	if info, err := os.Stat(filepath.Join(there, "source/key")); err != nil || info.Mode()&0o007 != 0 {
		t.Errorf("other users can read the key: %v", err)
	}
	args := strings.Join(arguments(t, there), " ")
	if want := "grade source/assignment/assignment.yaml --submission submission --student submission_metadata.json --key source/key --format gradescope=results/results.json"; args != want {
		t.Errorf("lab %s\nand not\nlab %s", args, want)
	}
}

func TestGradescopeSetupInstallsTheToolsOfEachAssignment(t *testing.T) {
	tools(t, "bash")
	dir := t.TempDir()
	// The functions replace the commands that would install software.
	script := `apt-get() { echo "$@"; }; curl() { :; }; dpkg() { :; }; tar() { echo go; }; . "$0"`
	files := fstest.MapFS{
		"setup.sh": {Data: courseFiles()["autograders/gradescope/setup.sh"]},
		"lab":      {Data: []byte("#!/bin/sh\n")}, "assignment/assignment.yaml": {},
	}
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}
	packages := map[string]string{
		"go": "go", "lab": "go", "python3": "python3", "javac": "default-jdk-headless", "cargo": "cargo", "rustc": "cargo",
	}
	for name, text := range courseFiles() {
		if path.Base(name) != "assignment.yaml" {
			continue
		}
		a, err := grade.Parse(name, text)
		if err := errors.Join(err, os.WriteFile(filepath.Join(dir, "assignment/assignment.yaml"), text, 0o666)); err != nil {
			t.Fatal(err)
		}
		out, err := exec.Command("bash", "-c", script, filepath.Join(dir, "setup.sh")).CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", name, err, out)
		}
		for _, b := range a.Build {
			for _, word := range slices.Concat[[]string](b.Run, b.Tools, b.Program) {
				if want := packages[word]; want != "" && !slices.Contains(strings.Fields(string(out)), want) {
					t.Errorf("%s needs %s, but setup.sh installs only\n%s", name, want, out)
				}
			}
		}
	}
}

// runWorkflow runs the scripts of the GitHub workflow as a runner does, with a lab that writes a grade and exits with a
// status. It returns their output, and whether the job has passed.
func runWorkflow(t *testing.T, result string, status int) (output string, passed bool) {
	t.Helper()
	var w struct {
		Name string
		On   []string
		Jobs map[string]struct {
			Steps []struct{ Run, Shell, If string }
		}
	}
	if err := yaml.Unmarshal(courseFiles()["autograders/github/grade.yml"], &w); err != nil {
		t.Fatal(err)
	}
	// The README of Classroom's own reporter requires these names, and a single job.
	job, named := w.Jobs["run-autograding-tests"]
	if w.Name != "Autograding Tests" || !named || len(w.Jobs) != 1 || !slices.Contains(w.On, "push") {
		t.Fatalf("Classroom would ignore the workflow %+v", w)
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		z := gzip.NewWriter(w)
		defer z.Close()
		fmt.Fprintf(z, "#!/bin/sh\nfor a; do case $a in json=*) echo '%s' > \"${a#json=}\";; esac; done\nexit %d\n", result, status)
	}))
	defer server.Close()
	repository, temp := t.TempDir(), t.TempDir()
	passed = true
	for _, step := range job.Steps {
		if step.Run == "" || !passed && step.If == "" {
			continue
		}
		c := exec.Command("bash", "-eo", "pipefail", "-c", step.Run)
		if step.Shell == "python" {
			c = exec.Command("python3", "-c", step.Run)
		}
		added, _ := os.ReadFile(temp + "/path") // it is missing until a step adds a folder
		path := strings.Join(append(strings.FieldsFunc(string(added), unicode.IsControl), os.Getenv("PATH")), ":")
		c.Dir = repository
		c.Env = append(os.Environ(), "LAB="+server.URL, "RUNNER_TEMP="+temp, "GITHUB_PATH="+temp+"/path", "PATH="+path, "no_proxy=*")
		out, err := c.CombinedOutput()
		output += string(out)
		passed = passed && err == nil
	}
	return output, passed
}

func TestGitHubWorkflowReportsTheScoreOnlyOfAGrade(t *testing.T) {
	tools(t, "bash", "python3", "curl", "gunzip")
	// These are the annotations of classroom-resources/autograding-grading-reporter.
	const notices = "::notice title=Autograding complete::Points %[1]d/100\n" +
		"::notice title=Autograding report::{\"totalPoints\":%[1]d,\"maxPoints\":100}\n"
	for _, c := range []struct {
		points float64
		status int
		output string
		passed bool
	}{
		{100, 0, fmt.Sprintf(notices, 100), true},
		{99.5, 0, fmt.Sprintf(notices, 99), false},
		{0, 0, fmt.Sprintf(notices, 0), false},
		{40, 2, "", false}, // the status decides, whatever file there is
		{100, 253, "", false},
	} {
		text, err := json.Marshal(grade.Grade{Points: c.points, Most: 100})
		if err != nil {
			t.Fatal(err)
		}
		if output, passed := runWorkflow(t, string(text), c.status); output != c.output || passed != c.passed {
			t.Errorf("%v points, exit status %d: passed is %t, and the output is\n%s", c.points, c.status, passed, output)
		}
	}
}
