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
	"testing"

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
}
