package main

import (
	"encoding/json"
	"go/format"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// A file that the tutorial names where its code begins: `nodes/designs/booking/booking.go`.
const tutorialPage = "docs/develop/adding-a-design.md"

var named = regexp.MustCompile("`([a-z]+/designs/booking/[a-z_]+\\.go)`")

// tutorial returns the Go files of a page. Each block is appended to the file that the text last named.
func tutorial(page string) map[string]string {
	files, file := map[string]string{}, ""
	for i, part := range strings.Split(page, "```") {
		if code, isGo := strings.CutPrefix(part, "go\n"); i%2 == 1 && isGo {
			if files[file] != "" {
				files[file] += "\n"
			}
			files[file] += code
		} else if names := named.FindAllStringSubmatch(part, -1); len(names) > 0 {
			file = names[len(names)-1][1]
		}
	}
	return files
}

// addTutorialDesign follows the tutorial in a clone: it writes the design's files and registers its lab.
func addTutorialDesign(t *testing.T, clone string) {
	t.Helper()
	const list = "labs/designs/designs.go"
	files := tutorial(read(t, tutorialPage))
	const designs = "func Labs() []labs.Lab {\n\treturn []labs.Lab{"
	files[list] = strings.NewReplacer(
		"import (", `import ("faultlab/labs/designs/booking";`, designs, designs+"booking.Lab(),",
	).Replace(read(t, list))
	for name, code := range files {
		path := filepath.Join(clone, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(code), 0o666); err != nil {
			t.Fatal(err)
		}
	}
}

// The code of docs/develop/adding-a-design.md is built and run as it stands on the page: as if its files were in the repository.
func TestTutorialBuildsAndPassesItsTests(t *testing.T) {
	files := tutorial(read(t, tutorialPage))
	for name, most := range map[string]int{"nodes/designs/booking/booking.go": 150, "labs/designs/booking/lab.go": 200, "labs/designs/booking/lab_test.go": 50} {
		if n := strings.Count(files[name], "\n"); n == 0 || n >= most {
			t.Errorf("%s has %d lines, and is to have fewer than %d", name, n, most)
		}
	}
	if testing.Short() {
		t.Skip("it builds a program, and runs that for a while")
	}
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	for name, code := range files {
		if tidy, err := format.Source([]byte(code)); err != nil || string(tidy) != code {
			t.Errorf("%s is not as gofmt writes it: %v", name, err)
		}
	}
	overlay := struct{ Replace map[string]string }{map[string]string{}}
	dir := t.TempDir()
	for name, code := range files {
		file := filepath.Join(dir, strings.ReplaceAll(name, "/", "-"))
		if err := os.WriteFile(file, []byte(code), 0o666); err != nil {
			t.Fatal(err)
		}
		overlay.Replace[filepath.Join(root, name)] = file
	}
	text, err := json.Marshal(overlay)
	if err != nil {
		t.Fatal(err)
	}
	list := filepath.Join(dir, "overlay.json")
	if err := os.WriteFile(list, text, 0o666); err != nil {
		t.Fatal(err)
	}
	// Its folder is not there, so that the tests cannot be run in it.
	program := filepath.Join(dir, "booking.test")
	build := exec.Command("go", "test", "-c", "-vet=off", "-overlay", list, "-o", program, "./labs/designs/booking")
	build.Dir = root
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for pattern, test := range map[string]string{
		"Bug|Same|Replies": "TestEveryKnownBugIsCaught",
		"Guarantees/all_1": "TestTheGuaranteesHold", // the others take longer
	} {
		run := exec.Command(program, "-test.v", "-test.run", pattern)
		run.Dir = dir
		if out, err := run.CombinedOutput(); err != nil || !strings.Contains(string(out), "--- PASS: "+test) {
			t.Errorf("%s: %v\n%s", test, err, out)
		}
	}
}
