package labs

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/nemesis"
)

// This file has the passes of the shrinker. Each proposes smaller runs, and reports whether one had the violation.

const (
	shrinkMargin   = 2 * time.Second // of load before the first fault and after the last
	shrinkGap      = 5 * time.Second // between two faults, in which a system may recover
	shrinkSuspects = 3               // faults that are tried alone
	realShortest   = 3 * time.Second // of load on real time
)

// reproduce gets a first run with the violation. On real time even the unchanged run may miss it, so the short and
// likely candidates come first.
func (s *shrinker) reproduce() bool {
	if s.real {
		all := s.Attempts
		s.Attempts = max(all-s.Seeds, 1) // the last attempts are for the run as it was
		found := s.isolate(1) || s.try(1, s.compacted(s.current()))
		s.Attempts = all
		clear(s.missed) // one miss says little
		return found || s.try(s.Seeds+1, s.current())
	}
	if s.Replayed {
		s.adoptReplay()
	}
	return s.Replayed || s.try(1, s.current())
}

// reduce shrinks the plan, and then the load. In this order the result also fails under the full load, which a
// regression needs. A quarter of each limit is reserved for the load.
func (s *shrinker) reduce() {
	limits := s.shrinkPolicy
	if s.Partial {
		s.Attempts -= s.Attempts / 4
		s.Budget -= s.Budget / 4
	}
	if o, restored := s.current().WithFullLoad(); !restored || s.try(1, o) {
		s.reducePlan()
	}
	if s.Partial {
		s.Attempts = limits.Attempts
		s.Budget = min(cmp.Or(limits.Budget, math.MaxInt64), s.spent+max(loadWork, s.spent/2))
		s.dropRequests()
	}
}

// reducePlan repeats the passes until none of them makes progress.
func (s *shrinker) reducePlan() {
	if !s.real { // these make all later attempts cheaper
		s.cutRecovery()
		s.cutEnd()
		s.isolate(s.Seeds)
	}
	passes := []func() bool{
		s.dropFaults, s.compact, s.cutRecovery, s.cutEnd, s.dropTypes, s.dropChangedKnobs, s.resetKnobs, s.dropActions,
		s.halveClients, s.halveTime,
	}
	for more := true; more; {
		more = false
		for _, pass := range passes {
			more = pass() || more
		}
	}
	if o := s.current(); o.Plan.StepTriggered() && !o.Plan.Cued() && !s.real { // name the steps at which the faults were injected
		o.Plan = s.least.Named()
		s.Budget = 0
		s.try(1, o)
	}
}

// cutEnd searches for the shortest fault phase that still has the violation. It first ends the phase just after the
// violation became visible, and then bisects. This needs a deterministic run, whose earlier part stays the same.
func (s *shrinker) cutEnd() (done bool) {
	tooShort, next := time.Duration(0), s.least.evidenceTime()-s.lab.warmUp()
	for {
		whole := s.least.Options.Time
		if s.real || whole-tooShort <= max(time.Second, whole/8) {
			return done
		}
		if next = next.Truncate(time.Second) + time.Second; next <= tooShort || next >= whole {
			next = max((tooShort+whole)/2, tooShort+time.Second).Truncate(time.Second)
		}
		if s.try(1, cutAt(s.current(), next)) {
			done = true
		} else {
			tooShort = next
		}
		next = s.least.Options.Time // only the first guess comes from the evidence
	}
}

// evidenceTime returns when the run's most basic violation became visible, not counting the final reads. It returns the
// end of the run if that is unknown.
func (run *Run) evidenceTime() (last time.Duration) {
	if crash := run.FirstCrash(); len(run.Violations()) == 0 && crash != nil {
		return crash.At
	}
	if all := run.Violations(); len(all) > 0 && len(all[0].Background) > 0 {
		if j := all[0]; len(j.Background) == len(j.Ops) && len(j.Times) > 0 { // no operation dates the violation
			return slices.Max(j.Times)
		}
	}
	for _, op := range slices.DeleteFunc(run.violatingOps(), isFinalRead) {
		last = max(last, op.Return)
	}
	return cmp.Or(last, run.History.End)
}

// violatingOps returns the operations that the run's most basic violation cites.
func (run *Run) violatingOps() (ops []history.Op) {
	if all := run.Violations(); len(all) > 0 {
		for _, i := range all[0].Ops {
			if i >= 0 && i < len(run.History.Ops) {
				ops = append(ops, run.History.Ops[i])
			}
		}
	}
	return ops
}

func isFinalRead(op history.Op) bool { return op.Phase == history.Final }

// isolate tries each of the faults closest in time to the violation as the only fault of a short run.
func (s *shrinker) isolate(seeds int) bool {
	var candidates []Options
	for _, f := range s.least.suspects(s.lab) {
		o := s.current()
		o.Plan = nemesis.Schedule{f}
		candidates = append(candidates, s.compacted(o))
	}
	return s.try(seeds, candidates...)
}

