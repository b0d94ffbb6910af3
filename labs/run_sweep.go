package labs

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"faultlab/internal/sites"
	"faultlab/internal/situations"
)

// This file records the call sites of a run that sweeps them (see nemesis.Sweep), and the choices that repeat the run.

// swept is the preset that injects faults at the least tried call sites.
const swept = "sweep"

// A siteReporter is a cluster of Linux programs in the simulator.
type siteReporter interface{ Sites() []*sites.Site }

func hasSites(cluster any) bool {
	_, reports := cluster.(siteReporter)
	return reports
}

// startSweep returns the sweep of a run whose fault phase starts now.
func (e *engine) startSweep() *sites.Sweep {
	picks, _ := picksOf(e.o.Vary)
	e.sweep = sites.NewSweep(e.o.Seed, e.o.tried, picks)
	if c, reports := e.cluster.(siteReporter); reports {
		e.run.sites = sites.TableOf(c.Sites(), nil)
	}
	return e.sweep
}

// endSweep records the sites of the fault phase, and the picks that repeat the run.
func (e *engine) endSweep() {
	if c, reports := e.cluster.(siteReporter); reports {
		e.run.sites = sites.TableOf(c.Sites(), e.run.sites)
	}
	e.recordPicks()
}

// recordPicks replaces the table that has guided the run with the picks that repeat it. It reports whether there are any.
func (e *engine) recordPicks() bool {
	guided := e.o.tried != nil && e.sweep != nil && len(e.sweep.Picks) > 0
	if guided {
		e.run.Options.Vary = varyWithPicks(e.o.Vary, e.sweep.Picks)
	}
	e.run.Options.tried, e.run.Options.row = nil, nil
	return guided
}

// withPicks adds the flag that repeats a guided run to the error that has ended it.
func (e *engine) withPicks(err error) error {
	if !e.recordPicks() {
		return err
	}
	list := strings.ReplaceAll(strings.Trim(fmt.Sprint(e.run.Options.Vary), "[]"), " ", ",")
	return fmt.Errorf("%w (with --vary %s)", err, list)
}

// An Options.Vary that starts with 0 and one of these marks holds the choices of a set, and not the seeds of mutations. The
// planner never starts from seed 0, so seed and Vary identify every run of a set.
const (
	picksMark = 0 // sites.Sweep.Picks follow
	turnMark  = 1 // the two numbers of a situations.Turn follow, and then any picks
)

// turnOf returns the turn in an Options.Vary, and whether it has one.
func turnOf(vary []uint64) (turn situations.Turn, marked bool) {
	if len(vary) < 4 || vary[0] != 0 || vary[1] != turnMark {
		return turn, false
	}
	return situations.Turn{Row: int(min(vary[2], math.MaxInt32)), Number: vary[3]}, true
}

// picksOf returns the picks in an Options.Vary, and whether it has one of the marks.
func picksOf(vary []uint64) (picks []uint64, marked bool) {
	if _, marked := turnOf(vary); marked {
		return vary[4:], true
	}
	if len(vary) < 3 || vary[0] != 0 || vary[1] != picksMark {
		return nil, false
	}
	return vary[2:], true
}

// varyWithPicks adds picks to an Options.Vary that is empty or has only a turn.
func varyWithPicks(vary, picks []uint64) []uint64 {
	if len(vary) == 0 {
		vary = []uint64{0, picksMark}
	}
	return slices.Concat(vary, picks)
}
