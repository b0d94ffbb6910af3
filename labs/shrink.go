package labs

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"faultlab/nemesis"
	"faultlab/nodes"
)

// Shrink searches for a smaller run that still has run's most basic violation: with default knobs, fewer faults, fewer clients
// and less time (Zeller and Hildebrandt, "Simplifying and Isolating Failure-Inducing Input", 2002). It returns the smallest run
// that it found, from which no single fault could be removed. It returns nil if a replay of run does not have the violation, as
// on a build without the bug. The runtime must be deterministic.
//
// Each candidate is tried with several seeds, and a shorter one with more seeds. A smaller run interleaves its requests
// differently, so another seed may show a violation that the original seed no longer does.
//
// tried, if not nil, is called with each attempt and whether it is the smallest so far. If ctx ends or ShrinkRuns attempts were
// made, Shrink returns the smallest run so far. If an attempt returns an error, Shrink returns that run with the error.
func Shrink(ctx context.Context, lab Lab, run *Run, start func(nodes.Spec) (Cluster, error), tried func(r *Run, smaller bool)) (*Run, error) {
	return ShrinkTo(ctx, lab, run, run.firstViolation(), start, tried)
}

// ShrinkTo is like [Shrink], but the smaller run must violate the guarantee with the given id. If id is "", the failure
// to preserve is a broken node; see [nodes.Broken].
func ShrinkTo(ctx context.Context, lab Lab, run *Run, id string, start func(nodes.Spec) (Cluster, error), tried func(r *Run, smaller bool)) (*Run, error) {
	s := shrinker{ctx: ctx, lab: lab, whole: run.Options.Time, broken: id, tried: tried, limit: ShrinkRuns, unconfirmed: true}
	o := run.Again()
	o.Start = start
	if !s.fails(o) {
		return nil, s.err
	}
	for more := true; more; {
		more = s.resetKnobs()
		more = s.shorten() || more
		more = s.removeFaults() || more
		more = s.removeIdleTime() || more
		more = s.reduceClients() || more
	}
	if o := s.current(); stepTriggered(o.Plan) { // the result names the steps at which its faults were injected
		o.Plan = s.least.Named()
		s.fails(o)
	}
	s.least.Options.unconfirmed = false
	s.least.Judge(lab)
	return s.least, cmp.Or(s.err, s.least.saveIfDisputed(lab))
}

// Broke reports whether the run violated the guarantee or check with that id. An advisory failure is not a violation.
func (run *Run) Broke(id string) bool {
	return slices.ContainsFunc(run.Judged, func(j Judged) bool { return j.ID == id && j.violated() })
}

// firstViolation returns the id of the first entry of [Run.Violations], or "" if the run has no violation.
func (run *Run) firstViolation() string {
	if violations := run.Violations(); len(violations) > 0 {
		return violations[0].ID
	}
	return ""
}

// ShrinkRuns is the maximum number of attempts that Shrink makes.
const ShrinkRuns = 300

type shrinker struct {
	ctx    context.Context
	lab    Lab
	whole  time.Duration // Options.Time of the original run
	broken string        // id of the violated guarantee; "" for a node that broke
	tried  func(*Run, bool)
	runs   int
	limit  int // of runs
	least  *Run
	err    error
	search func(Options) bool // if not nil, it replaces the search over seeds in failsWithAnySeed

	unconfirmed bool // see Options.unconfirmed
}

// fails makes one attempt, and reports whether it has the original violation. If so, the attempt becomes the smallest run.
func (s *shrinker) fails(o Options) bool {
	if s.err != nil || s.ctx.Err() != nil || s.runs >= s.limit {
		return false
	}
	s.runs++
	o.unconfirmed = s.unconfirmed
	return s.record(Do(s.ctx, s.lab, o))
}

// record reports whether an attempt has the same violation as the original run. If so, it stores the attempt as the
// smallest run so far.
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

// failsWithAnySeed is like [shrinker.fails], but tries 3 consecutive seeds, or up to 12 if the candidate run is short.
func (s *shrinker) failsWithAnySeed(o Options) bool {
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

// current returns the options that replay the smallest run so far.
func (s *shrinker) current() Options {
	o := s.least.Again()
	o.Start = s.least.Options.Start
	return o
}

// resetKnobs returns knobs to their defaults: all at once, and if the failure needs some of them, one by one.
func (s *shrinker) resetKnobs() (done bool) {
	knobs := s.least.Knobs()
	if len(knobs) > 1 {
		o := s.current()
		if o.Settings = (Settings{}); s.failsWithAnySeed(o) {
			return true
		}
	}
	for _, word := range knobs {
		name, _, _ := strings.Cut(word, "=")
		o := s.current()
		values := o.Settings.Map()
		delete(values, name)
		o.Settings = knobSettings(values)
		done = s.failsWithAnySeed(o) || done
	}
	return done
}

// removeFaults tries to remove faults: halves of the schedule, then quarters and so on, and finally single faults.
func (s *shrinker) removeFaults() (done bool) {
	for size := (len(s.least.Schedule) + 1) / 2; size > 0; size /= 2 {
		for from := 0; from < len(s.least.Schedule); {
			o := s.current()
			o.Plan = slices.Delete(slices.Clone(o.Plan), from, min(from+size, len(o.Plan)))
			if s.failsWithAnySeed(o) {
				done = true
			} else {
				from += size
			}
		}
	}
	return done
}

// shorten tries to end the fault phase sooner, and drops the faults that are not over by then.
func (s *shrinker) shorten() (done bool) {
	for _, percent := range []time.Duration{25, 50, 75} {
		for {
			o := s.current()
			o.Time = (o.Time * percent / 100).Round(time.Second)
			if o.Time < time.Second {
				break
			}
			if s.lab.Defaults.Staggered { // the faults of such a run often last until the load ends
				o = cutAt(o, o.Time)
			}
			o.Plan = slices.DeleteFunc(slices.Clone(o.Plan), func(f nemesis.Fault) bool { return f.At+f.For > o.Time })
			if o.Time == s.least.Options.Time || !s.failsWithAnySeed(o) {
				break
			}
			done = true
		}
	}
	return done
}

// removeIdleTime tries to remove the fault-free time before each fault.
func (s *shrinker) removeIdleTime() (done bool) {
	const calm = time.Second
	for i := range s.least.Schedule {
		o := s.current()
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
		done = s.failsWithAnySeed(o) || done
	}
	return done
}

// reduceClients halves the number of clients while the violation remains. The rate per client stays the same.
func (s *shrinker) reduceClients() (done bool) {
	for {
		o := s.current()
		regions := len(s.least.Topology.Regions())
		o.Clients = max(o.Clients/2, regions)
		if o.Clients == s.least.Options.Clients {
			return done
		}
		o.Rate = max(1, o.Rate*o.Clients/s.least.Options.Clients)
		if !s.failsWithAnySeed(o) {
			return done
		}
		done = true
	}
}
