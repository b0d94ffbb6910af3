package labs

import (
	"context"
	"encoding/json"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"time"

	"faultlab/checker/history"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// This file shrinks deterministic runs that each cost seconds of CPU time, as those of real Go servers do.

// costlySeeds is the number of seeds with which a candidate is tried. Without one of its faults a run takes another
// course, so the violation may be absent by chance.
const costlySeeds = 3

// ShrinkCostly is like [Shrink], but does at most the given number of runs, so its result need not be minimal. It first
// cuts off the end of the run, which leaves the rest unchanged and makes all later attempts cheaper. It runs candidates in
// parallel, but its result and the calls of tried do not depend on the number of processors. start must be safe for
// concurrent use.
func ShrinkCostly(ctx context.Context, lab Lab, run *Run, start func(nodes.Spec) (Cluster, error), attempts int,
	tried func(r *Run, smaller bool)) (*Run, error) {
	s := newCostlyShrinker(ctx, lab, run, attempts, tried)
	o := run.Again()
	if o.Start = start; !s.first(o) {
		return nil, s.err
	}
	s.cutEnd()
	s.isolate()
	for more := true; more; {
		more = s.dropFaults()
		more = s.compact() || more
		more = s.cutEnd() || more
	}
	for s.halveClients() {
	}
	if o := s.current(); stepTriggered(o.Plan) { // the result names the steps at which its faults were injected
		o.Plan = s.least.Named()
		s.first(o)
	}
	return s.least, s.err
}

type costlyShrinker struct {
	shrinker
	ground nemesis.Ground
	missed map[string]bool // the keys of the candidates that did not have the violation
	focus  *focus          // nil if attempts are judged in full

	budget, spent time.Duration // see Run.Work; a budget of 0 is no limit
}

func newCostlyShrinker(ctx context.Context, lab Lab, run *Run, attempts int, tried func(*Run, bool)) *costlyShrinker {
	return &costlyShrinker{
		shrinker: shrinker{ctx: ctx, lab: lab, broken: run.firstViolation(), tried: tried, limit: attempts},
		ground:   lab.ground(run.Topology, run.Options), missed: map[string]bool{},
	}
}

func (s *costlyShrinker) exhausted() bool { return s.budget > 0 && s.spent >= s.budget }

// key identifies a candidate.
func (*costlyShrinker) key(o Options) string {
	plan, _ := json.Marshal(o.Plan) // a schedule has only plain data
	return fmt.Sprint(o.Seed, o.Time, o.Clients, o.Settings.Map(), string(plan))
}

// first runs the candidates, and reports whether any of them has the violation. The first such candidate becomes the
// smallest run so far. Later candidates may have started in parallel; they are cancelled, and do not count as attempts.
func (s *costlyShrinker) first(candidates ...Options) bool {
	var open []int
	for i, o := range candidates {
		if !s.missed[s.key(o)] && o.Plan.Linked(s.ground).Validate(s.ground, o.Time) == nil {
			open = append(open, i)
		}
	}
	if open = open[:min(len(open), s.limit-s.runs)]; s.err != nil || s.exhausted() {
		return false
	}
	type result struct {
		run *Run
		err error
	}
	results := make([]chan result, len(open))
	ctx, cancel := context.WithCancel(s.ctx)
	var workers sync.WaitGroup
	defer workers.Wait()
	defer cancel()
	started := 0
	for n, i := range open {
		for ; started < min(n+runtime.GOMAXPROCS(0), len(open)) && ctx.Err() == nil; started++ {
			done, o := make(chan result, 1), candidates[open[started]]
			results[started], o.Brief, o.focus = done, true, s.focus
			workers.Go(func() {
				var r result
				defer func() { done <- r }()
				defer Recover(&r.err)
				r.run, r.err = Do(ctx, s.lab, o)
			})
		}
		if ctx.Err() != nil {
			return false
		}
		r := <-results[n]
		if ctx.Err() != nil {
			return false
		}
		if r.err == nil {
			s.spent += r.run.Work()
		}
		if s.runs++; s.record(r.run, r.err) {
			return true
		}
		if s.err != nil || s.exhausted() {
			return false
		}
		s.missed[s.key(candidates[i])] = true
	}
	return false
}

// withSeeds tries each candidate with its own seed, and then with further seeds. It reports whether one of them had the
// violation.
func (s *costlyShrinker) withSeeds(candidates ...Options) bool {
	var all []Options
	for further := range uint64(costlySeeds) {
		for _, o := range candidates {
			o.Seed += further
			all = append(all, o)
		}
	}
	return s.first(all...)
}

// cutEnd searches for the shortest fault phase that still has the violation. It first ends the phase just after the
// violation became visible, and then bisects.
func (s *costlyShrinker) cutEnd() (done bool) {
	tooShort, next := time.Duration(0), s.least.evidenceTime()-s.lab.warmUp()
	for {
		whole := s.least.Options.Time
		if whole-tooShort <= max(time.Second, whole/8) {
			return done
		}
		if next = next.Truncate(time.Second) + time.Second; next <= tooShort || next >= whole {
			next = max((tooShort+whole)/2, tooShort+time.Second).Truncate(time.Second)
		}
		if s.first(cutAt(s.current(), next)) {
			done = true
		} else {
			tooShort = next
		}
		next = s.least.Options.Time // only the first guess comes from the evidence
	}
}

// cutAt returns the options with a fault phase that ends at that time. Faults that are active then are healed early.
func cutAt(o Options, end time.Duration) Options {
	o.Time = end
	o.Plan = slices.DeleteFunc(slices.Clone(o.Plan), func(f nemesis.Fault) bool { return f.At >= end })
	for i := range o.Plan {
		f := &o.Plan[i]
		f.For = min(f.For, end-f.At)
	}
	return o
}

// evidenceTime returns when the run's most basic violation became visible, not counting the final reads. It returns the
// end of the run if that is unknown.
func (run *Run) evidenceTime() (last time.Duration) {
	all, ops := run.Violations(), run.History.Ops
	if len(all) == 0 && len(run.Broken) > 0 {
		return run.Broken[0].At
	}
	for _, j := range all[:min(len(all), 1)] {
		for _, i := range j.Ops {
			if i >= 0 && i < len(ops) && ops[i].Phase != history.Final {
				last = max(last, ops[i].Return)
			}
		}
	}
	if last == 0 {
		return run.History.End
	}
	return last
}

// isolate tries each of the faults closest in time to the violation as the only fault of a short run.
func (s *costlyShrinker) isolate() {
	var candidates []Options
	for _, f := range s.least.suspects() {
		o := s.current()
		o.Plan = nemesis.Schedule{f}
		candidates = append(candidates, compacted(o))
	}
	s.withSeeds(candidates...)
}

// dropFaults leaves out halves of the faults, then quarters, and so on, and in the end single faults.
func (s *costlyShrinker) dropFaults() (done bool) {
	for size := (len(s.least.Schedule) + 1) / 2; size > 0; {
		var candidates []Options
		for from := 0; from < len(s.least.Schedule); from += size {
			o := s.current()
			o.Plan = slices.Delete(slices.Clone(o.Plan), from, min(from+size, len(o.Plan)))
			candidates = append(candidates, o)
		}
		slices.Reverse(candidates) // without its last faults, most of a run stays the same
		if !s.withSeeds(candidates...) {
			size /= 2
		} else {
			done, size = true, min(size, (len(s.least.Schedule)+1)/2)
		}
	}
	return done
}

// compact removes idle time before, between and after the faults.
func (s *costlyShrinker) compact() bool {
	o := compacted(s.current())
	return o.Time < s.least.Options.Time && s.withSeeds(o)
}

// halveClients halves the number of clients, but keeps two per node. Each remaining client sends as many requests as
// before.
func (s *costlyShrinker) halveClients() bool {
	o := s.current()
	before := o.Clients
	o.Clients = max(before/2, 2*len(s.least.Topology.Members))
	o.Rate = max(1, o.Rate*o.Clients/before)
	return o.Clients < before && s.withSeeds(o)
}
