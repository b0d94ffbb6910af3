package grading

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/fstest"

	"faultlab/internal/pool"
	"faultlab/labs/grade"
	"faultlab/labs/testdata/register"
)

func TestAClassGradesAgainOnlyWhatChangedOrFailed(t *testing.T) {
	if _, err := exec.LookPath("cp"); err != nil {
		t.Skip("this test uses cp as the grader")
	}
	t.Chdir(t.TempDir())
	submit := func(student, result string) {
		dir := filepath.Join("class", student)
		if err := errors.Join(os.MkdirAll(dir, 0o777), os.WriteFile(dir+"/result", []byte(result), 0o666)); err != nil {
			t.Fatal(err)
		}
	}
	var graded []string
	c := &Class{
		Assignment: &grade.Assignment{}, Lab: register.Lab(), Source: "class", Dir: "grades",
		Progress: io.Discard, Warnings: io.Discard,
		Command: func(ctx context.Context, s grade.Submission, jsonPath, _ string) (*exec.Cmd, error) {
			graded = append(graded, s.Student)
			return exec.CommandContext(ctx, "cp", filepath.Join(s.Paths[0], "result"), jsonPath), nil
		},
	}
	expect := func(ok bool, students ...string) {
		t.Helper()
		graded = nil
		if err := c.Grade(pool.WithJobs(t.Context(), 1)); (err == nil) != ok || !slices.Equal(graded, students) {
			t.Fatalf("graded %v, want %v; error %v", graded, students, err)
		}
	}
	submit("ada", `{"points": 7}`)
	submit("bob", "not JSON")
	expect(false, "ada", "bob")
	expect(false, "bob")
	submit("bob", `{"points": 2.5}`)
	expect(true, "bob")
	submit("ada", `{"points": 8}`)
	expect(true, "ada")
	c.Rules = []byte("changed")
	copying := c.Command
	c.Command = func(ctx context.Context, s grade.Submission, jsonPath, htmlPath string) (*exec.Cmd, error) {
		child, err := copying(ctx, s, jsonPath, htmlPath)
		killed := strings.Join(child.Args, " ") + "; kill -KILL $$" // after it has written a partial grade
		return exec.CommandContext(ctx, "sh", "-c", killed), err
	}
	expect(false, "ada", "bob")
	c.Command = copying
	expect(true, "ada", "bob")
	if book, _ := os.ReadFile("grades/grades.csv"); !regexp.MustCompile(`\nada,8,.*\nbob,2\.5,`).Match(book) {
		t.Errorf("the gradebook is:\n%s", book)
	}

	submit("ada", `{"notice": "`+ProcessesNotice+`no ptrace"}`)
	submit("bob", `{"notice": "the grader ignored a file"}`)
	c.CanSimulate = func() bool { return false }
	expect(true, "ada", "bob")
	expect(true)
	c.CanSimulate = func() bool { return true }
	expect(true, "ada")
}

func TestIdenticalSubmissionsAreGradedOnceIfTheyShareTheirSeeds(t *testing.T) {
	if _, err := exec.LookPath("cp"); err != nil {
		t.Skip("this test uses cp as the grader")
	}
	const seven = `{"points": 7}`
	source := t.TempDir()
	err := os.CopyFS(source, fstest.MapFS{
		"ada/result": {Data: []byte(seven)}, "ada/notes.txt": {}, "bob/result": {Data: []byte(seven)},
		"eve/result": {Data: []byte(`{"points": 1}`)},
	})
	if err != nil {
		t.Fatal(err)
	}
	for same, want := range map[bool]int64{true: 2, false: 3} {
		var graded atomic.Int64
		c := &Class{
			Assignment: &grade.Assignment{Build: []grade.Build{{Files: grade.List{"result"}}}}, Lab: register.Lab(),
			Source: source, Dir: t.TempDir(), SameSeeds: same, Progress: io.Discard, Warnings: io.Discard,
			Command: func(ctx context.Context, s grade.Submission, jsonPath, _ string) (*exec.Cmd, error) {
				graded.Add(1)
				return exec.CommandContext(ctx, "cp", filepath.Join(s.Paths[0], "result"), jsonPath), nil
			},
		}
		if err := c.Grade(pool.WithJobs(t.Context(), 3)); err != nil || graded.Load() != want {
			t.Errorf("same seeds %t: %d submissions were graded, want %d; error %v", same, graded.Load(), want, err)
		}
		book, _ := os.ReadFile(filepath.Join(c.Dir, "grades.csv"))
		if !regexp.MustCompile(`\nada,7,.*\nbob,7,.*\neve,1,`).Match(book) {
			t.Errorf("the gradebook is:\n%s", book)
		}
		for name, other := range map[string]string{"ada": "bob", "bob": "ada"} {
			saved, _ := os.ReadFile(filepath.Join(c.Dir, "students", name+".json"))
			if !strings.Contains(string(saved), name) || strings.Contains(string(saved), other) {
				t.Errorf("the grade of %s is %s", name, saved)
			}
		}
	}
}
