package labs

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/cause"
	"faultlab/internal/excerpt"
	"faultlab/internal/stops"
	"faultlab/labs/internal/verdict"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// This file decides whether a system call that the simulator lacks, a failed user-defined fault or a person's action could
// have caused a failure. Such a failure is doubted: its verdict is unknown, but it keeps its evidence and signature.

// Doubted reports whether the run has failures, and all of them are doubted. Its verdict is then unknown.
func (run *Run) Doubted() bool {
	violation := func(j Judged) bool { return j.Doubt && j.violated() }
	crash := func(b *nodes.Broken) bool { return !b.Excused() && interferenceOf(run).WithCrash(b) != "" }
	found := slices.ContainsFunc(run.Judged, violation) || slices.ContainsFunc(run.Broken, crash)
	return found && run.Verdict == history.Undetermined
}

// BlamesStalls reports whether the run's main failure is doubted because the machine was busy.
func (run *Run) BlamesStalls() bool {
	all := run.Violations()
	return run.Doubted() && len(all) > 0 && all[0].Cause() == cause.Stalled
}

// Failed reports whether the run has a failure, doubted or not. Such a run can be shrunk and explained.
func (run *Run) Failed() bool { return run.Verdict == history.Fail || run.Doubted() }

// Failed reports whether the check has found a violation, doubted or not.
func (j Judged) Failed() bool { return j.Verdict == history.Fail || j.Doubt }

// withDoubt returns the result of a guarantee, changed to a doubted violation if the test itself could have caused it.
func (run *Run) withDoubt(g Guarantee, r history.Result) history.Result {
	if r.Verdict != history.Fail {
		return r
	}
	evident := run.evidentAt(Judged{g, r})
	r.Reason = excerpt.AddClause(r.Reason, run.killedStopBefore(evident))
	doubt := interferenceOf(run).WithViolation(g.Safety(), evident)
	if doubt == "" && !run.survivesActions(g) {
		doubt = run.doubtOfActions(g)
	}
	if doubt != "" {
		r = r.Because(cause.Interference)
		r.Reason += doubt
	}
	return r
}

// killedStopBefore returns a clause about the last graceful stop that ended in SIGKILL up to that time, or "". Such a kill
// is a likely cause of a failure, but does not excuse it.
func (run *Run) killedStopBefore(at time.Duration) string {
	if run.History == nil {
		return ""
	}
	for _, e := range slices.Backward(run.History.Events) {
		if kill, isKill := e.Event.(stops.Kill); isKill && e.At <= at {
			return fmt.Sprintf("; at %s, %s", history.Seconds(e.At), kill.Clause(e.Node))
		}
	}
	return ""
}

// doubtOfActions returns the clause that doubts a violation of g if a person has broken an assumption of the checkers,
// unless the history before that action violates g too. Otherwise it returns "".
func (run *Run) doubtOfActions(g Guarantee) string {
	h, doubt := *run.History, ""
	at := h.End
	final := slices.IndexFunc(h.Ops, func(op history.Op) bool { return op.Phase == history.Final })
	late := final >= 0 && slices.ContainsFunc(run.Schedule, func(f nemesis.Fault) bool { return f.Anytime })
	if i := slices.IndexFunc(h.Windows, func(w history.Window) bool { return late && w.Start > h.Ops[final].Call }); i >= 0 {
		at, doubt = h.Windows[i].Start, "the checks assume that no action disturbs the final reads"
	}
	if i := slices.IndexFunc(h.Ops, func(op history.Op) bool { return op.ClientFault == nemesis.Manual && op.Call <= at }); i >= 0 {
		at, doubt = h.Ops[i].Call, "a request in JSON can break the checks' assumptions, such as unique values"
	}
	if doubt == "" {
		return ""
	}
	before := *run
	before.History, before.unfinished = &h, true
	h.Ops, h.Events, h.Windows = slices.Clone(h.Ops), slices.Clone(h.Events), slices.Clone(h.Windows)
	h.Admin = slices.Clone(h.Admin)
	h.Carried, h.Disks, h.Logs = nil, nil, nil
	cutHistory(&h, at-1)
	if r, _ := before.check(g, before.checked()); r.Verdict == history.Fail && g.holdsOnPrefixes() {
		return ""
	}
	return verdict.DoubtLead + doubt
}

// interferenceOf returns the events of the test itself that could have caused a failure of a run.
func interferenceOf(run *Run) verdict.Interference {
	i := verdict.Interference{Calls: run.UnsupportedCalls, Use: run.unsupportedUse}
	if run.History != nil {
		i.Windows = run.History.Windows
	}
	return i
}

// Unsupported returns the sorted names of the run's unsupported calls.
func (run *Run) Unsupported() (names []string) {
	for _, c := range run.UnsupportedCalls {
		names = append(names, c.What)
	}
	return union(names, nil)
}

// union returns the sorted names of both lists, without duplicates.
func union(a, b []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}
