package standard

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A Recovery is R1: soon after the last fault, the system serves all clients again. It is judged from the clients' history.
// Housekeeping that only nodes report belongs in [CleansUp].
type Recovery struct {
	Requests Requests

	// Kind names the kind of a request, as a plural noun. If it is nil, the kind is the type of the request.
	Kind func(h *history.History, op *history.Op) string
	// KindExempt exempts requests from the share of their kind. They still count among all requests.
	KindExempt exempt.Rules

	// These fields are those of [checker.Recovery]. Unfinished must not read the events of nodes.
	Pairs      func(op *history.Op) []string
	Expect     []string
	Each       func(op *history.Op) []string
	Unfinished func(h *history.History) []string
}

// Guarantee returns the recovery as a guarantee.
func (r Recovery) Guarantee() labs.Guarantee {
	return labs.Guarantee{
		ID: "R1", Name: "recovers",
		Statement: fmt.Sprintf("Within %s after the last fault ends, all clients are served again: "+
			"writes succeed, and 99%% of %s are answered, including %s of each kind.",
			judging.Limit(judging.Recovery), r.Requests.Name, judging.Percent(kindPerMille)),
		Under: labs.SafetyFaults, WholeRun: true, Checker: r,
		Assumptions: slices.Concat(r.Requests.Exempt, r.KindExempt).Assumptions(),
	}
}

// Check judges the requests that were made after the last heal, and the outages between faults.
func (r Recovery) Check(h *history.History) (result history.Result) {
	if len(judging.LostRegions(h)) > 0 {
		return judging.NotAfterLoss("a region")
	}
	var tally exempt.Tally
	defer tally.AddTo(&result)
	all := r.checkAll(h)
	if failing := r.checkKinds(h, &tally); failing.Verdict == history.Fail && all.Verdict != history.Fail {
		failing.Evidence, failing.Exempt = all.Evidence, all.Exempt
		return failing
	}
	return all
}

// checkAll judges the requests of all kinds together.
//
// The first answer does not prove that service has resumed, because a cache may answer while no leader is elected yet.
// So a system also passes if it serves its clients from the first acknowledged write on. The time limit is the same.
func (r Recovery) checkAll(h *history.History) history.Result {
	result := r.checkFrom(h, h.Healed)
	if result.Verdict != history.Fail {
		return result
	}
	if at, ok := r.firstWrite(h); ok {
		if later := r.checkFrom(h, at); later.Verdict == history.Pass || later.Doubt {
			return later
		}
	}
	return result
}

// firstWrite returns when the first write after the last heal was acknowledged. ok is false if no write was
// acknowledged within the recovery time.
func (r Recovery) firstWrite(h *history.History) (at time.Duration, ok bool) {
	if r.Requests.Writes == nil {
		return 0, false
	}
	at = h.Healed + judging.Recovery
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Call >= h.Healed && op.Return < at && op.Outcome == history.OK && len(r.Requests.Writes(op)) > 0 {
			at, ok = op.Return, true
		}
	}
	return at, ok
}

// checkFrom judges all requests except those that were made between the last heal and the given time.
func (r Recovery) checkFrom(h *history.History, from time.Duration) (result history.Result) {
	var tally exempt.Tally
	defer tally.AddTo(&result)
	counts := func(op *history.Op) bool {
		covered := (op.Call < h.Healed || op.Call >= from) && r.Requests.has(h, op)
		return covered && !tally.Exempts(h, op, r.Requests.Exempt)
	}
	return checker.Recovery{
		Class: r.Requests.Name, Of: counts,
		Served: r.Requests.served(), Writes: r.Requests.Writes, Deadline: r.Requests.Deadline,
		Pairs: r.Pairs, Expect: r.Expect, Each: r.Each, Unfinished: r.Unfinished,
		Within: judging.Recovery, NeedsFault: true,
	}.Check(h)
}

// CleansUp returns R2, the implementation check that no work is left at the end of the recovery phase. Each of the
// given functions returns a description of every piece of unfinished work. The check's statement is "After recovery, "
// followed by the parameter claim.
func CleansUp(claim string, unfinished ...func(h *history.History) []string) labs.Guarantee {
	return labs.Guarantee{
		ID: "R2", Name: "cleans-up", Statement: "After recovery, " + claim,
		Tier: labs.TierImplementation, Under: labs.SafetyFaults, Inside: true, WholeRun: true,
		Checker: checker.Func(func(h *history.History) history.Result {
			if !judging.HasRecovered(h, h.Healed) {
				return judging.EndedEarly()
			}
			var left []string
			for _, find := range unfinished {
				left = append(left, find(h)...)
			}
			if len(left) == 0 {
				return history.Passed("no background work was pending %s after the faults were healed",
					judging.Seconds(h.End-h.Healed))
			}
			return history.Refuted(nil, "background work was still pending %s after the faults were healed: %s",
				judging.Seconds(h.End-h.Healed), judging.List(left))
		}),
	}
}

// GroupsCommit returns R4, the implementation check that no Raft group is dead at the end of a run. Clients may not
// notice such a group, if few requests need it.
func GroupsCommit(groups []replicated.Group) labs.Guarantee {
	return labs.Guarantee{
		ID: "R4", Name: "groups-commit", Statement: "After recovery, every Raft group has a leader that commits.",
		Tier: labs.TierImplementation, Class: labs.ClassLiveness, Under: labs.SafetyFaults, Inside: true, WholeRun: true,
		Checker: judging.Commits(groups),
	}
}

// Voters returns the initial voters of each group, as [labs.Vacant] and [unseated] take them.
func Voters(groups []replicated.Group) func(group string) []nodes.ID {
	return func(name string) []nodes.ID {
		if i := slices.IndexFunc(groups, func(g replicated.Group) bool { return g.Name == name }); i >= 0 {
			return groups[i].Voters
		}
		return nil
	}
}

// MissingVoters is an argument of [CleansUp]. It names the initial voters that have no vote at the end of a run, and those
// that lost their disk and never rejoined.
func MissingVoters(groups []replicated.Group) func(h *history.History) []string {
	return func(h *history.History) []string { return unseated(h, Voters(groups)) }
}
