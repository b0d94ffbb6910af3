package labs

import (
	"path/filepath"

	"faultlab/nodes/coverage"
)

// Names of the files that hold the code coverage of a single run or a multi-seed run.
const (
	coverageTableFile   = "coverage.txt" // by package
	coverageProfileFile = "coverage.out" // for go tool cover
)

// saveCoverage writes a table that summarizes the coverage profile p to dir. If whole is true, it also writes the
// profile itself. It writes nothing if p is nil.
func saveCoverage(dir string, p *coverage.Profile, whole bool) error {
	if p == nil {
		return nil
	}
	if err := writeFile(filepath.Join(dir, coverageTableFile), p.WriteTable); err != nil || !whole {
		return err
	}
	return writeFile(filepath.Join(dir, coverageProfileFile), p.WriteProfile)
}

// SaveCoverage writes the combined code coverage of all runs to dir, if the nodes have coverage counters.
func (s *Set) SaveCoverage(dir string) error { return saveCoverage(dir, s.profile, true) }

// SaveCoverage writes a table of the code coverage, and a profile for go tool cover, to dir.
func SaveCoverage(dir string, p *coverage.Profile) error { return saveCoverage(dir, p, true) }

// cover merges p, the code coverage of one run, into the total of all runs. p may be nil.
func (s *Set) cover(p *coverage.Profile) {
	if p == nil {
		return
	}
	if s.profile == nil {
		s.profile = &coverage.Profile{}
	}
	s.profile.Merge(p)
}
