package grading

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"faultlab/labs/grade"
	"faultlab/labs/testdata/register"
)

func TestGradebookPageNamesGuaranteesAndTheTableKeepsItsColumns(t *testing.T) {
	task := grade.Task{Name: "calm", Seeds: &grade.Seeds{}, Points: grade.Points{{Name: "R1", Most: 1}}}
	c := &Class{Assignment: &grade.Assignment{Tasks: []grade.Task{task}}, Lab: register.Lab(), Dir: t.TempDir()}
	if err := c.writeGradebook(nil); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"grades.html": ">calm: R1 keeps</th>", "grades.csv": ",calm: R1,"} {
		if text, err := os.ReadFile(filepath.Join(c.Dir, name)); !strings.Contains(string(text), want) {
			t.Errorf("%s lacks %q: %v\n%s", name, want, err, text)
		}
	}
}
