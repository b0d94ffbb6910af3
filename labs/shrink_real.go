package labs

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// This file shrinks runs on real time, where each attempt takes tens of seconds and may miss the violation by chance.

const (
	realMargin   = 2 * time.Second // of load before the first fault and after the last
	realGap      = 5 * time.Second // between two faults, in which a real system may recover
	realShortest = 3 * time.Second // of load
	realSuspects = 3               // faults that are tried alone
	realTries    = 2               // seeds with which any other candidate is tried
)

// ShrinkReal is like [Shrink] for a run on real time. It does at most the given number of runs, so its result need not be
// minimal. It drops faults and shortens the run, and tries the likeliest and shortest candidates first. It returns nil if no
// attempt had the most basic violation of run.
func ShrinkReal(ctx context.Context, lab Lab, run *Run, start func(nodes.Spec) (Cluster, error), attempts int,
	tried func(r *Run, smaller bool)) (*Run, error) {
	s := realShrinker{
		shrinker: shrinker{ctx: ctx, lab: lab, broken: run.firstViolation(), tried: tried},
		ground:   lab.ground(run.Topology, run.Options), best: run.Again(),
	}
	s.best.Start, s.best.Real, s.best.Tick = start, true, run.Options.Tick
	original := s.best
	s.limit = max(attempts-realTries, 1) // the last attempts are for the run as it was
	for _, f := range run.suspects() {
		if s.try(s.with(nemesis.Schedule{f}), 1) {
			break
		}
	}
	if s.least == nil && !s.try(s.with(s.best.Plan), 1) {
		s.limit = attempts
		if !s.try(original, realTries+1) {
			return nil, s.err
		}
	}
	s.limit = attempts
	s.dropFaults()
	for lab.Job == nil && s.halve() {
	}
	return s.least, s.err
}

type realShrinker struct {
	shrinker
	ground nemesis.Ground
	best   Options   // of the smallest run that had the violation
	missed []Options // candidates that did not have it in all their tries
}

// try runs a candidate with up to that many seeds, and reports whether it had the violation.
func (s *realShrinker) try(o Options, seeds int) bool {
	same := func(other Options) bool {
		return other.Time == o.Time && slices.EqualFunc(other.Plan, o.Plan, func(a, b nemesis.Fault) bool {
			return a.String() == b.String()
		})
	}
	if slices.ContainsFunc(s.missed, same) || !s.valid(o) {
		return false
	}
	for range seeds {
		if s.fails(o) {
			s.best = o
			return true
		}
		if s.lab.Job == nil { // the seed of a job selects its commands, and real time varies the run anyway
			o.Seed++
		}
	}
	if seeds >= realTries {
		s.missed = append(s.missed, o)
	}
	return false
}

// valid reports whether a candidate's faults can be injected. A node that lost its data, for example, needs time to rebuild.
func (s *realShrinker) valid(o Options) bool {
	return o.Plan.Linked(s.ground).Validate(s.ground, o.Time) == nil
}

// with returns the options of the smallest run so far, with the given faults and, if possible, without the idle time
// around them. If the load is a [Job], the faults keep their times, because each must hit the same part of the job.
func (s *realShrinker) with(faults nemesis.Schedule) Options {
	o := s.best
	o.Plan = append(nemesis.Schedule{}, faults...)
	if short := compacted(o); s.lab.Job == nil && s.valid(short) {
		return short
	}
	return o
}

// compacted returns the options with less idle time before, between and after the faults of their plan.
func compacted(o Options) Options {
	o.Plan = slices.Clone(o.Plan)
	var end, saved time.Duration
	for i := range o.Plan {
		f, gap := &o.Plan[i], realGap
		if i == 0 {
			gap = realMargin
		}
		saved += max(0, f.At-saved-end-gap)
		f.At -= saved
		end = max(end, f.At+f.For)
		if f.Step != nil { // it starts when its event occurs
			end = max(end, f.At+cmp.Or(f.Step.Within, o.Time)+f.Step.After+f.For)
		}
	}
	if len(o.Plan) > 0 {
		o.Time = min(o.Time, (end + realMargin).Round(time.Second))
	}
	return o
}

// dropFaults leaves out halves of the faults, then quarters, and so on.
func (s *realShrinker) dropFaults() {
	for size := (len(s.best.Plan) + 1) / 2; size > 0; size /= 2 {
		for from := 0; from < len(s.best.Plan); {
			rest := slices.Delete(slices.Clone(s.best.Plan), from, min(from+size, len(s.best.Plan)))
			if !s.try(s.with(rest), realTries) {
				from += size
			}
		}
	}
}

// halve halves the duration of the long faults, or of the run itself if it has no faults. It reports whether the
// violation remained.
func (s *realShrinker) halve() bool {
	o := s.best
	if len(o.Plan) == 0 {
		o.Time = (o.Time / 2).Round(time.Second)
	} else {
		faults := slices.Clone(o.Plan)
		for i := range faults {
			if f := &faults[i]; f.For >= 2*realMargin && f.Kind != nemesis.Custom { // its steps need their time
				f.For = (f.For / 2).Round(100 * time.Millisecond)
			}
		}
		o = s.with(faults)
	}
	return o.Time >= realShortest && o.Time < s.best.Time && s.try(o, realTries)
}

// suspects returns the faults that were closest in time to the operations that show the run's most basic violation.
// Without such operations it returns the last faults.
func (run *Run) suspects() nemesis.Schedule {
	if len(run.Schedule) < 2 {
		return nil
	}
	var ops []history.Op
	if all := run.Violations(); len(all) > 0 {
		for _, i := range all[0].Ops {
			if i >= 0 && i < len(run.History.Ops) && run.History.Ops[i].Phase != history.Final {
				ops = append(ops, run.History.Ops[i])
			}
		}
	}
	phase, _ := run.Injected()
	began := max(run.History.Healed-phase, 0) // when the schedule started, or a little later
	if first := slices.IndexFunc(run.History.Ops, func(op history.Op) bool { return op.Phase == history.Safety }); first >= 0 {
		began = min(began, run.History.Ops[first].Call)
	}
	distance := func(f nemesis.Fault) time.Duration {
		least := time.Duration(math.MaxInt64)
		for _, op := range ops {
			least = min(least, max(0, began+f.At-op.Return, op.Call-(began+f.At+f.For)))
		}
		return least
	}
	faults := slices.Clone(run.Schedule)
	slices.SortStableFunc(faults, func(a, b nemesis.Fault) int {
		return cmp.Or(cmp.Compare(distance(a), distance(b)), cmp.Compare(b.At, a.At))
	})
	return faults[:min(len(faults), realSuspects)]
}
