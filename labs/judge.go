package labs

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/internal/errorcount"
	"faultlab/internal/soften"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// Judge judges a run by its schedule and history alone, so that a run loaded from disk gets its original verdicts. It
// sets the fields Judged, Verdict, Whole, Reason and Chance. Of these, advisory results affect only Judged.
func (run *Run) Judge(lab Lab) {
	run.Judged, run.Verdict, run.Whole, run.Chance = nil, history.NotJudged, history.NotJudged, false
	if run.abort != "" {
		why, _, _ := strings.Cut(run.abort, "\n")
		run.unjudgedAs(lab, "the run ended with an error: "+why, "aborted")
		return
	}
	var reasons, unfit, waived []string
	say := func(v history.Verdict, format string, args ...any) {
		run.Verdict, run.Whole = max(run.Verdict, v), max(run.Whole, v)
		reasons = append(reasons, fmt.Sprintf(format, args...))
	}
	excess, failed := run.beyond(lab), run.failedFault()
	judgesRecovery := excess == "" && failed != "" && undoStuck(run.History)
	judgesSafety := excess == "" && failed != ""
	if failed != "" {
		excess = "a user-defined fault failed, so the system may not be in the state that the test intended"
	}
	h := run.confirming(run.checked())
	late := run.lateViolations(lab, h)
	for _, g := range run.guarantees(lab) {
		if run.Options.focus.skips(g) {
			continue
		}
		why := excess
		afterFailedFault := judgesSafety && g.Safety()
		if judgesRecovery && g.Recovery || afterFailedFault {
			why = ""
		}
		if why == "" && run.Edition < g.Since {
			why = "an earlier version made this run, and its clients did not send the requests that this check needs"
		}
		if why == "" {
			why = run.Options.whyUnjudgeable(g)
		}
		if why == "" {
			why = g.Unexercised(run.Schedule)
		}
		if why == "" && !g.Safety() && slices.ContainsFunc(run.Schedule, waivesLiveness) {
			why = onlySafety
			if g.Tier != TierAdvisory {
				waived = append(waived, g.ID)
			}
		}
		if why == "" && (run.unfinished && !g.holdsOnPrefixes() || run.Stopped && g.WholeRun) {
			why = "this check needs a run that has ended normally"
		}
		if why != "" {
			run.record(g, history.Skipped("%s", why))
			continue
		}
		result, panicked := run.check(g, h)
		if violation, found := late[g.ID]; found && result.Verdict != history.Fail {
			result = violation
		}
		if result.Verdict == history.Fail && run.unfinished && (panicked != "" || citesUnsettled(h, result)) {
			result, panicked = history.Doubted("%s, but the rest of the history is missing", result.Reason), ""
		}
		result = run.withDoubt(g, result)
		if afterFailedFault && result.Verdict != history.Fail && !result.Doubt {
			result = history.Skipped("%s", excess)
		}
		run.record(g, result)
		if panicked != "" {
			unfit = append(unfit, g.ID)
		}
		if panicked != "" && !result.Doubt && g.Tier != TierAdvisory {
			say(result.Verdict, "the checker of %s %s cannot read the nodes' replies: %s", g.ID, g.Name, panicked)
		}
	}
	run.Unfit, run.Impact = unfit, nil
	measured := len(unfit) == 0 && run.Options.focus == nil && !run.Options.load.partial()
	if lab.Impact != nil && measured {
		run.Impact = new(lab.Impact(soften.With(h, run.stalls())))
	}
	if run.Statistics = nil; lab.Statistics != nil && measured {
		run.Statistics = new(lab.Statistics(h))
	}
	if len(run.Broken) > 0 {
		verdict, text := run.breakage()
		say(verdict, "%s", text)
	}
	switch {
	case run.tooManyCrashes(): // the run ended before all faults were injected
	case failed != "":
		say(history.Undetermined, "%s", failed)
	case run.unfinished && run.EndedEarly != "":
		say(history.Undetermined, "%s", run.EndedEarly)
	case run.unfinished:
		say(history.Undetermined, "the run was killed or is still in progress; only its first %.1f s were judged", h.End.Seconds())
	case run.Stopped:
		say(history.Undetermined, "%s", cmp.Or(run.EndedEarly, "the run was interrupted before recovery and the final reads"))
	default:
		plan := slices.Equal(run.Options.Nemesis, []string{planned})
		windows := run.History.Windows
		if run.Traits().policy().OwnFaults {
			windows = excused(lab.ground(run.Topology, run.Options), windows, plan)
		}
		required := run.Schedule
		if !plan && !slices.ContainsFunc(run.Options.Nemesis, namesClientFault) { // they only accompany other faults
			required, windows = systemFaults(required), slices.DeleteFunc(slices.Clone(windows), isClientFault)
		}
		why := run.withMissedSteps(ineffectiveFaults(required, windows, plan, run.drawsSteps()))
		if run.missedFaults() {
			why = append(why, noFaults)
		} else if missed := run.missedCues(); missed != "" {
			why = append(why, missed)
		}
		for _, f := range run.Schedule {
			if f.Anytime && lab.warmUp()+f.At > h.End {
				why = append(why, faultName(f.Kind, f.Form)+" was planned for a time after the end of the run")
			}
		}
		for _, w := range why {
			say(history.Undetermined, "%s", w)
		}
		run.Chance = len(why) > 0 && len(why) == len(reasons) && !plan
		if why := run.incomplete(); why != "" {
			run.Chance = false
			say(history.Undetermined, "%s", why)
		}
		if lab.Untested != nil {
			if why := lab.Untested(run); why != "" {
				run.Chance = false
				say(history.Undetermined, "%s", why)
			}
		}
	}
	if run.EndedEarly != "" && !run.Stopped && !run.unfinished && run.Verdict != history.Fail {
		run.Chance = false
		say(history.Undetermined, "%s", run.EndedEarly)
	}
	succeeded := func(op history.Op) bool { return op.Outcome == history.OK }
	hasClients := lab.Workload != nil || len(run.History.Ops) > 0
	shrunkFailure := run.Options.load.partial() && run.Verdict == history.Fail // it may need no request at all
	if hasClients && !shrunkFailure && !slices.ContainsFunc(run.History.Ops, succeeded) {
		run.Chance = false
		say(history.Undetermined, "no operation succeeded (%d sent)%s", len(run.History.Ops), errorcount.Clause(run.unsuccessful()))
	}
	if len(waived) > 0 && run.Verdict != history.Fail {
		run.Chance = false
		say(history.Undetermined, "%s not judged: %s", strings.Join(waived, ", "), onlySafety)
	}
	if run.Verdict == history.NotJudged {
		run.Chance = false
		say(history.Undetermined, "the faults of this run exercise none of the selected guarantees")
	}
	run.Reason = strings.Join(reasons, "; ")
	run.RuleOutPass(run.noPass)
	run.voidIfDisputed()
}