// suspects returns the faults that were closest in time to the operations that show the run's most basic violation.
// Without such operations it returns the last faults.
func (run *Run) suspects(lab Lab) nemesis.Schedule {
	if len(run.Schedule) < 2 {
		return nil
	}
	ops := slices.DeleteFunc(run.violatingOps(), isFinalRead)
	phase, _ := run.Injected()
	began := max(run.History.Healed-phase, 0) // when the schedule started, or a little later
	if first := slices.IndexFunc(run.History.Ops, func(op history.Op) bool { return op.Phase == history.Safety }); first >= 0 {
		began = min(began, run.History.Ops[first].Call)
	}
	for i, w := range run.Windows(lab) {
		if f := run.Schedule[i]; f.UntilServed > 0 && !run.Schedule.Cued() { // it has delayed the later faults
			began = max(began, w.End-f.At)
		}
	}
	distance := func(f nemesis.Fault) time.Duration {
		least := time.Duration(math.MaxInt64)
		for _, op := range ops {
			least = min(least, max(0, began+f.At-op.Return, op.Call-(began+f.At+f.For)))
		}
		return least
	}
	var faults nemesis.Schedule
	for alone := range run.Schedule {
		faults = append(faults, run.Schedule.Without(func(i int) bool { return i != alone })...)
	}
	slices.SortStableFunc(faults, func(a, b nemesis.Fault) int {
		return cmp.Or(cmp.Compare(distance(a), distance(b)), cmp.Compare(b.At, a.At))
	})
	return faults[:min(len(faults), shrinkSuspects)]
}

// dropFaults leaves out halves of the faults, then quarters, and so on, and in the end single faults.
func (s *shrinker) dropFaults() (done bool) {
	for size := (len(s.least.Schedule) + 1) / 2; size > 0; {
		var candidates []Options
		for from := 0; from < len(s.least.Schedule); from += size {
			o := s.current()
			o.Plan = o.Plan.Without(func(i int) bool { return from <= i && i < from+size && !byHand(o.Plan[i]) })
			if len(o.Plan) == len(s.least.Schedule) {
				continue
			}
			if s.least.Schedule.Thinned() && !o.Plan.Thinned() { // the whole run would get the complete load
				o = s.compacted(o)
				if len(o.Plan) == 0 {
					o.Time = min(o.Time, time.Minute)
				}
			} else if s.real { // there are too few attempts to do this separately
				o = s.compacted(o)
			}
			candidates = append(candidates, o)
		}
		if !s.real { // without its last faults, most of a run stays the same
			slices.Reverse(candidates)
		}
		if !s.try(s.Seeds, candidates...) {
			size /= 2
		} else {
			done, size = true, min(size, (len(s.least.Schedule)+1)/2)
		}
	}
	return done
}

// dropTypes replaces the message types of each fault, which may be a sample, with those that it hit. It then leaves out
// halves of them, then quarters, and so on.
func (s *shrinker) dropTypes() (done bool) {
	for i := 0; i < len(s.least.Schedule); i++ {
		keep := func(types []string) bool {
			return len(types) > 0 && s.tryChange(i, func(f *nemesis.Fault) { f.Types = types })
		}
		if types := s.least.typesHit(i); slices.Equal(types, s.least.Schedule[i].Types) || keep(types) {
			done = dropParts(types, keep) || done
		}
	}
	return done
}

// dropChangedKnobs leaves out the knobs that each fault changes: all at once, and if the failure needs some, in parts.
func (s *shrinker) dropChangedKnobs() (done bool) {
	for i := 0; i < len(s.least.Schedule); i++ {
		keep := func(set []string) bool { return s.tryChange(i, func(f *nemesis.Fault) { f.Set = set }) }
		if set := s.least.Schedule[i].Set; len(set) > 0 {
			done = keep(nil) || dropParts(set, keep) || done
		}
	}
	return done
}

// tryChange reports whether the violation remains after a change of fault i, and keeps the change if so.
func (s *shrinker) tryChange(i int, change func(*nemesis.Fault)) bool {
	o := s.current()
	if i >= len(o.Plan) { // a run with cues may reach fewer faults than before
		return false
	}
	o.Plan = slices.Clone(o.Plan)
	change(&o.Plan[i])
	return s.try(s.Seeds, o)
}

// dropParts leaves out halves of a list, then quarters, and so on. It reports whether keep accepted any shorter list.
func dropParts(list []string, keep func(rest []string) bool) (done bool) {
	for size := len(list); size > 1; {
		size = (min(size, len(list)) + 1) / 2
		for from := 0; from < len(list); {
			if rest := slices.Concat(list[:from], list[min(from+size, len(list)):]); keep(rest) {
				list = rest
				done = true
			} else {
				from += size
			}
		}
	}
	return done
}

