package labs

import (
	"fmt"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/internal/cause"
	"faultlab/internal/soften"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/verdict"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// Judge judges a run by its schedule and history alone, so that a run loaded from disk can be judged again. It
// sets the fields Judged, Verdict, Whole, Reason, Chance, Unmet, Ineffective and Warnings. Advisory results affect no verdict.
func (run *Run) Judge(lab Lab) {
	run.Judged, run.Unmet, run.Chance = nil, nil, false
	run.Verdict, run.Whole = history.NotJudged, history.NotJudged // nothing has been judged yet
	run.Ineffective = ""
	if run.abort != "" {
		why, _, _ := strings.Cut(run.abort, "\n")
		run.unjudgedAs(lab, "the run ended with an error: "+why, "aborted")
		run.collectWarnings(lab)
		return
	}
	run.unserved = lab.unservedTypes(run)
	j := &judgment{run: run, lab: lab, excess: run.beyond(lab), failedFault: run.failedFault()}
	j.history = run.confirming(run.checked())
	j.late = run.lateViolations(lab, j.history)
	for _, g := range run.guarantees(lab) {
		if run.Options.focus.skips(g) {
			continue
		}
		if why := j.whySkipped(g); why != "" {
			run.record(g, history.Skipped("%s", why))
		} else {
			run.record(g, j.check(g))
		}
	}
	run.Unfit = j.unfit
	j.measure()
	run.collectWarnings(lab)
	j.judgeWhole()
	run.RuleOutPass(run.noPass)
	run.voidIfDisputed()
}

// A judgment is the state of one call of [Run.Judge].
type judgment struct {
	run     *Run
	lab     Lab
	history *history.History          // as the checkers see it
	late    map[string]history.Result // by id: the violations that only late replies show

	excess      string // see [Run.beyond]
	failedFault string // see [Run.failedFault]

	unfit      []string // see Run.Unfit
	waived     []string // the ids and names of the checks that count, but that a fault waived; see [waivesLiveness]
	objections []objection
}

const afterFailedFault = "a user-defined fault failed, so the system may not be in the state that the test intended"

// whySkipped returns why the checker of g must not run, or "". It adds a waived check to j.waived.
func (j *judgment) whySkipped(g Guarantee) string {
	run := j.run
	if j.failedFault != "" {
		stillJudged := g.Safety() || g.Recovery && undoStuck(run.History)
		if j.excess != "" || !stillJudged {
			return afterFailedFault
		}
	}
	if j.excess != "" {
		return j.excess
	}
	if run.Edition < g.Since {
		return "an earlier version made this run, which lacks the evidence that this check needs"
	}
	if why := run.Options.whyUnjudgeable(g); why != "" {
		return why
	}
	if why := g.Unexercised(run.Schedule); why != "" {
		return why
	}
	if !g.Safety() && slices.ContainsFunc(run.Schedule, waivesLiveness) && !run.survivesActions(g) {
		if g.Tier != TierAdvisory {
			j.waived = append(j.waived, strings.TrimSpace(g.ID+" "+g.Name))
		}
		return onlySafety
	}
	if run.unfinished && !g.holdsOnPrefixes() || run.Stopped && g.WholeRun {
		return "this check needs a run that has ended normally"
	}
	if g.WholeRun && run.lostNodes() && !g.readsSurvivors() {
		return verdict.NeedsAllNodes
	}
	return ""
}

// check returns the result of a guarantee that is not skipped.
func (j *judgment) check(g Guarantee) history.Result {
	run := j.run
	result, panicked := run.check(g, j.history)
	if violation, found := j.late[g.ID]; found && result.Verdict != history.Fail {
		result = violation
	}
	if result.Verdict == history.Fail && run.unfinished && (panicked != "" || judging.CitesUnsettled(j.history, result)) {
		result, panicked = history.Doubted("%s, but the rest of the history is missing", result.Reason).Because(cause.Incomplete), ""
	}
	if result.Verdict == history.Pass && g.Untested != nil {
		if why := g.Untested(run); why != "" {
			result = history.Doubted("%s", why).Because(cause.Untested)
		}
	}
	result = run.withDoubt(g, result)
	if j.failedFault != "" && g.Safety() && result.Verdict != history.Fail && !result.Doubt {
		result = history.Skipped(afterFailedFault)
	}
	if panicked != "" {
		j.unfit = append(j.unfit, g.ID)
	}
	if panicked != "" && !result.Doubt && g.Tier != TierAdvisory {
		text := fmt.Sprintf("the checker of %s %s has a bug, and panicked: %s", g.ID, g.Name, panicked)
		if run.Options.thirdParty() {
			text = fmt.Sprintf("the checker of %s %s cannot read the nodes' replies: %s", g.ID, g.Name, panicked)
		}
		j.object(result.Cause(), text)
	}
	return result
}

// measure sets Run.Impact and Run.Statistics.
func (j *judgment) measure() {
	run := j.run
	run.Impact, run.Statistics = nil, nil
	if len(j.unfit) > 0 || run.Options.focus != nil || run.Options.load.partial() {
		return
	}
	if j.lab.Internal.Impact != nil {
		run.Impact = new(j.lab.Internal.Impact(soften.With(j.history, run.stalls())))
	}
	if j.lab.Internal.Statistics != nil {
		run.Statistics = new(j.lab.Internal.Statistics(j.history))
	}
}

const onlySafety = "only safety is judged after a request in JSON or an action outside the fault phase"

// waivesLiveness reports whether f breaks the assumptions of all checks but those of safety.
func waivesLiveness(f nemesis.Fault) bool { return f.Anytime || isJSON(f.Request) }

// RuleOutPass changes the verdict pass to unknown with the given reason, unless the reason is empty. The rule is saved
// with the run, and applies whenever the run is judged again.
func (run *Run) RuleOutPass(reason string) {
	run.noPass = reason
	if reason != "" && run.Verdict == history.Pass {
		run.overrule(cause.Untested, reason)
	}
}

// overrule replaces the verdict and the reason of the run, whatever its guarantees say.
func (run *Run) overrule(c cause.Cause, reason string) {
	run.Verdict, run.Whole = history.Undecided(c), history.Undecided(c)
	run.Reason, run.Chance = reason, c.Row().ByChance
}

// complete reruns the checkers that returned abbreviated results, to add the evidence that they omitted.
func (run *Run) complete() {
	run.History.Brief = false
	var h *history.History
	for i := range run.Judged {
		j := &run.Judged[i]
		if !j.Brief {
			continue
		}
		if h == nil {
			h = run.confirming(run.checked())
		}
		result, _ := run.check(j.Guarantee, h)
		j.Result = run.withDoubt(j.Guarantee, result)
	}
	run.voidIfDisputed()
}

// check runs the checker of a guarantee on h. A panic of the checker is a failure, and the second result is its text.
// Third-party nodes get the blame, because they may send malformed replies. With the lab's own nodes, the checker gets
// the blame. For a run loaded from disk, whose files may have been edited, the panic propagates, unless the same
// checker also panicked in the original run.
func (run *Run) check(g Guarantee, h *history.History) (r history.Result, why string) {
	defer func() {
		if trusted := run.made || run.unfinished || run.Options.thirdParty(); !trusted && !slices.Contains(run.Unfit, g.ID) {
			return
		}
		if what := recover(); what != nil {
			why = strings.Join(strings.Fields(fmt.Sprint(what)), " ")
			blame := "the checker has a bug, so the nodes were not judged"
			if run.Options.thirdParty() {
				blame = "the nodes sent a reply or event that the checker cannot read"
			}
			r = history.Refuted(nil, "%s: %s", blame, why).As("unreadable")
		}
	}()
	if run.lostNodes() {
		h = run.viewAfterLoss(g, h)
	}
	return run.settled(g, run.confirmed(g, h)), ""
}

// beyond describes how the schedule exceeds the system's fault tolerance, in which case no guarantee applies. It
// returns "" if the schedule is within the tolerance.
func (run *Run) beyond(lab Lab) string {
	if why := run.Schedule.Excess(lab.ground(run.Topology, Options{})); why != "" {
		return "no guarantee applies, because the faults exceed what a consensus group tolerates: " + why
	}
	return ""
}

// failedFault describes the first user-defined fault that had a failing action, or returns "" if there is none.
func (run *Run) failedFault() string {
	for _, w := range run.History.Windows {
		if w.Failed {
			return fmt.Sprintf("the fault %s failed at %.1f s, in %s%s", w.Form, w.Start.Seconds(), w.Why, stuck(run.History))
		}
	}
	return ""
}

// stuck returns a clause to append to a reason if clients have sent requests since the faults were healed, and no
// request has succeeded. An unresponsive system is then the likely reason why a user-defined fault could not be undone.
func stuck(h *history.History) string {
	late := func(op history.Op) bool { return op.Call >= h.Healed }
	served := func(op history.Op) bool { return late(op) && op.Outcome == history.OK }
	if !slices.ContainsFunc(h.Ops, late) || slices.ContainsFunc(h.Ops, served) {
		return ""
	}
	return "; no operation succeeded after the faults either, so the system may be stuck"
}

// whyUnjudgeable returns why a guarantee cannot be judged with these nodes or on this runtime, or "" if it can.
func (o Options) whyUnjudgeable(g Guarantee) string {
	if g.Inside && o.thirdParty() {
		return "this check needs internal events, which third-party nodes do not report"
	}
	if o.load.partial() && g.needsFullLoad() {
		return "this check needs the load that shrinking has removed"
	}
	if g.Timed && o.realTime() {
		return "the time limits of this check apply only in the simulator, because a busy machine can exceed them"
	}
	return ""
}

// appliesUnder reports whether the guarantee must hold under fault f. Starvation and a stalled call only delay or
// kill a program, so a guarantee that applies under all forms of "pause" and "kill" also applies under those faults. A
// request by hand or an unusual client is no fault of the system, and an idle period by hand matters only for availability.
func (g Guarantee) appliesUnder(f nemesis.Fault) bool {
	switch {
	case f.Is(nemesis.Client), f.Is(nemesis.ManualRequest), f.Is(nemesis.ManualIdle) && (f.Thin || g.Safety()):
		return true
	case f.Is(nemesis.ManualDrop):
		f = nemesis.Fault{Kind: "loss"}
	case f.Is(nemesis.ManualHold), f.Is("wrong-hint"):
		f = nemesis.Fault{Kind: "slow"}
	case f.Is(nemesis.StartCrash):
		f = nemesis.Fault{Kind: "power-loss"}
	}
	delays := f.Starvation != nil || f.Is("stall")
	return covers(g.Under, f) || delays && slices.Contains(g.Under, "pause") && slices.Contains(g.Under, "kill")
}

// Unexercised returns why a run with this schedule does not judge the guarantee, or "" if it does.
func (g Guarantee) Unexercised(s nemesis.Schedule) (why string) {
	for _, f := range s {
		if !g.appliesUnder(f) {
			return fmt.Sprintf("the guarantee does not apply under %s, which is among this run's faults",
				verdict.FaultName(f.Kind, f.Form))
		}
	}
	if g.Exercised == nil {
		return ""
	}
	return g.Exercised(systemFaults(s))
}

// tooManyCrashes reports whether the run ended early because nodes failed too often or hit a limit of the runtime. For
// an external program one failure is enough: the program would fail again, and its author is waiting to see the cause.
func (run *Run) tooManyCrashes() bool {
	limited := slices.ContainsFunc(run.Broken, func(b *nodes.Broken) bool { return b.RuntimeLimit })
	return limited || len(run.Broken) >= brokenMax || len(run.Broken) > 0 && run.Traits().Stdio
}
