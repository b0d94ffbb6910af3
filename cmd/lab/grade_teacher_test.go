package main

import (
	"archive/zip"
	"bytes"
	"encoding/csv"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"faultlab/cmd"
	"faultlab/labs/course"
	"faultlab/labs/grade"
	"faultlab/nodes/cluster/process"
)

// A teacher runs lab grade in a folder with some files.
type teacher struct {
	*testing.T
	dir string
}

func newTeacher(t *testing.T, files map[string]string) teacher {
	x := teacher{t, t.TempDir()}
	x.write("tmp/.keep", "")
	for name, text := range files {
		x.write(name, text)
	}
	return x
}

func (x teacher) write(name, text string) {
	path := filepath.Join(x.dir, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o777), os.WriteFile(path, []byte(text), 0o666)); err != nil {
		x.Fatal(err)
	}
}

func (x teacher) read(name string) string {
	text, err := os.ReadFile(filepath.Join(x.dir, name))
	if err != nil {
		x.Fatal(err)
	}
	return string(text)
}

// grade fails the test unless lab grade ends with the status, prints the texts, and leaves no temporary file.
func (x teacher) grade(args string, status int, texts ...string) (stdout, stderr string) {
	x.Helper()
	var out, errs bytes.Buffer
	c := exec.Command(program(x.T), append([]string{"grade"}, strings.Fields(args)...)...)
	c.Dir, c.Stdout, c.Stderr, c.Env = x.dir, &out, &errs, append(os.Environ(), "TMPDIR="+filepath.Join(x.dir, "tmp"))
	err := c.Run()
	all := out.String() + errs.String()
	if c.ProcessState.ExitCode() != status || slices.ContainsFunc(texts, func(s string) bool { return !strings.Contains(all, s) }) {
		x.Fatalf("lab grade %s: %v, want status %d and %q\n%s", args, err, status, texts, all)
	}
	if left, _ := os.ReadDir(filepath.Join(x.dir, "tmp")); len(left) > 1 {
		x.Errorf("lab grade %s left %v", args, left)
	}
	return out.String(), errs.String()
}

const (
	echoAssignment = "format: 1\nname: a\nlab: echo\nbuild: [{when: main.py, program: [python3, main.py]}]\n"
	fairTasks      = "tasks: [{name: calm, nemesis: none, points: {E1: 5}}]\n"
	unfairTasks    = "tasks: [{name: short, nemesis: none, time: 2s, availability: 1, points: {D2: 5}}]\n"
)

func TestAWarningFailsTheCheck(t *testing.T) {
	x := newTeacher(t, map[string]string{"fair.yaml": echoAssignment + fairTasks, "unfair.yaml": echoAssignment + unfairTasks, "s/a.txt": ""})
	x.grade("fair.yaml --check", 0, "check passed")
	x.grade("unfair.yaml --check", cmd.Failed, `task "short" cannot judge D2`, "check failed: 1 warning")
	x.grade("fair.yaml --check --submission . --trust", cmd.Failed, "no main.py", "misses points") // TMPDIR is inside
	out, errs := x.grade("unfair.yaml --submission s --trust --format json", 0)
	if g := decode[grade.Grade](t, []byte(out)); g.LabVersion == "" || !strings.Contains(errs, "cannot judge") {
		t.Errorf("version %q, standard error %q", g.LabVersion, errs)
	}
}

func TestAnotherVersionNeedsAnOverride(t *testing.T) {
	for _, pin := range []string{"0.9", "1.1", "1.2", "1.3", "1.4", "1.4.0"} {
		x := newTeacher(t, map[string]string{"a.yaml": echoAssignment + fairTasks + "lab-version: " + pin, "s/a.txt": ""})
		x.grade("a.yaml --submission s --trust", cmd.Usage, "requires lab "+pin, "--any-version")
		x.grade("a.yaml --check --any-version", 0, "warning: a.yaml requires lab "+pin)
	}
}

func TestAClassIsGradedFromItsExportAndResumed(t *testing.T) {
	var export bytes.Buffer
	z := zip.NewWriter(&export)
	if _, err := z.Create("ada_LATE_5_10_notes.txt"); errors.Join(err, z.Close()) != nil {
		t.Fatal(err)
	}
	x := newTeacher(t, map[string]string{"a.yaml": echoAssignment + fairTasks, "export.zip": export.String()})
	const command, saved = "a.yaml --all export.zip --trust", "grades/a/students/ada_5.json"
	x.grade(command, 0, "ada_5: 0 of 5")
	version := decode[struct{ Grade grade.Grade }](t, []byte(x.read(saved))).Grade.LabVersion
	rows, err := csv.NewReader(strings.NewReader(x.read("grades/a/grades.csv"))).ReadAll()
	if err != nil || strings.Join(rows[0][1:], "|") != "points|of|calm: E1|note|id|late|lab version" || strings.Join(rows[1][5:], "|") != "5|yes|"+version {
		t.Errorf("grades.csv has %q: %v", rows, err)
	}
	if !strings.Contains(x.read("grades/a/grades.json"), `"student_id": "5"`) || !strings.Contains(x.read("grades/a/grades.html"), "<td>5</td>") {
		t.Error("grades.json or grades.html lacks the id")
	}
	x.write(saved, strings.Replace(x.read(saved), `"points": 0`, `"points": 3`, 1))
	x.grade(command, 0, "ada_5: 3 of 5") // so the saved grade was used
	x.write(saved, strings.Replace(x.read(saved), version, "0.9.0", 1))
	x.grade(command, 0, "grades from lab 0.9.0", "ada_5: 0 of 5")
}

