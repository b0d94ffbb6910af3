package sites

import (
	"cmp"
	"math"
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
	// fewCalls is the number of calls below which all sites count as equally rare.
	fewCalls = 16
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
	costs  []int   // of the expected events to which the fault applies, sorted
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
	w.expect(known)
	slices.Sort(w.costs)
	// Some of the least tried pairs are out of reach, so the others must get their turn at start-up too.
	w.first = w.random.Float64() * w.random.Float64() * 0.75
	ties, _ := slices.BinarySearch(w.costs, w.level()+1)
	w.oneIn = 1 << w.random.IntN(max(1, min(bits.Len(uint(ties))-2, 6)))
	return w
}

// guided reports whether the wait uses the table of the earlier runs.
func (w *Wait) guided() bool { return w.index >= 0 && w.sweep.earlier != nil }

// expect collects the costs of the events that may come. A guided wait expects the sites that an earlier fault phase has
// reached, so it also waits for those that this run has not reached yet.
func (w *Wait) expect(known []*Site) {
	add := func(site *Site, earlier Site) {
		for _, e := range []Event{{Site: site, Before: true}, {Site: site}} {
			if w.fault.Applies(e) {
				w.costs = append(w.costs, w.cost(e, earlier))
			}
		}
	}
	if !w.guided() {
		for _, site := range known {
			add(site, Site{})
		}
		return
	}
	byKey := map[string]*Site{}
	for _, site := range known {
		byKey[w.sweep.key(site)] = site
	}
	for key, earlier := range w.sweep.earlier {
		if earlier.Calls > 0 {
			add(cmp.Or(byKey[key], &Site{Call: earlier.Call}), earlier)
		}
	}
}

// key is like [Site.Key], with a cache.
func (s *Sweep) key(site *Site) string {
	if s.keys[site] == "" {
		s.keys[site] = site.Key()
	}
	return s.keys[site]
}

// cost ranks an event by the tries of its pair, in this run and in the earlier ones. One try weighs as much as 16 times
// the calls, because a rare site offers few chances, and faults at random times reach a frequent site too.
func (w *Wait) cost(e Event, earlier Site) int {
	outcome := w.fault.At(e.Before)
	cost := 4*(e.Site.Tries[outcome]+earlier.Tries[outcome]) + bits.Len(uint(e.Site.Calls+earlier.Calls)/fewCalls)
	if e.Site.Crashed() || earlier.Crashed() {
		cost++
	}
	if e.Before && (w.fault == Kill || w.fault == PowerLoss) { // often the same as a crash after the previous call
		cost += 3
	}
	return cost
}

// level returns the highest cost that is acceptable in the current epoch.
func (w *Wait) level() int {
	switch {
	case w.epoch == epochs-1: // costs have risen with the calls since the start
		return math.MaxInt32
	case len(w.costs) == 0:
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
	var earlier Site
	if w.guided() {
		earlier = w.sweep.earlier[w.sweep.key(e.Site)]
	}
	oneIn := max(1, w.oneIn>>(w.epoch/2))
	if e.Site.Calls < fewCalls { // the site may not come again
		oneIn = min(oneIn, 3)
	}
	takes := w.cost(e, earlier) <= w.level() && w.random.IntN(oneIn) == 0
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
