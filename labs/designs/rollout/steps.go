package rollout

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	r "faultlab/nodes/designs/rollout"
)

// This file judges when the controllers advanced a version or stopped it.

const (
	failsOften    = 25                                      // percent of the inputs
	stoppedWithin = 2*r.JudgedWithin + 500*time.Millisecond // from a failing version's 50th request until its rollback
	cutNoticed    = r.SilentAfter + 500*time.Millisecond    // time in which the leader may rely on reports from before a cut
	followsWithin = 2 * time.Second                         // time for a server to learn of a log entry
)

func evidenceFirst(f *facts) history.Result {
	reported := map[string][]r.Tried{}
	for i := range f.h.Events {
		if t, ok := f.h.Events[i].Event.(r.Tried); ok {
			reported[f.h.Events[i].Node] = append(reported[f.h.Events[i].Node], t)
		}
	}
	passed := 0
	for i := range f.entries[1:] {
		before, e := &f.entries[i], &f.entries[i+1]
		if stopped := e.Trial != before.Trial && e.Proven != before.Trial; e.Score == nil || stopped {
			continue
		}
		passed++
		if why := f.unfounded(before, e, reported); why != "" {
			return history.Refuted(nil, "version %d passed the rollout step %q at %s, but %s",
				before.Trial, r.StepName(before.Step, f.regions), seconds(e.at), why)
		}
	}
	res := history.Passed("rollouts advanced by %s, each time after enough successful answers from the new version",
		plural.Count(passed, "step"))
	return judging.Enough(res, passed, 3, "rollout steps were completed")
}

// unfounded checks that the score in entry e justifies the end of a rollout step. It returns a clause that explains why
// the score is insufficient, or "" if the score is sufficient.
func (f *facts) unfounded(step, e *entry, reported map[string][]r.Tried) string {
	for k, server := range e.Score.Servers {
		claim := e.Score.Tried[k]
		if claim.Since != step.Since || !slices.ContainsFunc(reported[server], func(t r.Tried) bool { return sameTried(t, claim) }) {
			return "the decision used results that server " + server + " never reported"
		}
	}
	var errors, provenErrors, answers, provenAnswers int
	var times, provenTimes []int
	for _, t := range e.Score.Tried {
		errors, answers, times = errors+t.New.Errors, answers+t.New.Answers, append(times, durations(t.New)...)
		provenErrors, provenAnswers = provenErrors+t.Proven.Errors, provenAnswers+t.Proven.Answers
		provenTimes = append(provenTimes, durations(t.Proven)...)
	}
	median := func(all []int) int { slices.Sort(all); return all[(len(all)-1)/2] }
	tried, proven := answers+errors, max(1, provenAnswers+provenErrors)
	switch {
	case answers < r.Enough:
		return "the version had given only " + plural.Count(answers, "answer")
	case 100*errors*proven > (100*provenErrors+r.ErrorsWithin*proven)*tried:
		return fmt.Sprintf("%d of its %d requests had failed", errors, tried)
	case len(times) != answers || len(provenTimes) != provenAnswers || provenAnswers == 0:
		return "the decision did not have a running time for each answer"
	case 100*median(times) > (100+r.TimeWithin)*median(provenTimes):
		return fmt.Sprintf("its median running time was %d Starlark steps, against %d for the stable version",
			median(times), median(provenTimes))
	}
	// A request that is retried at a second server may be counted by both.
	if given := f.given(step, e); answers > given+given/20 && f.faultFree(f.entry(step.Since).at-time.Second, e.at) {
		return fmt.Sprintf("the decision counted %d answers, although users had sent at most %s",
			answers, plural.Count(given, "request"))
	}
	return ""
}

// durations returns the running time of each answer in a tally, in Starlark execution steps.
func durations(t r.Tally) (all []int) {
	for _, c := range t.Steps {
		all = append(all, slices.Repeat([]int{c[0]}, c[1])...)
	}
	return all
}

func sameTried(a, b r.Tried) bool {
	same := func(a, b r.Tally) bool {
		return a.Answers == b.Answers && a.Errors == b.Errors && slices.Equal(a.Steps, b.Steps)
	}
	return a.Since == b.Since && same(a.New, b.New) && same(a.Proven, b.Proven)
}

// given returns an upper bound on the number of user requests that the new version ran during one rollout step. The
// second argument is the log entry that ended the step, and the first argument is the entry just before it. Unanswered
// requests are included.
func (f *facts) given(step, end *entry) (n int) {
	started := f.entry(step.Since).at
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if op.Call > end.at || op.Return < started-time.Second || !isAsk(op) {
			continue
		}
		user := op.In.(r.Ask).User
		out, answered := op.Out.(r.Answer)
		reached := step.Step == 0 && user%uint64(len(f.regions)) == 0 || f.tries(step.Trial, step.Step, user)
		if !answered || reached && out.Entry >= step.Since && out.Entry < end.Entry {
			n++
		}
	}
	return n
}

