package labs

import (
	"slices"

	"faultlab/checker/history"
	"faultlab/labs/internal/verdict"
)

// This file derives the obligations of a run from its options, and describes the run to the rules of package verdict.

// An Obligation is a fault or a check that a pass needs, and that a run or a set lacks. It has the fields Name and Reason.
type Obligation = verdict.Obligation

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

// settled returns the final form of a result of g.
func (run *Run) settled(g Guarantee, r history.Result) history.Result {
	o := run.Options
	circumstances := verdict.Circumstances{
		History: run.History, LostNodes: run.lostNodes(), Shrunk: o.load.partial(), Interrupted: run.Stopped, Unserved: run.unserved,
	}
	if o.Graded {
		circumstances.Unserved.AfterFaults = ""
	}
	return circumstances.Settle(r, verdict.Check{
		Claim: g.Tier == TierGuarantee, Required: o.requires(g), LeftOver: g.Once && o.inSet, // see Count.Unmet
		NeedsAll: !g.AfterLoss && !(g.Required && g.Safety()),
	})
}

// unservedTypes returns the types of request that the system should have served in a run, and never did.
func (lab Lab) unservedTypes(run *Run) verdict.Unserved {
	return verdict.FindUnserved(run.History, func(ops []*history.Op) []*history.Op {
		if lab.Gaps.MayFail != nil {
			ops = slices.DeleteFunc(slices.Clone(ops), func(op *history.Op) bool { return lab.Gaps.MayFail(run, op) })
		}
		// The workloads of designs send some types only as invalid requests, to test that the nodes refuse them.
		if !run.Options.thirdParty() && slices.ContainsFunc(ops, Answered) {
			return nil
		}
		return ops
	}, lab.Replies.Served)
}

func (o Operations) mostlyOK() bool { return 2*o.OK >= o.Asked }

// needsVerdict reports whether a pass needs a verdict for the guarantee, even if faults prevented its samples. That holds
// if --check has its id, if Guarantee.Needed says so, and otherwise for the main safety guarantee. If that makes no claim about the run's faults,
// another safety guarantee can stand in.
func (run *Run) needsVerdict(j Judged) bool {
	switch {
	case j.Tier == TierAdvisory:
		return false
	case slices.Contains(run.Options.Check, j.ID), j.Needed != nil && j.Needed(run):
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
	return faultsOf(run).Missed()
}

// faultsOf returns the faults of a run and their effects, without their origin.
func faultsOf(run *Run) verdict.Faults {
	neverWorked := func(w history.Window) bool { return callsNeverWorked(run.History, w) }
	return verdict.Faults{Schedule: run.Schedule, History: run.History, NeverWorked: neverWorked}
}

// requestedFaults is like [faultsOf], but also says who has chosen the faults.
func (lab Lab) requestedFaults(run *Run) verdict.Faults {
	f, o, rules := faultsOf(run), run.Options, run.Traits().policy()
	f.Nemesis, f.Ground, f.Omitted = o.Nemesis, lab.ground(run.Topology, o), run.omissions
	f.Preset, f.Listed, f.OwnFaults = o.presetChoosesFaults(), lab.Internal.FaultsListed, rules.OwnFaults
	f.DrawsSteps = !o.named() || len(o.Vary) > 0 || len(o.Nemesis) == 0 || o.Nemesis[0] == planned
	if rules.Events {
		f.DrawsSteps = !o.named() && exploring(run.Schedule)
	}
	return f
}
