package labs

import (
	"sync"

	"faultlab/internal/sites"
)

// This file keeps the table of call sites of a set, and connects it to the runs that sweep them; see nemesis.Sweep.

// sweepLag limits how many of the preceding runs a sweep does not know. Up to that number, it knows the first half.
const sweepLag = 64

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
