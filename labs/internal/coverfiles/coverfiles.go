// Package coverfiles saves the code coverage of a run, a set or a campaign.
package coverfiles

import (
	"bytes"
	"io"
	"os"
	"path/filepath"

	"faultlab/internal/coverage"
)

// The names of the files.
const (
	Table   = "coverage.txt" // by package
	profile = "coverage.out" // for go tool cover
)

// Save writes a table that summarizes p to dir. If whole is true, it also writes the profile itself. It writes nothing
// if p is nil.
func Save(dir string, p *coverage.Profile, whole bool) error {
	if p == nil {
		return nil
	}
	save := func(name string, write func(io.Writer) error) error {
		var text bytes.Buffer
		if err := write(&text); err != nil {
			return err
		}
		return os.WriteFile(filepath.Join(dir, name), text.Bytes(), 0o666)
	}
	if err := save(Table, p.WriteTable); err != nil || !whole {
		return err
	}
	return save(profile, p.WriteProfile)
}