const onlySafety = "only safety is judged after a request in JSON or an action outside the fault phase"

// waivesLiveness reports whether f breaks the assumptions of all checks but those of safety.
func waivesLiveness(f nemesis.Fault) bool { return f.Anytime || isJSON(f.Request) }

// RuleOutPass changes the verdict pass to unknown with the given reason, unless the reason is empty. The rule is saved
// with the run, and applies whenever the run is judged again.
func (run *Run) RuleOutPass(reason string) {
	run.noPass = reason
	if reason != "" && run.Verdict == history.Pass {
		run.Verdict, run.Whole, run.Reason = history.Undetermined, history.Undetermined, reason
	}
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

// check runs the checker of a guarantee on h. A checker may panic on a malformed reply or event. Such a panic counts as
// a failure of the nodes, and the second result is its text. For a run loaded from disk, whose files may have been
// edited, the panic propagates, unless the same checker also panicked in the original run.
func (run *Run) check(g Guarantee, h *history.History) (r history.Result, why string) {
	defer func() {
		if trusted := run.made || run.unfinished || run.Options.thirdParty(); !trusted && !slices.Contains(run.Unfit, g.ID) {
			return
		}
		if what := recover(); what != nil {
			why = strings.Join(strings.Fields(fmt.Sprint(what)), " ")
			r = history.Refuted(nil, "the nodes sent a reply or event that the checker cannot read: %s", why).As("unreadable")
		}
	}()
	r = run.confirmed(g, h)
	if r.Chance && g.Once && run.Options.inSet {
		r.Verdict, r.Chance = history.NotJudged, false
	}
	if r.Chance { // if most requests did not succeed, the nodes are to blame for the lack of samples
		served := run.operations()
		r.Chance = 2*served.OK >= served.Asked
	}
	// A partial load lacks samples and final reads by design.
	if r.Verdict == history.Undetermined && (r.Chance && !run.Options.requires(g) || run.Options.load.partial() && !r.Doubt) {
		r.Verdict, r.Chance = history.NotJudged, false
	}
	return r, ""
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
				faultName(f.Kind, f.Form))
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

// planned is the value of Options.Nemesis in a run whose faults come from a plan. Each such fault must take effect.
const planned = "plan"

// ineffectiveFaults describes the scheduled faults that never took effect, so that the run did not test what it was meant to. For a
// plan, that is each fault without effect. For generated faults, it is each kind and form that never had an effect. A generated
// fault that found no node in its role does not count if another fault of its kind took effect. If drills is true,
// step-triggered faults were generated at random, and it suffices that any fault took effect.
func ineffectiveFaults(s nemesis.Schedule, windows []history.Window, plan, drills bool) (why []string) {
	there := func(w history.Window) bool { return w.Took || shadowed(w, windows) }
	if plan {
		for _, w := range windows {
			if !there(w) {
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
				nobody = nobody && w.Role != "" && len(w.Nodes) == 0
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

// shadowed reports whether all targets of a fault were already down because of other faults. Such a fault counts as effective.
func shadowed(w history.Window, windows []history.Window) bool {
	for _, id := range w.Nodes {
		if !slices.ContainsFunc(windows, func(v history.Window) bool {
			return v.Start <= w.Start && w.Start < v.End && slices.Contains(v.Down, id) && (v.Took || v.Start < w.Start && shadowed(v, windows))
		}) {
			return false
		}
	}
	return len(w.Nodes) > 0
}
