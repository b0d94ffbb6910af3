//go:build linux && (amd64 || arm64)

package examples_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// These tests force the container in which lab grade runs on macOS and Windows.

const gradeKey = "a key that is long enough for a test"

// newGradedProject returns a project with the assignment course/a.yaml, whose plan is outside its folder, and a key.
func newGradedProject(t *testing.T, builds string) *project {
	skipIfBrief(t)
	p := newProject(t)
	p.write("course/a.yaml", "format: 1\nname: a\nlab: echo\nnodes: 1\ntime: 2s\nseeds: {public: [1], secret: 1}\n"+
		"tasks: [{name: calm, plan: ../plans/none.yaml, points: {E1: 5}}]\nbuild:\n"+builds)
	p.write("plans/none.yaml", "format: 1\nfaults: []\n")
	p.write("key", gradeKey)
	return p
}

func TestComposeAGradeInAContainerIsTheSame(t *testing.T) {
	p := newGradedProject(t, "- {when: main.py, program: [python3, main.py], on: sim}\n"+
		"- {when: wait.py, run: [python3, wait.py], program: [python3, wait.py], on: sim}\n").withPython()
	p.write("ada/main.py", pythonEcho)
	p.write("bob/main.py", strings.Replace(pythonEcho, "body = dict(m[\"body\"],", "body = dict(m[\"body\"], echo=\"\",", 1))
	p.write("bob/requirements.txt", "lab must not install this\n")
	student := p.with("LAB_GRADE_KEY=" + gradeKey)
	student.dir = filepath.Join(p.dir, "bob")
	args := []string{"grade", "../course/a.yaml", "--student", "bob", "--trust", "--format", "json=grade.json"}
	student.with("LAB_CONTAINER=never").lab(passed, args...)
	direct := student.read("grade.json")
	p.must(os.Remove(filepath.Join(student.dir, "grade.json")))
	p.contains(student.lab(passed, args...), "0 of 5")
	if routed := student.read("grade.json"); routed != direct {
		t.Errorf("the grade is\n%s\nand in a container\n%s", direct, routed)
	}
	p.contains(p.lab(passed, "grade", "course/a.yaml", "--check", "--submission", "ada", "--trust"), "check passed")
	p.lab(failed, "grade", "course/a.yaml", "--check", "--submission", "bob", "--trust")
	p.contains(p.lab(invalid, "grade", "course/a.yaml", "--submission", "ada", "--trust"), "need a key")
	piped := p.command("bash", "-c", "lab grade course/a.yaml --submission ada --student ada --trust --key <(cat key)")
	out, err := piped.CombinedOutput()
	p.contains(string(out), "5 of 5")
	p.must(err)

	started := filepath.Join(student.dir, "started")
	p.write("slow/wait.py", fmt.Sprintf("import time\nopen(%q, 'w')\ntime.sleep(3600)\n", started))
	lab := student.start(append(args, "--submission", "../slow")...)
	lab.waitFor("the build started", func() bool { _, err := os.Stat(started); return err == nil })
	if text := p.docker("inspect", lab.owned("Names", "ps")[0]); strings.Contains(text, gradeKey) {
		t.Error("the engine has stored the key")
	}
	lab.signal(syscall.SIGINT)
	lab.expect(unknown)
	lab.expectNothingLeft(nil)
}

func TestComposeAClassIsIsolatedInAContainer(t *testing.T) {
	p := newGradedProject(t, "- {when: build.py, run: [python3, build.py], program: [python3, main.py], on: sim}\n"+
		"- {when: main.py, program: [python3, main.py]}\n").withPython()
	p.write("class/processes/main.py", pythonEcho)
	p.write("class/simulated/main.py", pythonEcho)
	// Landlock permits stat, so only the private folders keep these paths from the build.
	p.write("class/simulated/build.py", fmt.Sprintf("import os\nassert os.path.exists('/.dockerenv') and os.getuid() != 0\n"+
		"assert not os.path.exists(%q) and not os.path.exists('/.lab/cache')\n", filepath.Join(p.dir, "key")))
	p.must(os.Chmod(p.dir, 0o755))
	p.labAsUser("grades", "grade", "course/a.yaml", "--all", "class", "--key", "key", "--jobs", "1")
	p.contains(p.read("grades/a/grades.csv"), "\nprocesses,5,5,", "\nsimulated,5,5,")
}

func TestComposeGoIsGradedInAContainer(t *testing.T) {
	p := newGradedProject(t, "- {run: [lab, build, -o, node.bin, .], program: [node.bin], warm: [lab, build, encoding/json],\n"+
		"   files: [main.go], kit: [go.mod, node.go]}\n").with(alwaysContainer)
	for _, folder := range []string{"ada", "course"} {
		p.must(os.CopyFS(filepath.Join(p.dir, folder), os.DirFS("../maelstrom/start/go")))
	}
	args := []string{"grade", "course/a.yaml", "--submission", "ada/main.go", "--public"}
	p.contains(p.lab(passed, append(args, "--trust")...), "5 of 5")
	p.lab(passed, "grade", "course/a.yaml", "--warm")
	p.contains(p.lab(passed, args...), "5 of 5")

	p.dir = filepath.Join(p.dir, "ada") // the other commands of a handout
	p.lab(passed, "build", "-o", "node.bin", ".")
	p.lab(passed, "run", "echo", "--bin", "node.bin", "--nemesis", "none", "--time", "2s")
}
