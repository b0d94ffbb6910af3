package labs

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/internal/cause"
	"faultlab/internal/errorcount"
	"faultlab/internal/spelling"
	"faultlab/labs/internal/verdict"
)

// This file finds the reasons against a run as a whole, which belong to no guarantee.

// An objection is one reason against a run as a whole.
type objection struct {
	cause cause.Cause // cause.None for a failure
	text  string
}

// object adds an objection, which counts towards the run's verdict. It does nothing if the text is empty.
func (j *judgment) object(c cause.Cause, text string) {
	if text == "" {
		return
	}
	v := history.Fail
	if c != cause.None {
		v = history.Undecided(c)
	}
	j.objections = append(j.objections, objection{c, text})
	j.run.Verdict, j.run.Whole = max(j.run.Verdict, v), max(j.run.Whole, v)
}

// judgeWhole collects the objections after all guarantees were judged, and sets Run.Reason and Run.Chance.
func (j *judgment) judgeWhole() {
	run := j.run
	if len(run.Broken) > 0 {
		j.object(run.breakage())
	}
	j.judgeCompletion()
	j.judgeWarnings()
	succeeded := func(op history.Op) bool { return op.Outcome == history.OK }
	hasClients := j.lab.Workload != nil || len(run.History.Ops) > 0
	shrunkFailure := run.Options.load.partial() && run.Verdict == history.Fail // it may need no request at all
	if hasClients && !shrunkFailure && !slices.ContainsFunc(run.History.Ops, succeeded) {
		errors := errorcount.Clause(run.unsuccessful())
		j.object(cause.MostlyUnserved, fmt.Sprintf("no operation succeeded (%d sent)%s", len(run.History.Ops), errors))
	}
	if len(j.waived) > 0 && run.Verdict != history.Fail {
		j.object(cause.Untested, strings.Join(j.waived, ", ")+" not judged: "+onlySafety)
	}
	if run.Verdict == history.NotJudged {
		j.object(cause.Untested, "the faults of this run exercise none of the selected guarantees (use other faults or a longer --time)")
	}
	j.judgeRequired()
	var texts []string
	run.Chance = len(j.objections) > 0
	for _, o := range j.objections {
		texts = append(texts, o.text)
		run.Chance = run.Chance && o.cause.Row().ByChance
	}
	run.Reason = strings.Join(texts, "; ")
}

// judgeRequired lists the checks that a pass needs and that have no verdict. A set does that for all of its runs together;
// see [Sum.Unmet].
func (j *judgment) judgeRequired() {
	run := j.run
	passes := run.Verdict == history.Pass && !run.Options.inSet && !run.Options.load.partial()
	for _, g := range run.Judged {
		unmet := Obligation{Name: spelling.Guarantee(g.ID, g.Name), Reason: g.Reason}
		switch {
		case passes && g.Verdict == history.NotJudged && run.needsVerdict(g):
			run.Unmet = append(run.Unmet, unmet)
			j.object(cause.Unmet, fmt.Sprintf("%s %s is required, but was not judged: %s", g.ID, g.Name, g.Reason))
		case g.Cause() == cause.FewSamples && g.Tier != TierAdvisory:
			run.Unmet = append(run.Unmet, unmet)
		}
	}
}

// judgeCompletion objects if the run ended early, or did not test its schedule.
func (j *judgment) judgeCompletion() {
	run := j.run
	switch {
	case run.tooManyCrashes(): // the run ended before all faults were injected
	case j.failedFault != "":
		j.object(cause.Incomplete, j.failedFault)
	case run.unfinished:
		const killed = "the run was killed or is still in progress; only its first %.1f s were judged"
		j.object(cause.Incomplete, cmp.Or(run.EndedEarly, fmt.Sprintf(killed, j.history.End.Seconds())))
	case run.Stopped:
		j.object(cause.Incomplete, cmp.Or(run.EndedEarly, "the run was interrupted before recovery and the final reads"))
	default:
		j.judgeFaults()
		j.object(cause.Untested, run.missedConflicts())
		j.object(cause.Incomplete, run.incomplete())
		j.object(cause.Untested, run.skippedPowerLoss(j.lab))
		j.object(cause.Untested, run.unreadAfterLoss())
		if j.lab.Gaps.Untested != nil {
			j.object(cause.Untested, j.lab.Gaps.Untested(run))
		}
	}
	if !run.Stopped && !run.unfinished && run.Verdict != history.Fail {
		j.object(cause.Incomplete, run.EndedEarly)
	}
}

// judgeFaults objects to the faults that had no effect.
func (j *judgment) judgeFaults() {
	run, faults := j.run, j.lab.requestedFaults(j.run)
	if run.Verdict == history.Fail { // the violation may have held back the cues
		faults.Omitted.Cues = ""
	}
	run.Unmet, run.Ineffective = faults.Judge()
	for _, f := range run.Schedule {
		if name := verdict.FaultName(f.Kind, f.Form); f.Anytime && j.lab.warmUp()+f.At > j.history.End {
			late := name + " was planned for a time after the end of the run"
			run.Unmet = append(run.Unmet, Obligation{Name: verdict.FaultPrefix + name, Reason: late})
		}
	}
	why := cause.Unmet
	if faults.IsPlan() {
		why = cause.Untested
	}
	for _, o := range run.Unmet {
		j.object(why, o.Reason)
	}
}

// planned is the value of Options.Nemesis in a run whose faults come from a plan.
const planned = verdict.Planned

// unsuccessful returns the operations that failed or have an unknown outcome.
func (run *Run) unsuccessful() (ops []*history.Op) {
	for i := range run.History.Ops {
		if op := &run.History.Ops[i]; op.Outcome != history.OK {
			ops = append(ops, op)
		}
	}
	return ops
}
