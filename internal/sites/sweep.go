package sites

import (
	"math/bits"
	"math/rand/v2"
	"slices"
	"time"
)

// A Sweep selects the events at which one run injects faults. It prefers the pairs of site and outcome that the run
// and the earlier runs of its set have tried least.
type Sweep struct {
	// Picks has an entry for each guided wait so far: the number of the candidate that the wait took, or 0. They repeat
	// the run without the table of the earlier runs.
	Picks []uint64

	seed    uint64
	earlier map[string]Site // by key; nil unless the run is guided
	keys    map[*Site]string
	given   []uint64
	waits   int
}

const (
	// maxPicks limits the guided waits of a run, and so the length of the command that repeats it. Later waits know only
	// the run's own tries.
	maxPicks = 48
	// epochs is the number of parts of a wait. In each part, the first event of each site and side is a candidate.
	epochs = 8
	// frequentRate is the number of calls per second from which faults at random times reach a site too.
	frequentRate = 5
)

// NewSweep returns the sweep of a run. At most one of the earlier table and the picks of an earlier sweep may be given.
func NewSweep(seed uint64, earlier Table, picks []uint64) *Sweep {
	s := &Sweep{seed: seed, given: picks, keys: map[*Site]string{}}
	if len(earlier) > 0 {
		s.earlier = map[string]Site{}
	}
	for _, site := range earlier {
		s.earlier[site.Key()] = site
	}
	return s
}

// A Wait selects one event for a fault. It cannot know which events are still to come, so it starts with the least tried
// pairs, and accepts more of them as its time runs out.
type Wait struct {
	sweep          *Sweep
	fault          Fault
	start, timeout time.Duration
	index          int // in Sweep.Picks, or -1

	random *rand.Rand
	costs  []int   // of the known events to which the fault applies, sorted
	first  float64 // the share of costs that is acceptable from the start
	oneIn  int     // spreads the waits of parallel runs over equally good events

	epoch      int
	met        map[Event]bool // in this epoch
	candidates uint64
}

// Wait starts a wait for an event at which to inject a fault. known are the sites of the run so far, and now is the age
// of the run.
func (s *Sweep) Wait(f Fault, known []*Site, now, timeout time.Duration) *Wait {
	w := &Wait{sweep: s, fault: f, start: now, timeout: timeout, index: -1, met: map[Event]bool{}}
	w.random = rand.New(rand.NewPCG(s.seed, uint64(s.waits)))
	if s.waits < len(s.given) || s.earlier != nil && s.waits < maxPicks {
		w.index = s.waits
		s.Picks = append(s.Picks, 0)
	}
	s.waits++
	for _, site := range known {
		for _, e := range []Event{{Site: site, Before: true}, {Site: site}} {
			if f.Applies(e) {
				w.costs = append(w.costs, w.cost(e))
			}
		}
	}
	slices.Sort(w.costs)
	// Some of the least tried pairs are out of reach, so the others must get their turn at start-up too.
	w.first = w.random.Float64() * w.random.Float64() * 0.75
	ties, _ := slices.BinarySearch(w.costs, w.level()+1)
	w.oneIn = 1 << w.random.IntN(max(1, min(bits.Len(uint(ties))-2, 6)))
	return w
}

// cost ranks an event by the tries of its pair. It prefers a site that faults at random times seldom reach, and a site
// without a crash.
func (w *Wait) cost(e Event) int {
	s, outcome := w.sweep, w.fault.At(e.Before)
	var earlier Site
	if w.index >= 0 && s.earlier != nil {
		if s.keys[e.Site] == "" {
			s.keys[e.Site] = e.Site.Key()
		}
		earlier = s.earlier[s.keys[e.Site]]
	}
	cost := 4 * (e.Site.Tries[outcome] + earlier.Tries[outcome])
	if e.Site.Crashed() || earlier.Crashed() {
		cost++
	}
	if e.Before && (w.fault == Kill || w.fault == PowerLoss) { // often the same as a crash after the previous call
		cost += 3
	}
	if e.Site.Calls > frequentRate*(2+int(w.start/time.Second)) {
		cost += 2
	}
	return cost
}

// level returns the highest cost that is acceptable in the current epoch.
func (w *Wait) level() int {
	if len(w.costs) == 0 {
		return 0
	}
	share := w.first + (1-w.first)*float64(w.epoch)/(epochs-1)
	return w.costs[min(int(share*float64(len(w.costs))), len(w.costs)-1)]
}

// Takes reports whether to inject the fault at e.
func (w *Wait) Takes(e Event, now time.Duration) bool {
	if epoch := min(int((now-w.start)/(w.timeout/epochs+1)), epochs-1); epoch != w.epoch {
		w.epoch = epoch
		clear(w.met)
	}
	if !w.fault.Applies(e) || w.met[e] {
		return false
	}
	w.met[e] = true
	w.candidates++
	takes := w.cost(e) <= w.level() && w.random.IntN(max(1, w.oneIn>>(w.epoch/2))) == 0
	if given := w.sweep.given; 0 <= w.index && w.index < len(given) {
		takes = w.candidates == given[w.index]
	}
	if takes && w.index >= 0 {
		w.sweep.Picks[w.index] = w.candidates
	}
	return takes
}

// TableOf returns a copy of the sites of a run. It counts only the calls since an earlier result, which may be nil.
func TableOf(known []*Site, since Table) Table {
	earlier := map[string]int{}
	for _, s := range since {
		earlier[s.Key()] = s.Calls
	}
	byKey := map[string]Site{}
	for _, s := range known {
		key := s.Key()
		byKey[key] = Site{s.Call, s.Target, s.Stack, s.Calls - earlier[key], sum(s.Tries, nil)}
	}
	return tableOf(byKey)
}
