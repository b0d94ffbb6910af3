package labs

import (
	"context"
	"slices"
	"strings"
	"time"

	"faultlab/nemesis"
	"faultlab/nodes"
)

// Shrink looks for a smaller run in which the promise that run broke is broken still: with default knobs, fewer faults,
// fewer clients and less time (Zeller and Hildebrandt, "Simplifying and Isolating Failure-Inducing Input", 2002). It returns the smallest
// that it found; none of its faults could be left out. It returns nil if the promise holds when run is done again, as on a
// build without the mistake. It is for runtimes on which a run can be done again. What it tries it does with several seeds,
// and more of them the shorter it is: with less to do clients meet at other moments, and the next seed may show what this
// one no longer does.
//
// tried is told of each run that was done, and whether it is the smallest so far; it may be nil. If ctx ends, or ShrinkRuns
// were done, the smallest so far is returned; if a run could not be done, it is returned with the error.
func Shrink(ctx context.Context, lab Lab, run *Run, start func(nodes.Spec) (Cluster, error), tried func(r *Run, smaller bool)) (*Run, error) {
	return ShrinkTo(ctx, lab, run, run.broke(), start, tried)
}

// ShrinkTo is Shrink for the promise of that id, of several that run broke; "" is for a node that broke.
func ShrinkTo(ctx context.Context, lab Lab, run *Run, id string, start func(nodes.Spec) (Cluster, error), tried func(r *Run, smaller bool)) (*Run, error) {
	s := shrinker{ctx: ctx, lab: lab, whole: run.Options.Time, broken: id, tried: tried, limit: ShrinkRuns}
	o := run.Again()
	o.Start = start
	if !s.fails(o) {
		return nil, s.err
	}
	for more := true; more; {
		more = s.untuned()
		more = s.shorter() || more
		more = s.without() || more
		more = s.sooner() || more
		more = s.fewer() || more
	}
	if o := s.now(); drilled(o.Plan) { // who reads it wants to know which step it was
		o.Plan = s.least.Named()
		s.fails(o)
	}
	return s.least, s.err
}

// Broke reports whether the run violated the guarantee or check with that id. An advisory failure is not a violation.
func (run *Run) Broke(id string) bool {
	return slices.ContainsFunc(run.Judged, func(j Judged) bool { return j.ID == id && j.violated() })
}

// broke returns the id of the run's most basic violation, or "" if it has none.
func (run *Run) broke() string {
	if violations := run.Violations(); len(violations) > 0 {
		return violations[0].ID
	}
	return ""
}

// ShrinkRuns is how many runs Shrink does at most.
const ShrinkRuns = 300

type shrinker struct {
	ctx    context.Context
	lab    Lab
	whole  time.Duration // of load in the first run
	broken string        // the promise; "" for a node
	tried  func(*Run, bool)
	runs   int
	limit  int // of runs
	least  *Run
	err    error
	search func(Options) bool // if not nil, it replaces the search over seeds in fail
}

// fails does a run, and keeps it if it fails as the first did.
func (s *shrinker) fails(o Options) bool {
	if s.err != nil || s.ctx.Err() != nil || s.runs >= s.limit {
		return false
	}
	s.runs++
	return s.record(Do(s.ctx, s.lab, o))
}

// record reports whether an attempt failed as the first run did. If so, the attempt is the smallest run.
func (s *shrinker) record(run *Run, err error) bool {
	if err != nil {
		s.err = err
		return false
	}
	same := run.Has(s.broken)
	if same {
		s.least = run
	}
	if s.tried != nil {
		s.tried(run, same)
	}
	return same
}

// fail does it with further seeds too: three, and up to twelve if it is short.
func (s *shrinker) fail(o Options) bool {
	if s.search != nil {
		return s.search(o)
	}
	for range min(3*s.whole/o.Time, 12) {
		if s.fails(o) {
			return true
		}
		o.Seed++
	}
	return false
}

// now is how the smallest run is done again.
func (s *shrinker) now() Options {
	o := s.least.Again()
	o.Start = s.least.Options.Start
	return o
}

// untuned returns knobs to their defaults: all at once, and if the failure needs some of them, one by one.
func (s *shrinker) untuned() (done bool) {
	knobs := s.least.Knobs()
	if len(knobs) > 1 {
		o := s.now()
		if o.Settings = (Settings{}); s.fail(o) {
			return true
		}
	}
	for _, word := range knobs {
		name, _, _ := strings.Cut(word, "=")
		o := s.now()
		values := o.Settings.Map()
		delete(values, name)
		o.Settings = knobSettings(values)
		done = s.fail(o) || done
	}
	return done
}

// without leaves out faults: halves of them, then quarters and so on, and in the end one by one.
func (s *shrinker) without() (done bool) {
	for size := (len(s.least.Schedule) + 1) / 2; size > 0; size /= 2 {
		for from := 0; from < len(s.least.Schedule); {
			o := s.now()
			o.Plan = slices.Delete(slices.Clone(o.Plan), from, min(from+size, len(o.Plan)))
			if s.fail(o) {
				done = true
			} else {
				from += size
			}
		}
	}
	return done
}

// shorter ends the load with faults sooner, without the faults that are not over by then.
func (s *shrinker) shorter() (done bool) {
	for _, percent := range []time.Duration{25, 50, 75} {
		for {
			o := s.now()
			o.Time = (o.Time * percent / 100).Round(time.Second)
			if o.Time < time.Second {
				break
			}
			if s.lab.Defaults.Staggered { // the faults of such a run often last until the load ends
				o = cutAt(o, o.Time)
			}
			o.Plan = slices.DeleteFunc(slices.Clone(o.Plan), func(f nemesis.Fault) bool { return f.At+f.For > o.Time })
			if o.Time == s.least.Options.Time || !s.fail(o) {
				break
			}
			done = true
		}
	}
	return done
}

// sooner takes out time in which nothing is wrong, before each fault.
func (s *shrinker) sooner() (done bool) {
	const calm = time.Second
	for i := range s.least.Schedule {
		o := s.now()
		o.Plan = slices.Clone(o.Plan)
		before := time.Duration(0)
		for _, f := range o.Plan[:i] {
			before = max(before, f.At+f.For)
		}
		idle := (o.Plan[i].At - before - calm).Truncate(time.Second)
		if idle < calm {
			continue
		}
		for k := i; k < len(o.Plan); k++ {
			o.Plan[k].At -= idle
		}
		o.Time -= idle
		done = s.fail(o) || done
	}
	return done
}

// fewer halves the clients, each of whom asks as much as before.
func (s *shrinker) fewer() (done bool) {
	for {
		o := s.now()
		regions := len(s.least.Topology.Regions())
		o.Clients = max(o.Clients/2, regions)
		if o.Clients == s.least.Options.Clients {
			return done
		}
		o.Rate = max(1, o.Rate*o.Clients/s.least.Options.Clients)
		if !s.fail(o) {
			return done
		}
		done = true
	}
}