func TestAssignmentsNeverReplaceEachOthersGrades(t *testing.T) {
	const first = echoAssignment + fairTasks
	x := newTeacher(t, map[string]string{
		"a.yaml": first, "b.yaml": strings.Replace(first, "name: a", "name: b", 1), "class/ada/notes.txt": "",
		"namesake.yaml": first + "rate: 7", "moved.yaml": first + "rate: 8",
	})
	const class = " --all class --trust"
	x.grade("a.yaml"+class, cmd.Held, filepath.FromSlash("grades/a/grades.csv"))
	book := x.read("grades/a/grades.json")
	x.grade("b.yaml"+class, cmd.Held, filepath.FromSlash("grades/b/grades.csv"))
	for _, args := range []string{"namesake.yaml", "namesake.yaml --to grades/a", "b.yaml --to grades/a"} {
		x.grade(args+class, cmd.Usage, "another assignment, a from a.yaml")
	}
	x.grade("a.yaml --all misspelt --trust", cmd.Usage, "misspelt")
	if x.read("grades/a/grades.json") != book {
		t.Error("the gradebook has changed")
	}
	x.write("parts/students/ada.json", x.read("grades/a/students/ada.json"))
	x.grade("b.yaml --to parts"+class, cmd.Usage, "another assignment")
	x.write("a.yaml", x.read("moved.yaml"))
	x.grade("a.yaml"+class, cmd.Held)
	x.grade("moved.yaml"+class, cmd.Held)
}

// The files are as lab 1.4.0 wrote them, without the fields that do not matter here.
func TestAnEarlierGradebookStaysWithItsAssignment(t *testing.T) {
	const first = echoAssignment + fairTasks
	x := newTeacher(t, map[string]string{
		"a.yaml": first, "namesake.yaml": strings.Replace(first, "calm", "quiet", 1), "class/ada/notes.txt": "",
		"grades/grades.json": `{"format": 1, "assignment": "a", "lab_version": "1.4.0", "most": 5, "students": []}`,
		"grades/students/ada.json": `{"of": "0", "grade": {"format": 1, "assignment": "a", "title": "a", "points": 3, "most": 5,
			"lab_version": "1.4.0", "tasks": [{"name": "calm", "earned": [{"id": "E1", "most": 5, "verdict": "fail"}]}]}}`,
	})
	x.grade("namesake.yaml --all class --trust --to grades", cmd.Usage, "another assignment")
	x.grade("namesake.yaml --all class --trust", cmd.Held, filepath.FromSlash("grades/a/grades.csv"))
	x.grade("a.yaml --all class --trust", cmd.Held, "grades from lab 1.4.0", filepath.FromSlash("grades/grades.csv"))
}

func TestAnUnmatchedSubmissionFailsTheClass(t *testing.T) {
	x := newTeacher(t, map[string]string{
		"a.yaml": echoAssignment + fairTasks, "class/submission_1/notes.txt": "", "class/submission_2/notes.txt": "",
		"class/submission_metadata.yml": "submission_1: {':submitters': [{':sid': '7'}]}",
	})
	x.grade("a.yaml --all class --trust", cmd.Usage, "submission_1: 0 of 5", "1 unmatched submission: submission_2")
	if book := x.read("grades/a/grades.csv"); !strings.Contains(book, "\nsubmission_2,,5,,no grade: unmatched") {
		t.Error(book)
	}
}

func TestAnExpiredBudgetGivesNoGradeAndIsRetried(t *testing.T) {
	const assignment = "format: 1\nname: a\nlab: echo\n" + fairTasks +
		"build: [{when: slow, run: [sleep, 600], program: [x]}, {when: main.py, program: [python3, main.py]}]\n"
	x := newTeacher(t, map[string]string{
		"a.yaml": assignment + "budget: 100ms\n", "class/ada/slow": "", "class/bob/notes.txt": "",
	})
	x.grade("a.yaml --submission class/ada --trust --format json=grade.json", cmd.Cannot, "no grade", "raise budget in a.yaml")
	if exists(filepath.Join(x.dir, "grade.json")) {
		t.Error("a grade was written")
	}
	const command, saved = "a.yaml --all class --trust", "grades/a/students/bob.json"
	x.grade(command, cmd.Internal, "failed on 1 submission: ada")
	if book := x.read("grades/a/grades.csv"); !regexp.MustCompile(`\nada,,5,.*budget`).MatchString(book) {
		t.Errorf("the gradebook is:\n%s", book)
	}
	x.write(saved, strings.Replace(x.read(saved), `"points": 0`, `"points": 3`, 1))
	x.write("a.yaml", assignment+"budget: 200ms\n")
	x.grade(command, cmd.Internal, "ada: the grader failed: the budget", "bob: 3 of 5") // so bob's grade was kept
}

