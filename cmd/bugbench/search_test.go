//go:build linux

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"faultlab/internal/rotation"
)

// longSuiteLab builds lab with the edits of the bugs, or skips the test outside the long suite.
func longSuiteLab(t *testing.T, bugs []bug) lab {
	if os.Getenv("LAB_BUGBENCH") == "" {
		t.Skip("LAB_BUGBENCH is not set: make test-bugbench")
	}
	l := lab{path: filepath.Join(t.TempDir(), "lab"), scratch: t.TempDir()}
	must(t, buildLab(t.Context(), root, bugs, l.path))
	return l
}

// TestPlansShowTheMistakes checks that each mistake of a design violates a guarantee under its plan, and that the
// correct nodes do not.
func TestPlansShowTheMistakes(t *testing.T) {
	const turns = 5
	bugs, err := designBugs(root)
	must(t, err)
	l := longSuiteLab(t, bugs)
	o := options{plans: true, seed: 1, hits: 1, budget: time.Minute, controls: 3}
	for i, b := range bugs {
		t.Run(b.name, func(t *testing.T) {
			rotation.SkipUnlessDue(t, i, turns)
			r, err := measure(t.Context(), l, o, b)
			must(t, err)
			violates := func(f failure) bool { return f.isHit() && !slices.Equal(f.Hit, []string{crash}) }
			if !slices.ContainsFunc(r.Failures, violates) {
				t.Errorf("the mistake violated no guarantee in %d runs of %s: %+v", r.Runs, b.plan, r.Failures)
			}
			r, err = measure(t.Context(), l, o, controlsOf([]bug{b}, true)[0])
			must(t, err)
			if len(r.Failures) > 0 {
				t.Errorf("the correct nodes fail under %s: %+v", b.plan, r.Failures)
			}
		})
	}
}

// TestSearchFindsTheTextbookBugs runs the benchmark on this build: the search must find each bug that is not set aside,
// and no violation in its correct version. A search ends at its first hit, so the large budget costs nothing. Each
// bug normally needs less than a tenth of it, so a miss means that the search has become worse. Each bug has its own fixed
// seeds, and only the correct versions get fresh ones.
func TestSearchFindsTheTextbookBugs(t *testing.T) {
	const turns = 5
	l := longSuiteLab(t, nil)
	o := options{root: root, nemesis: "all", hits: 1, budget: 10 * time.Minute}
	bugs, err := o.selection()
	must(t, err)
	o.controls = rotation.Size(12, 2)
	var due []bug
	fixedSeeds := map[string]uint64{} // the first seed, by bug
	for i, b := range bugs {
		fixedSeeds[b.name] = 1 + uint64(i)*seedStride
		if rotation.Due(i, turns) {
			due = append(due, b)
		}
	}
	t.Logf("%d of %d bugs are in this rotation", len(due), len(bugs))
	for i, b := range append(due, controlsOf(due, false)...) {
		t.Run(b.name, func(t *testing.T) {
			o.seed = fixedSeeds[b.name]
			if b.group == controls {
				o.seed = rotation.FirstSeed(setSize+1) + uint64(i)*seedStride
			}
			o.long = b.group == controls
			r, err := measure(t.Context(), l, o, b)
			must(t, err)
			command := func(flags string) string {
				return fmt.Sprintf("in %s: lab run %s %s", b.dir, flags, r.Args)
			}
			switch {
			case b.group == controls && r.Hits > 0:
				t.Errorf("%v; %s", r.Failures[0].Reasons, command(r.Failures[0].flags()))
			case b.group != controls && r.Hits == 0:
				t.Errorf("no hit; %s", command(fmt.Sprintf("--seed %d --seeds %d", o.seed, r.Runs)))
			}
			t.Logf("%d of %d runs from seed %d failed and %d were unknown, in %.1f CPU-s",
				r.Hits, r.Runs, o.seed, r.Unknown, r.CPU)
		})
	}
}
