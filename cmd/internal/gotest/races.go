package gotest

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/nodes/cluster/gosim"
)

// This file repeats some runs with -race=effects. Without that flag, no goroutine is preempted between two accesses to plain
// memory, so a lost update that go test shows would never happen.

// ChoosesRace reports whether the arguments or the value of GOFLAGS have the flag -race.
func (f *Flags) ChoosesRace(goflags string) bool {
	return slices.ContainsFunc(append(strings.Fields(goflags), f.Build...), func(word string) bool {
		name, _, _ := splitFlag(word)
		return name == "race"
	})
}

// withRaces returns the flags of the runs in which races have effects.
func (f *Flags) withRaces() *Flags {
	raced := *f
	raced.Build = append(slices.Clip(f.Build), "-race="+gosim.RaceEffects)
	return &raced
}

// buildRaced builds the packages that have tests to run again, for Flags.SampleRaces.
func (s *Suite) buildRaced(ctx context.Context, f *Flags) error {
	runs := func(p *gosim.TestPackage) bool { return p.Err == nil && len(p.Tests) > 0 }
	if !f.SampleRaces || f.List != "" || !slices.ContainsFunc(s.packages, runs) {
		return nil
	}
	folder := filepath.Join(s.folder.Path, "raced")
	if err := os.Mkdir(folder, 0o777); err != nil {
		return err
	}
	packages, err := build(ctx, f.withRaces(), folder)
	s.raced = map[string]*gosim.TestPackage{}
	for _, p := range packages {
		if runs(p) {
			s.raced[p.ImportPath] = p
		}
	}
	return err
}

// samplesRaces reports whether a job's tests also run with the effects of races.
func (j *job) samplesRaces() bool {
	return j.raced != nil && (j.round.first || j.seed%serialPeriod == 1)
}

// asRace marks the outcome of such a run, and reports whether it counts. It must be a failure with a race, because the build
// tag "race" and the slower code can change a test in other ways.
func (o *outcome) asRace() bool {
	race := firstRace(o.lines)
	if o.verdict != history.Fail || race == "" {
		return false
	}
	o.raced, o.reason, o.excerpt = true, "after a data race: "+o.reason, race+o.excerpt
	return true
}
