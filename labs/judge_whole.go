package labs

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/internal/errorcount"
	"faultlab/nemesis"
)

// This file finds the reasons against a run as a whole, which belong to no guarantee.

// An objection is one reason against a run as a whole.
type objection struct {
	verdict history.Verdict
	text    string
	chance  bool // another seed may not have it; see Run.Chance
}

// object adds an objection, which counts towards the run's verdict.
func (j *judgment) object(o objection) {
	j.objections = append(j.objections, o)
	j.run.Verdict, j.run.Whole = max(j.run.Verdict, o.verdict), max(j.run.Whole, o.verdict)
}

// inconclusive makes the run at best unknown, and not by chance. It does nothing if why is empty.
func (j *judgment) inconclusive(why string) {
	if why != "" {
		j.object(objection{verdict: history.Undetermined, text: why})
	}
}

// judgeWhole collects the objections after all guarantees were judged, and sets Run.Reason and Run.Chance.
func (j *judgment) judgeWhole() {
	run := j.run
	if len(run.Broken) > 0 {
		verdict, text := run.breakage()
		j.object(objection{verdict: verdict, text: text})
	}
	j.judgeCompletion()
	j.judgeWarnings()
	succeeded := func(op history.Op) bool { return op.Outcome == history.OK }
	hasClients := j.lab.Workload != nil || len(run.History.Ops) > 0
	shrunkFailure := run.Options.load.partial() && run.Verdict == history.Fail // it may need no request at all
	if hasClients && !shrunkFailure && !slices.ContainsFunc(run.History.Ops, succeeded) {
		j.inconclusive(fmt.Sprintf("no operation succeeded (%d sent)%s", len(run.History.Ops), errorcount.Clause(run.unsuccessful())))
	}
	if len(j.waived) > 0 && run.Verdict != history.Fail {
		j.inconclusive(strings.Join(j.waived, ", ") + " not judged: " + onlySafety)
	}
	if run.Verdict == history.NotJudged {
		j.inconclusive("the faults of this run exercise none of the selected guarantees (use other faults or a longer --time)")
	}
	j.judgeRequired()
	var texts []string
	run.Chance = len(j.objections) > 0
	for _, o := range j.objections {
		texts = append(texts, o.text)
		run.Chance = run.Chance && o.chance
	}
	run.Reason = strings.Join(texts, "; ")
}

// judgeRequired objects to a pass that lacks a verdict that it needs. A set does that for all of its runs together; see
// [Sum.coverageGaps].
func (j *judgment) judgeRequired() {
	run := j.run
	if run.Verdict != history.Pass || run.Options.inSet || run.Options.load.partial() {
		return
	}
	for _, g := range run.Judged {
		if g.Verdict == history.NotJudged && run.needsVerdict(g) {
			text := fmt.Sprintf("%s %s is required, but was not judged: %s", g.ID, g.Name, g.Reason)
			j.object(objection{verdict: history.Undetermined, text: text, chance: true})
		}
	}
}

// judgeCompletion objects if the run ended early, or did not test its schedule.
func (j *judgment) judgeCompletion() {
	run := j.run
	switch {
	case run.tooManyCrashes(): // the run ended before all faults were injected
	case j.failedFault != "":
		j.inconclusive(j.failedFault)
	case run.unfinished:
		const killed = "the run was killed or is still in progress; only its first %.1f s were judged"
		j.inconclusive(cmp.Or(run.EndedEarly, fmt.Sprintf(killed, j.history.End.Seconds())))
	case run.Stopped:
		j.inconclusive(cmp.Or(run.EndedEarly, "the run was interrupted before recovery and the final reads"))
	default:
		j.judgeFaults()
		j.inconclusive(run.missedConflicts())
		j.inconclusive(run.incomplete())
		j.inconclusive(run.skippedPowerLoss(j.lab))
		j.inconclusive(run.unreadAfterLoss())
		if j.lab.Gaps.Untested != nil {
			j.inconclusive(j.lab.Gaps.Untested(run))
		}
	}
	if !run.Stopped && !run.unfinished && run.Verdict != history.Fail {
		j.inconclusive(run.EndedEarly)
	}
}