// badTries returns the answered user requests that were routed to a bad version during its rollout, grouped by version.
// A version is bad if it fails on at least 25% of the inputs.
func (f *facts) badTries() map[int][]*history.Op {
	tries := map[int][]*history.Op{}
	for i := range f.asks {
		if a := &f.asks[i]; a.trial && f.failsOften(a.entry.Trial) {
			tries[a.entry.Trial] = append(tries[a.entry.Trial], &f.h.Ops[a.op])
		}
	}
	return tries
}

// failsOften reports whether a version fails on at least 25% of the inputs.
func (f *facts) failsOften(version int) bool {
	if often, known := f.often[version]; known {
		return often
	}
	failed := 0
	for n := range inputs {
		if f.run(version, "a", input(n), false).failed {
			failed++
		}
	}
	f.often[version] = 100*failed >= failsOften*inputs
	return f.often[version]
}

func badStaysSmall(f *facts) history.Result {
	total, most := 0, 0
	for i := range f.h.Ops {
		if isAsk(&f.h.Ops[i]) {
			total++
		}
	}
	tries := f.badTries()
	for _, t := range f.rollouts {
		ops := tries[t.version]
		if most = max(most, len(ops)); len(ops) > total/100 {
			over := ops[total/100]
			return history.Refuted([]int{over.Index},
				"version %d fails on many inputs, but received %d of %d user requests; "+
					"it exceeded the 1%% limit with the request of client %s at %s",
				t.version, len(ops), total, over.Client, seconds(over.Call))
		}
	}
	if len(tries) == 0 {
		return history.Skipped("no version with a high error rate got past its shadow test")
	}
	return history.Passed("no version with a high error rate received more than %d of the %d user requests",
		most, total)
}

func stopsBadSoon(f *facts) history.Result {
	tries, judged := f.badTries(), 0
	for _, t := range f.rollouts {
		ops := tries[t.version]
		if len(ops) < r.Enough {
			continue
		}
		var known time.Duration
		for _, op := range ops[:r.Enough] {
			known = max(known, op.Return)
		}
		due := known + stoppedWithin
		if t.until <= due {
			judged++
		} else if due < f.h.End && f.faultFree(t.steps[0].at, due) {
			return history.Refuted(nil,
				"version %d fails on many inputs and had received %d requests by %s, but was still in use at %s",
				t.version, r.Enough, seconds(known), seconds(due))
		}
	}
	res := history.Passed("the controllers rolled back %s in time", plural.Count(judged, "failing version"))
	return judging.EnoughInFault(res, judged, 1, "failing versions received enough requests to be rolled back")
}

func waitsForRegions(f *facts) history.Result {
	judged := 0
	for _, w := range f.h.Windows {
		region, cut := labs.CutOff(f.h.Members, w)
		uncontrolled := !slices.ContainsFunc(f.h.Members, func(m history.Member) bool {
			return controls(m.ID) != slices.Contains(w.Down, m.ID)
		})
		if !w.Took || !cut && !uncontrolled {
			continue
		}
		judged++
		w = w.Surely()
		for i := range f.entries[1:] {
			before, e := &f.entries[i], &f.entries[i+1]
			enters := e.Trial != 0 && e.Step == whole+slices.Index(f.regions, region) || e.Proven != before.Proven
			switch {
			case e.at <= w.Start || e.at >= w.End:
			case uncontrolled:
				return history.Refuted(nil, "entry %d was logged at %s, while all controllers were down", e.Entry, seconds(e.at))
			case e.What == "Advance" && enters && e.at >= w.Start+cutNoticed:
				return history.Refuted(nil,
					"version %d advanced into or past region %s at %s, although the region had been cut off since %s",
					before.Trial, region, seconds(e.at), seconds(w.Start))
			}
		}
	}
	res := history.Passed("no rollout advanced into an unreachable region or without controllers (%s checked)",
		plural.Count(judged, "outage"))
	return judging.EnoughInFault(res, judged, 1, "faults cut off a region or stopped all controllers")
}

// behind returns a message for each server that lags at the end of the run. A server lags if it lacks a log entry that
// was made more than followsWithin before the end.
func (f *facts) behind() (all []string) {
	last, due := map[string]uint64{}, uint64(0)
	for i := range f.entries {
		if e := &f.entries[i]; e.at < f.h.End-followsWithin {
			due = e.Entry
		}
	}
	for i := range f.h.Events {
		if e, ok := f.h.Events[i].Event.(r.Follows); ok {
			last[f.h.Events[i].Node] = max(last[f.h.Events[i].Node], e.Entry)
		}
	}
	for _, m := range f.h.Members {
		if !controls(m.ID) && last[m.ID] < due {
			all = append(all, fmt.Sprintf("server %s has reached only log entry %d of %d", m.ID, last[m.ID], due))
		}
	}
	return all
}
