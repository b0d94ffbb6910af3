package labs

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/internal/gateway"
	"faultlab/internal/soften"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
)

// This file has the rule for gaps: guarantees that lack samples, and faults that hit nothing. A gap is listed and does
// not change the verdict, unless the system may have caused it, or the guarantee or fault is required.

// requireMain marks the main safety guarantee, which is the first that needs no particular faults and that the subject
// can be judged by. One that clients can observe comes first. A lab without such a guarantee gets one of another class.
func (o Options) requireMain(all []Guarantee) {
	eligible := func(g Guarantee) bool {
		return g.Tier == TierGuarantee && g.Exercised == nil && !g.Once && o.whyUnjudgeable(g) == ""
	}
	main := slices.IndexFunc(all, func(g Guarantee) bool { return eligible(g) && g.Safety() && !g.Inside })
	if main < 0 {
		main = slices.IndexFunc(all, func(g Guarantee) bool { return eligible(g) && g.Safety() })
	}
	if main < 0 {
		main = slices.IndexFunc(all, eligible)
	}
	if main >= 0 {
		all[main].Required, all[main].main = true, true
	}
}

// requires reports whether a run can only pass if it had enough samples for g.
func (o Options) requires(g Guarantee) bool {
	return g.Tier != TierAdvisory && (g.Required || g.Once || g.Asserted || o.names(g))
}

// applyChanceRule returns the final result of a guarantee that lacks samples.
func (run *Run) applyChanceRule(g Guarantee, r history.Result) history.Result {
	if g.Once && run.Options.inSet { // see Count.Unmet
		r.Verdict, r.Chance = history.NotJudged, false
		return r
	}
	if !run.mostlyServed() {
		r.Chance = false
		r.Reason += systemMayBeCause + "most requests did not succeed"
		return r
	}
	if run.Options.requires(g) {
		return r
	}
	if g.Tier == TierGuarantee {
		if why := run.unservedRequests(r); why != "" {
			r.Reason += systemMayBeCause + why
			return r
		}
	}
	r.Verdict = history.NotJudged
	return r
}

// checkPrevented returns the final result of a guarantee that is not judged. Faults explain missing samples only if the
// system served each type of request after them.
func (run *Run) checkPrevented(g Guarantee, r history.Result) history.Result {
	prevented := g.Tier == TierGuarantee && strings.Contains(r.Reason, soften.UnderFaults)
	if prevented && run.unserved.afterFaults != "" && !run.Options.Graded {
		r.Verdict, r.Chance = history.Undetermined, true
		r.Reason += systemMayBeCause + run.unserved.afterFaults
	}
	return r
}

const systemMayBeCause = "; the system may be the cause, because "

// mostlyServed reports whether at least half of the operations succeeded. It ignores those of the [cutOffLoad].
func (run *Run) mostlyServed() bool {
	var o Operations
	for i := range run.History.Ops {
		if op := &run.History.Ops[i]; op.ClientFault != nemesis.CutOff {
			o.record(op.Outcome)
		}
	}
	return o.mostlyOK()
}

func (o Operations) mostlyOK() bool { return 2*o.OK >= o.Asked }

// unservedRequests describes the unsuccessful requests that may explain why r lacks samples, or returns "".
func (run *Run) unservedRequests(r history.Result) string {
	if len(r.Ops) > 0 {
		return "requests that the check needs did not succeed"
	}
	return run.unserved.anyTime
}

// unservedTypes describes a type of request that never succeeded. A field is "" if there is no such type.
type unservedTypes struct {
	anyTime     string // in the whole run, or after the last heal
	afterFaults string // after the last heal, and without a rejection that the lab counts as served
}

func (run *Run) findUnservedTypes(lab Lab) unservedTypes {
	const least = 5 // fewer requests may all be invalid on purpose, or meet a fault
	describe := func(types [][]*history.Op) string {
		for _, ops := range types {
			if lab.Gaps.MayFail != nil {
				ops = slices.DeleteFunc(slices.Clone(ops), func(op *history.Op) bool { return lab.Gaps.MayFail(run, op) })
			}
			// The workloads of designs send some types only as invalid requests, to test that the nodes refuse them.
			intended := !run.Options.thirdParty() && slices.ContainsFunc(ops, Answered)
			if len(ops) >= least && !intended {
				return fmt.Sprintf("none of %d %q requests from %s on succeeded",
					len(ops), judging.RequestType(ops[0]), judging.Seconds(ops[0].Call))
			}
		}
		return ""
	}
	late := judging.UnservedTypes(run.History, run.History.Healed)
	anyTime := describe(slices.Concat(judging.UnservedTypes(run.History, 0), late))
	rejected := func(ops []*history.Op) bool {
		return lab.Replies.Served != nil && slices.ContainsFunc(ops, lab.Replies.Served)
	}
	return unservedTypes{anyTime: anyTime, afterFaults: describe(slices.DeleteFunc(late, rejected))}
}

