package grading

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"faultlab/cmd/internal/usage"
	"faultlab/labs"
	"faultlab/labs/grade"
)

// This file keeps the grades of different assignments apart.

// An identity says which assignment a gradebook or a saved grade is for. Two identities with the same Name are of one
// assignment if the file was only edited or only moved.
type identity struct {
	Name    string `json:"name"` // with the lab and the stage
	File    string `json:"file"` // relative to the gradebook's folder
	Content string `json:"content"`
}

// Rules returns all fields of an assignment that can change a grade, as text. A budget decides no points, so raising it
// must not discard the finished grades.
func Rules(of *grade.Assignment) []byte {
	a := *of
	a.Budget, a.Tasks = 0, slices.Clone(a.Tasks)
	for i := range a.Tasks {
		a.Tasks[i].Budget = 0
	}
	text, _ := json.Marshal(a)       // an assignment always encodes
	return fmt.Append(text, a.Build) // JSON omits the contents of the kits
}

func (c *Class) identity() *identity {
	a := c.Assignment
	dir, _ := filepath.Abs(c.Dir)
	file, _ := filepath.Abs(c.File)
	if relative, err := filepath.Rel(dir, file); err == nil {
		file = relative
	}
	return &identity{
		Name: fmt.Sprintf("%s, %s, %d", a.Name, a.Lab, a.Stage), File: filepath.ToSlash(file),
		Content: fmt.Sprintf("%x", sha256.Sum256(Rules(a))),
	}
}

// claim selects the folder of the gradebook, and returns an error if that folder has grades of another assignment.
func (c *Class) claim() error {
	found, other := c.survey()
	if c.Shared && (!found || other != "") { // otherwise the shared folder itself has this assignment's gradebook
		c.Dir = filepath.Join(c.Dir, fileName(c.Assignment.Name, map[string]bool{}))
		_, other = c.survey()
	}
	if other != "" {
		return usage.Errorf("%s has the grades of another assignment, %s\nchoose another folder with --to, "+
			"or move those grades away", c.Dir, other)
	}
	return nil
}

// survey reports whether c.Dir has a gradebook or saved grades. If any are of another assignment, it names that one.
func (c *Class) survey() (found bool, other string) {
	own := c.identity()
	check := func(id *identity, name string, fits bool) {
		found = true
		if id != nil {
			fits = id.Name == own.Name && (id.File == own.File || id.Content == own.Content)
			name += " from " + filepath.Join(c.Dir, filepath.FromSlash(id.File))
		}
		if !fits {
			other = name
		}
	}
	// Without an identity, an assignment is known by its name and by the points that it offers.
	var book gradebook
	if readJSON(filepath.Join(c.Dir, "grades.json"), &book) && book.Assignment != "" {
		check(book.Identity, book.Assignment, book.Assignment == c.Assignment.Name && book.Most == c.Assignment.Most())
	}
	offered := offers((&grade.Grader{Assignment: c.Assignment, Lab: c.Lab}).Blank())
	entries, _ := os.ReadDir(filepath.Join(c.Dir, "students"))
	for _, e := range entries {
		var r record
		if strings.HasSuffix(e.Name(), ".json") && readJSON(filepath.Join(c.Dir, "students", e.Name()), &r) && r.Grade != nil {
			check(r.For, r.Grade.Assignment, offers(r.Grade) == offered)
		}
	}
	return found, other
}

// offers describes the assignment of a grade: its name, its title, and the points of each entry.
func offers(g *grade.Grade) string {
	text := g.Assignment + "\n" + g.Title
	for _, t := range g.Tasks {
		for _, e := range t.Earned {
			text += fmt.Sprintf("\n%s: %s: %d", t.Name, e.ID, e.Most)
		}
	}
	return text
}

// readJSON reports whether it could read a file into v.
func readJSON(path string, v any) bool {
	text, err := labs.ReadFile(path)
	return err == nil && json.Unmarshal(text, v) == nil
}
