// Package verdict has the rules that decide why a check or a run is undecided, and what a run must exercise in order to
// pass. Package cause maps each cause to its verdict.
package verdict

import (
	"fmt"
	"slices"

	"faultlab/checker/history"
	"faultlab/internal/cause"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
)

// An Obligation is something that the command or the compose file asks a run to exercise, and that the run has not.
type Obligation struct {
	Name   string `json:"name"` // "fault power-loss", or a check such as "R3 majority-serves"
	Reason string `json:"reason"`
}

// A Check has the properties of a guarantee on which the cause of its result depends.
type Check struct {
	Claim    bool // it is a claim of the design, and no implementation check
	Required bool // a pass needs enough samples for it
	LeftOver bool // another run of the set may judge it instead
	NeedsAll bool // it cannot be judged once nodes are lost permanently
}

// Circumstances are the facts about a run on which the causes of its results depend.
type Circumstances struct {
	History     *history.History
	LostNodes   bool
	Shrunk      bool // the load is partial, so it lacks samples and final reads by design
	Interrupted bool
	Unserved    Unserved
}

// NeedsAllNodes is the reason of a check that a permanent loss keeps from being judged.
const NeedsAllNodes = "this check needs all nodes to recover, and the run lost some permanently"

// Settle returns the final form of a checker's result. It changes no pass, no failure and no doubted failure.
func (c Circumstances) Settle(r history.Result, check Check) history.Result {
	if r.Cause() == cause.None {
		return r
	}
	r = r.Because(r.Cause())
	disputed := r.Porcupine != nil && r.Porcupine.Disagreement != ""
	open := func() bool { return r.Verdict == history.Undetermined && !r.Doubt && !disputed }
	instead := func(why cause.Cause, reason string) history.Result {
		r.Reason, r.Ops = reason, nil
		return r.Because(why)
	}
	switch {
	case open() && c.LostNodes && check.NeedsAll:
		return instead(cause.NoClaim, NeedsAllNodes)
	case r.Cause() == cause.FewSamples:
		r = c.withFewSamples(r, check)
	case r.Cause() == cause.Prevented && check.Claim && !c.LostNodes && c.Unserved.AfterFaults != "":
		r = blameSystem(r, cause.Unserved, c.Unserved.AfterFaults) // faults do not explain what happened after them
	}
	switch {
	case open() && c.Shrunk:
		return r.Because(cause.Unexercised)
	case open() && c.Interrupted: // the run is unknown as a whole, and the checker's reason would blame the system
		return instead(cause.Unexercised, "the run was interrupted")
	}
	return r
}

// withFewSamples returns the result of a check that lacks samples.
func (c Circumstances) withFewSamples(r history.Result, check Check) history.Result {
	switch {
	case check.LeftOver:
		return r.Because(cause.Unexercised)
	case !mostlyServed(c.History):
		return blameSystem(r, cause.MostlyUnserved, "most requests did not succeed")
	case check.Required:
		return r
	case check.Claim && len(r.Ops) > 0:
		return blameSystem(r, cause.Unserved, "requests that the check needs did not succeed")
	case check.Claim && c.Unserved.AnyTime != "":
		return blameSystem(r, cause.Unserved, c.Unserved.AnyTime)
	}
	return r.Because(cause.Optional)
}

func blameSystem(r history.Result, c cause.Cause, why string) history.Result {
	r.Reason += "; the system may be the cause, because " + why
	return r.Because(c)
}

// mostlyServed reports whether at least half of the operations succeeded. It ignores the extra load on nodes that are cut off.
func mostlyServed(h *history.History) bool {
	sent, ok := count(h, func(op *history.Op) bool { return op.ClientFault != nemesis.CutOff })
	return 2*ok >= sent
}

// count returns the number of selected operations, and the number of those that succeeded.
func count(h *history.History, selects func(*history.Op) bool) (sent, ok int) {
	for i := range h.Ops {
		if op := &h.Ops[i]; selects(op) {
			sent++
			if op.Outcome == history.OK {
				ok++
			}
		}
	}
	return sent, ok
}

// Unserved describes a type of request that never succeeded. A field is "" if there is no such type.
type Unserved struct {
	AnyTime     string // in the whole run, or after the last heal
	AfterFaults string // after the last heal, and without a rejection that the lab counts as served
}

// FindUnserved looks for types of request that never succeeded. expected returns the requests of one type that should have
// succeeded. rejected reports whether a rejection counts as served, and may be nil.
func FindUnserved(h *history.History, expected func([]*history.Op) []*history.Op, rejected func(*history.Op) bool) Unserved {
	const least = 5 // fewer requests may all be invalid on purpose, or meet a fault
	describe := func(types [][]*history.Op) string {
		for _, ops := range types {
			if ops = expected(ops); len(ops) >= least {
				return fmt.Sprintf("none of %d %q requests from %s on succeeded",
					len(ops), judging.RequestType(ops[0]), judging.Seconds(ops[0].Call))
			}
		}
		return ""
	}
	late := judging.UnservedTypes(h, h.Healed)
	anyTime := describe(slices.Concat(judging.UnservedTypes(h, 0), late))
	late = slices.DeleteFunc(late, func(ops []*history.Op) bool { return rejected != nil && slices.ContainsFunc(ops, rejected) })
	return Unserved{AnyTime: anyTime, AfterFaults: describe(late)}
}
