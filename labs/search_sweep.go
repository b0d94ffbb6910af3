package labs

import (
	"fmt"
	"strings"
	"sync"

	"faultlab/internal/sites"
)

// This file keeps the table of call sites of a set, and connects it to the runs that sweep them; see nemesis.Sweep.

// swept is the preset that injects faults at the least tried call sites.
const swept = "sweep"

// sweepLag limits how many of the preceding runs a sweep does not know. Up to that number, it knows the first half.
const sweepLag = 64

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

// A setSweep adds up the sites of a set's runs, in seed order.
type setSweep struct {
	mu     sync.Mutex
	all    sites.Table
	known  sites.Table   // of the first runs
	counts int           // the runs in known
	later  []sites.Table // by run, after those
}

func (s *setSweep) add(run sites.Table) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.all, s.later = s.all.Plus(run), append(s.later, run)
}

// first returns the table of the first n runs, which must have been added. n may not decrease.
func (s *setSweep) first(n int) sites.Table {
	s.mu.Lock()
	defer s.mu.Unlock()
	for ; s.counts < n; s.counts++ {
		s.known, s.later = s.known.Plus(s.later[0]), s.later[1:]
	}
	return s.known
}

// tried returns the table that guides a run, or nil if that run does not sweep. It waits for the runs in the table. These
// depend only on the run's position, so a set is the same at any degree of parallelism.
func (r *runner) tried(j pendingRun) sites.Table {
	known := max(j.i/2, j.i-sweepLag)
	if !j.sweeps {
		r.sweep.first(min(known, r.finished.count())) // frees the tables of single runs
		return nil
	}
	if _, ok := r.finished.await(known); !ok {
		return nil
	}
	return r.batch.Sites.Plus(r.sweep.first(known))
}