// typesHit returns the types of message that fault i of the schedule hit, or its own types if the run does not say.
func (run *Run) typesHit(i int) []string {
	if types, known := run.hitTypes[i]; known {
		return types
	}
	return run.Schedule[i].Types
}

// dropActions leaves out the workload's admin actions: all at once, and if the failure needs some, kind by kind.
func (s *shrinker) dropActions() (done bool) {
	keep := func(kinds []string) bool {
		o := s.current()
		o.Actions = kinds
		return s.try(s.Seeds, o)
	}
	kinds := s.least.ActionKinds()
	if len(kinds) > 0 && keep([]string{noActions}) {
		return true
	}
	for _, kind := range kinds {
		others := slices.DeleteFunc(slices.Clone(kinds), func(k string) bool { return k == kind })
		if len(others) > 0 && keep(others) {
			kinds = others
			done = true
		}
	}
	if len(kinds) > 0 && !slices.Equal(kinds, s.least.Options.Actions) { // select only the kinds that occurred
		return keep(kinds)
	}
	return done
}

// compact removes idle time before, between and after the faults.
func (s *shrinker) compact() bool {
	o := s.compacted(s.current())
	return o.Time < s.least.Options.Time && s.try(s.Seeds, o)
}

// compacted returns the options with less idle time before, between and after the faults of their plan, if that is valid.
// The faults of a [Job] keep their times, because each must hit the same part of the job.
func (s *shrinker) compacted(whole Options) Options {
	o := whole
	o.Plan = slices.Clone(o.Plan)
	var end, saved time.Duration
	for i := range o.Plan {
		f, gap := &o.Plan[i], shrinkGap
		if i == 0 {
			gap = shrinkMargin
		}
		saved += max(0, f.At-saved-end-gap)
		f.At -= saved
		end = max(end, f.At+f.For)
		if f.Step != nil { // it starts when its event occurs
			end = max(end, f.At+cmp.Or(f.Step.Within, o.Time)+f.Step.After+f.For)
		}
	}
	o.Time = min(o.Time, (end + shrinkMargin).Round(time.Second))
	for i, f := range o.Plan { // a late fault may have moved into the fault phase
		o.Plan[i].Anytime = f.Anytime && (f.At <= 0 || f.At+f.For > o.Time)
	}
	if len(o.Plan) == 0 || s.lab.Internal.Job != nil || !s.valid(o) {
		return whole
	}
	return o
}

// resetKnobs returns knobs to their defaults: all at once, and if the failure needs some of them, one by one.
func (s *shrinker) resetKnobs() (done bool) {
	knobs := s.least.Knobs()
	reset := func(words ...string) bool {
		o := s.current()
		values := o.Settings.Map()
		for _, word := range words {
			name, _, _ := strings.Cut(word, "=")
			delete(values, name)
		}
		o.Settings = knobSettings(values)
		return s.try(s.Seeds, o)
	}
	if len(knobs) > 1 && reset(knobs...) {
		return true
	}
	for _, word := range knobs {
		done = reset(word) || done
	}
	return done
}

// halveClients halves the number of clients while the violation remains, down to one per region or two per service. The
// rate per client stays the same. On real time, fewer clients would save nothing.
func (s *shrinker) halveClients() (done bool) {
	fewest := len(s.least.Topology.Regions())
	if !s.least.Traits().policy().Regions {
		fewest = 2 * len(s.least.Topology.Members)
	}
	for ; ; done = true {
		o := s.current()
		before := o.Clients
		o.Clients = max(before/2, fewest)
		o.Rate = max(1, o.Rate*o.Clients/before)
		o.ExactClients = !o.thirdParty() // a student repeats the run with lab run, which fills every role
		if s.real || o.Clients >= before || !s.try(s.Seeds, o) || s.current().Clients >= before {
			return done
		}
	}
}

// halveTime halves the duration of the long faults, or of the run itself if it has no faults.
func (s *shrinker) halveTime() bool {
	o := s.current()
	o.Plan = slices.Clone(o.Plan)
	for i := range o.Plan {
		if f := &o.Plan[i]; f.For >= 2*shrinkMargin && !byHand(*f) && f.Kind != nemesis.Custom { // custom steps need their time
			f.For = (f.For / 2).Round(100 * time.Millisecond)
		}
	}
	if len(o.Plan) == 0 {
		o.Time = max(o.Time/2, time.Second).Round(time.Second)
	}
	o = s.compacted(o)
	if s.lab.Internal.Job != nil || s.real && o.Time < realShortest {
		return false
	}
	return o.Time < s.least.Options.Time && s.try(s.Seeds, o)
}
