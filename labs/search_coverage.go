package labs

import (
	"faultlab/internal/coverage"
	"faultlab/labs/internal/coverfiles"
)

// SaveCoverage writes the combined code coverage of all runs to dir, if the nodes have coverage counters.
func (s *Set) SaveCoverage(dir string) error { return coverfiles.Save(dir, s.profile, true) }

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