// needsVerdict reports whether a pass needs a verdict for the guarantee, even if faults prevented its samples. That holds
// if --check has its id, and otherwise for the main safety guarantee. If that makes no claim about the run's faults,
// another safety guarantee can stand in.
func (run *Run) needsVerdict(j Judged) bool {
	switch {
	case j.Tier == TierAdvisory:
		return false
	case slices.Contains(run.Options.Check, j.ID):
		return true
	case !j.main || !j.Safety() || run.Options.Graded:
		return false
	}
	standsIn := func(other Judged) bool {
		return other.Safety() && other.Tier == TierGuarantee && other.Verdict == history.Pass
	}
	return !j.Inapplicable && j.Unexercised(run.Schedule) == "" || !slices.ContainsFunc(run.Judged, standsIn)
}

// presetChoosesFaults reports whether Options.Nemesis is a preset without a list of faults.
func (o Options) presetChoosesFaults() bool { return !o.named() && len(o.Nemesis) == 1 }

// MissedFaults returns the sorted kinds and forms of the scheduled faults that never took effect.
func (run *Run) MissedFaults() []string {
	if run.History == nil {
		return nil
	}
	took := run.faultEffects()
	return slices.DeleteFunc(slices.Sorted(maps.Keys(took)), func(spec string) bool { return took[spec] })
}

// missedRequiredFaults returns those of [Run.MissedFaults] that the user named or defined. If a preset picked such a
// fault, it may still miss its trigger, its role or the traffic.
func (run *Run) missedRequiredFaults(lab Lab) []string {
	missed := run.MissedFaults()
	if len(missed) == 0 || !run.Options.presetChoosesFaults() {
		return missed
	}
	ground := lab.ground(run.Topology, run.Options)
	required := map[string]bool{}
	for _, w := range run.History.Windows {
		callsUser := policyOf(ground).OwnFaults && ground.Administrative(nemesis.Fault{Kind: w.Kind, Form: w.Form})
		named := lab.Internal.FaultsListed || w.Kind == nemesis.Custom || callsUser
		needsTraffic := w.Kind == "http" || w.Kind == "half-open" || w.Idle
		noTarget := len(w.Nodes) == 0 && (w.Role != "" || stepTriggered(run.Schedule))
		if named && !needsTraffic && !noTarget && !isClientFault(w) {
			required[faultName(w.Kind, w.Form)] = true
		}
	}
	return slices.DeleteFunc(missed, func(spec string) bool { return !required[spec] })
}

// mayMissFaults reports whether the run can pass although some of its faults had no effect.
func (run *Run) mayMissFaults(lab Lab) bool {
	took := slices.DeleteFunc(slices.Clone(run.History.Windows), func(w history.Window) bool { return !hitsSystem(w) })
	unreadable := func(w history.Window) bool { return strings.HasSuffix(w.Why, gateway.NotPlain) }
	if len(took) == 0 && (lab.Internal.FaultsListed || slices.ContainsFunc(run.History.Windows, unreadable)) {
		return false
	}
	served := run.mostlyServed() || run.Traits().policy().OwnFaults && run.mostlyServedBetween(took)
	unexplained := func(w history.Window) bool { return !w.Took && !w.Idle }
	onlyIdle := len(took) > 0 && !slices.ContainsFunc(run.History.Windows, unexplained)
	return run.Options.presetChoosesFaults() && (served || onlyIdle) && len(run.missedRequiredFaults(lab)) == 0
}

// mostlyServedBetween reports whether some operations followed a fault and met none, and at least half of those
// succeeded. Dense faults interrupt most requests of a correct service if its requests are slow.
func (run *Run) mostlyServedBetween(faults []history.Window) bool {
	var undisturbed Operations
	for i := range run.History.Ops {
		op := &run.History.Ops[i]
		follows := func(w history.Window) bool { return w.End < op.Call }
		meets := func(w history.Window) bool { return w.Start <= op.Return && op.Call <= w.End }
		if slices.ContainsFunc(faults, follows) && !slices.ContainsFunc(faults, meets) {
			undisturbed.record(op.Outcome)
		}
	}
	return undisturbed.Asked > 0 && undisturbed.mostlyOK()
}

// faultEffects reports, for each kind and form of fault in the schedule, whether such a fault took effect. It omits
// an admin operation if each attempt was [blockedByTypes], because the run does not show whether it can succeed.
func (run *Run) faultEffects() map[string]bool {
	took := map[string]bool{}
	for _, f := range run.Schedule {
		took[faultName(f.Kind, f.Form)] = false
	}
	windows, unblocked := run.History.Windows, map[string]bool{}
	for _, w := range windows {
		name := faultName(w.Kind, w.Form)
		if w.Took && !run.callsNeverWorked(w) || shadowed(w, windows) {
			took[name] = true
		}
		unblocked[name] = unblocked[name] || !blockedByTypes(w, windows)
	}
	for name, some := range unblocked {
		if !some && !took[name] {
			delete(took, name)
		}
	}
	return took
}
