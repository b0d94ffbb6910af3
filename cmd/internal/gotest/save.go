package gotest

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"

	"faultlab/internal/coverage"
	"faultlab/labs"
)

// ResultsFile is the file in which [Results.Save] stores the results.
const ResultsFile = "go-tests.json"

// LogPath returns the file in a saved folder that has the output of a group's first run.
func LogPath(dir string, p *Package, t *Test, g *Group) string {
	return filepath.Join(dir, filepath.FromSlash(p.ImportPath), fmt.Sprintf("%s-%d.log", t.Name, g.Seeds[0]))
}

// CoverProfile returns the coverage of all runs in the format of go test -coverprofile.
func (r *Results) CoverProfile() []byte {
	var all coverage.Profile
	for _, p := range r.Packages {
		all.Merge(&p.covered)
	}
	var text bytes.Buffer
	_ = all.WriteProfile(&text) // a buffer has no errors
	return text.Bytes()
}

// Save writes [ResultsFile] into a folder, and the output of each group's first run.
func (r *Results) Save(dir string) error {
	for p, t := range r.All() {
		for _, g := range t.Groups {
			name := LogPath(dir, p, t, g)
			if err := os.MkdirAll(filepath.Dir(name), 0o777); err != nil {
				return err
			}
			if err := os.WriteFile(name, []byte(Text(g.Lines)), 0o666); err != nil {
				return err
			}
		}
	}
	text, err := labs.JSON(r)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, ResultsFile), text, 0o666)
}