func TestThePartsOfAClassCombineWithoutGradingAgain(t *testing.T) {
	x := newTeacher(t, map[string]string{"a.yaml": echoAssignment + fairTasks})
	for _, machine := range []string{"1", "2", "all"} {
		for _, student := range []string{"ada", "bob", "eve"} {
			x.write(filepath.Join("class-"+machine, student, "notes.txt"), student)
		}
	}
	for part, want := range map[string]string{"1": "ada eve", "2": "bob"} {
		out, _ := x.grade("a.yaml --trust --all class-"+part+" --part "+part+"/2 --to part-"+part, 0)
		if got := regexp.MustCompile(`(?m)^[a-z]{3}\b`).FindAllString(out, -1); strings.Join(got, " ") != want {
			t.Errorf("part %s:\n%s", part, out)
		}
		for _, student := range strings.Fields(want) {
			saved := "/students/" + student + ".json"
			x.write("grades/a"+saved, strings.Replace(x.read("part-"+part+saved), `"points": 0`, `"points": `+part, 1))
		}
	}
	x.grade("a.yaml --trust --all class-all", 0, "ada: 1 of 5", "bob: 2 of 5", "eve: 1 of 5")
	x.grade("a.yaml --trust --all class-all --part 3/2", cmd.Usage, "expected a part")
	x.grade("a.yaml --trust --part 1/2", cmd.Usage, "--part needs --all")
}

func TestAClassNeedsNoToolOfABuildThatNoSubmissionSelects(t *testing.T) {
	if _, err := process.NewCell(); err != nil {
		t.Skip("NOT tried without --trust: ", err)
	}
	x := newTeacher(t, map[string]string{
		"a.yaml":              "format: 1\nname: a\nlab: echo\nbuild: [{when: go.mod, warm: [no-such-tool], program: [x]}]\n" + fairTasks,
		"class/ada/notes.txt": "",
	})
	x.grade("a.yaml --all class", cmd.Held, "ada: 0 of 5")
}

// The build is that of the released courses.
func TestAnAssignmentThatBuildsWebAssemblyStillGrades(t *testing.T) {
	if testing.Short() {
		t.Skip("it compiles a program")
	}
	const assignment = `format: 1
name: a
lab: echo
seeds: {public: [1]}
nodes: 1
time: 2s
build:
  - when: go.mod
    run: [go, build, -o, node.wasm, .]
    env: {GOOS: wasip1, GOARCH: wasm}
    program: [node.wasm]
`
	x, files := newTeacher(t, map[string]string{"a.yaml": assignment + fairTasks}), courseFiles(t)
	for _, name := range []string{"go.mod", "main.go", "node.go"} {
		x.write("s/"+name, string(files["solutions/1-echo/"+name]))
	}
	x.grade("a.yaml --submission s --trust", cmd.Held, "5 of 5")
}

func TestStoreHasTheSecretRunOfADeduction(t *testing.T) {
	x := newTeacher(t, map[string]string{
		"a.yaml": "format: 1\nname: a\nlab: echo\nbuild: [{program: [sh, node.sh]}]\nnodes: 1\ntime: 1s\n" +
			"seeds: {public: [], secret: 1}\n" + fairTasks,
		"class/ada/node.sh": "exit 3", "key": "a key that is long enough",
	})
	for args, store := range map[string]string{"--submission class/ada --student ada": "runs", "--all class": "runs/ada"} {
		x.grade("a.yaml --trust --key key --store runs "+args, cmd.Held, "0 of 5")
		report, listed := strings.CutPrefix(strings.TrimSpace(x.read(store+"/deductions.txt")), "calm, E1: ")
		if !listed || !strings.Contains(x.read(report), "exit") {
			t.Errorf("%s: %s is not the report of the crash", args, report)
		}
		x.grade("a.yaml --trust --key key --store class/ada/runs "+args, cmd.Usage, "could read the secret seeds")
	}
	x.grade("a.yaml --trust --key key --store again --all class", cmd.Held)
	if x.read("again/ada/deductions.txt") == "" {
		t.Error("a new store is empty, because the class was graded before")
	}
}

func courseFiles(t *testing.T) map[string][]byte {
	t.Helper()
	files, err := course.Options{}.Files()
	if err != nil {
		t.Fatal(err)
	}
	return files
}
