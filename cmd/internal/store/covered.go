package store

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"faultlab/cmd/internal/usage"
	"faultlab/internal/atomicfile"
	"faultlab/labs"
)

// coveredFile is the name of the file that stores [Covered], in a lab's folder in the results directory. A CI job that
// keeps the file continues where the last job stopped.
const coveredFile = "covered.json"

// Covered records the seeds and probes that successive multi-seed runs of a lab have covered.
type Covered struct {
	Format  int      `json:"format"`
	Next    uint64   `json:"next"`    // the seed after those of the last set
	Reached []string `json:"reached"` // probes that some run reached
}

// Covered reads a lab's coveredFile. If there is none, the next seed is 1.
func (s Store) Covered(lab string) (c Covered, err error) {
	path := filepath.Join(s.Dir, lab, coveredFile)
	text, err := labs.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return Covered{Format: labs.Format, Next: 1}, nil
	}
	if err == nil {
		err = json.Unmarshal(text, &c)
	}
	if err == nil && c.Format != labs.Format {
		err = fmt.Errorf("format %d; this version reads format %d", c.Format, labs.Format)
	}
	if err != nil {
		return c, usage.Errorf("cannot read %s: %w (delete the file to start again from seed 1)", path, usage.Cause(err))
	}
	return c, nil
}

// AddCovered adds a multi-seed run to c and saves the result. It returns the probes that no earlier multi-seed run had
// reached.
func (s Store) AddCovered(c Covered, set *labs.Set) (newProbes []string, err error) {
	for _, probe := range set.Reached {
		if !slices.Contains(c.Reached, probe) {
			newProbes = append(newProbes, probe)
		}
	}
	c.Next, c.Reached = set.Seed+uint64(len(set.Runs)), append(c.Reached, newProbes...)
	slices.Sort(c.Reached)
	text, err := labs.JSON(c)
	if err != nil {
		return nil, err
	}
	if err := atomicfile.Replace(filepath.Join(s.Dir, set.Lab, coveredFile), text); err != nil {
		return nil, s.writeError(err)
	}
	return newProbes, nil
}