// judgeFaults objects to the faults that had no effect.
func (j *judgment) judgeFaults() {
	run := j.run
	plan := slices.Equal(run.Options.Nemesis, []string{planned})
	windows := run.History.Windows
	if run.Traits().policy().OwnFaults {
		windows = excused(j.lab.ground(run.Topology, run.Options), windows, plan)
		for i := range windows {
			windows[i].Took = windows[i].Took && !run.callsNeverWorked(windows[i])
		}
	}
	required := run.Schedule
	if !plan && !slices.ContainsFunc(run.Options.Nemesis, namesClientFault) { // they only accompany other faults
		required, windows = systemFaults(required), slices.DeleteFunc(slices.Clone(windows), isClientFault)
	}
	why := run.withMissedSteps(ineffectiveFaults(run.Options.withoutSamples(required), windows, plan, run.drawsSteps()))
	if len(why) > 0 && run.mayMissFaults(j.lab) {
		run.Ineffective = strings.Join(why, "; ")
		why = nil
	}
	if run.drewNoFaults() {
		why = append(why, noFaults)
	} else if missed := run.missedCues(); missed != "" {
		why = append(why, missed)
	}
	for _, f := range run.Schedule {
		if f.Anytime && j.lab.warmUp()+f.At > j.history.End {
			why = append(why, faultName(f.Kind, f.Form)+" was planned for a time after the end of the run")
		}
	}
	for _, text := range why {
		j.object(objection{verdict: history.Undetermined, text: text, chance: !plan})
	}
}

// planned is the value of Options.Nemesis in a run whose faults come from a plan.
const planned = "plan"

// ineffectiveFaults describes the scheduled faults that never took effect, so that the run did not test what it was meant to. For a
// plan, that is each fault without effect, except a sample of message types or a fault on idle links if another
// fault hit the system. For generated faults, it is each kind and form that never had an effect. A generated fault that
// found no node in its role, or only idle links, does not count if another fault of its kind took effect. If drills is true,
// step-triggered faults were generated at random, and it suffices that any fault took effect.
func ineffectiveFaults(s nemesis.Schedule, windows []history.Window, plan, drills bool) (why []string) {
	abandoned := func(w history.Window) bool { // such an operation need not complete
		matches := func(f nemesis.Fault) bool { return abandons(f) && f.Kind == w.Kind && f.Form == w.Form }
		return w.Undone > 0 && slices.ContainsFunc(s, matches)
	}
	there := func(w history.Window) bool {
		return w.Took || shadowed(w, windows) || blockedByTypes(w, windows) || abandoned(w)
	}
	if plan {
		someTook := slices.ContainsFunc(windows, hitsSystem)
		for _, w := range windows {
			if !there(w) && !(someTook && (samplesTypes(w) || w.Idle)) {
				why = append(why, fmt.Sprintf("%s at %.1f s was planned and never took effect (%s)",
					faultName(w.Kind, w.Form), w.Start.Seconds(), w.Why))
			}
		}
	}
	if !plan && drills && stepTriggered(s) {
		// A step may never occur, and an admin operation that runs into a fault may never complete.
		if !slices.ContainsFunc(windows, there) {
			why = append(why, "none of the step-triggered faults took effect")
		}
		return why
	}
	var seen []string
	for _, f := range s {
		spec := faultName(f.Kind, f.Form)
		event := "" // the name of the event that f waits for, if any
		if !drills && f.Step != nil {
			if spec += " at " + f.Step.Name; !f.Step.Explores() {
				event = f.Step.Name
			}
		}
		if slices.Contains(seen, spec) {
			continue
		}
		seen = append(seen, spec)
		took, kindTook, nobody, because := false, false, true, ""
		for _, w := range windows {
			switch {
			case w.Kind != f.Kind:
			case there(w):
				kindTook, took = true, took || w.Form == f.Form && (event == "" || nemesis.TakenName(w.Step) == event)
			case w.Form == f.Form:
				nobody = nobody && (w.Role != "" && len(w.Nodes) == 0 || w.Idle)
				because = w.Why
			}
		}
		switch {
		case took || kindTook && nobody && because != "" || plan && because != "":
		case because == "":
			why = append(why, fmt.Sprintf("%s was scheduled and never took effect (it was never injected)", spec))
		default:
			why = append(why, fmt.Sprintf("%s was scheduled and never took effect (%s)", spec, because))
		}
	}
	return why
}

// shadowed reports whether all targets of a fault were already down because of other faults, or whether its links were idle
// during another fault's outage. Such a fault counts as effective.
func shadowed(w history.Window, windows []history.Window) bool {
	outage := func(v history.Window) bool {
		return v.Took && len(v.Down)+len(v.Cuts) > 0 && v.Start < w.End && w.Start < v.End
	}
	if w.Idle && slices.ContainsFunc(windows, outage) {
		return true
	}
	for _, id := range w.Nodes {
		if !slices.ContainsFunc(windows, func(v history.Window) bool {
			return v.Start <= w.Start && w.Start < v.End && slices.Contains(v.Down, id) && (v.Took || v.Start < w.Start && shadowed(v, windows))
		}) {
			return false
		}
	}
	return len(w.Nodes) > 0
}

// unsuccessful returns the operations that failed or have an unknown outcome.
func (run *Run) unsuccessful() (ops []*history.Op) {
	for i := range run.History.Ops {
		if op := &run.History.Ops[i]; op.Outcome != history.OK {
			ops = append(ops, op)
		}
	}
	return ops
}
