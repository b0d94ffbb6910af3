package labs

import (
	"path/filepath"

	"faultlab/nodes/coverage"
)

// The files with the code coverage of a run or a set.
const (
	coverageTableFile   = "coverage.txt" // by package
	coverageProfileFile = "coverage.out" // for go tool cover
)

// saveCoverage writes the table of a profile, and the profile itself if whole is true. It writes nothing for nil.
func saveCoverage(dir string, p *coverage.Profile, whole bool) error {
	if p == nil {
		return nil
	}
	if err := writeFile(filepath.Join(dir, coverageTableFile), p.WriteTable); err != nil || !whole {
		return err
	}
	return writeFile(filepath.Join(dir, coverageProfileFile), p.WriteProfile)
}

// SaveCoverage writes the code coverage of all runs to the folder of the set, if the nodes have coverage counters.
func (s *Set) SaveCoverage(dir string) error { return saveCoverage(dir, s.profile, true) }

// cover adds the coverage of a run, which may be nil.
func (s *Set) cover(p *coverage.Profile) {
	if p == nil {
		return
	}
	if s.profile == nil {
		s.profile = &coverage.Profile{}
	}
	s.profile.Merge(p)
}
