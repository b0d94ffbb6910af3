package labs

import (
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// Steady returns four implementation checks of a design's consensus groups: elections, votes, admin operations and
// replication lag. ids holds their ids in that order. Their bounds are those for the default knobs.
func Steady(groups []replicated.Group, ids [4]string) []Guarantee {
	voters := map[string][]nodes.ID{}
	var names []string
	for _, g := range groups {
		voters[g.Name] = g.Voters
		names = append(names, g.Name)
	}
	admin, keepUp := judging.AdminDeadline(3*time.Second), judging.KeepUp{Voters: voters, Within: 300 * time.Millisecond}
	return []Guarantee{
		{
			ID: ids[0], Name: "elections-succeed", Tier: TierImplementation,
			Statement: "Each Raft term has at most one leader. A run has at most 3 failed elections, plus 1 per 20 successful ones. " +
				"Elections during message delay or loss are not counted.",
			Under: SafetyFaults, Inside: true,
			Checker: checker.Func(elections),
		}, {
			ID: ids[1], Name: "votes-are-kept", Tier: TierImplementation,
			Statement: "A node that lost its disk does not vote until it has caught up. A node that only crashed or lost power keeps its vote.",
			Under:     SafetyFaults, Inside: true,
			Checker: checker.Func(func(h *history.History) history.Result {
				return KeepsVotes(h, names, func(name string) []nodes.ID { return voters[name] }, func(*history.Op, nodes.ID) bool { return false })
			}),
		}, {
			ID: ids[2], Name: "operations-are-done", Tier: TierImplementation,
			Statement: admin.Statement(),
			Under:     SafetyFaults, Checker: admin,
			Exercised: Lacks("this run has no admin operation", func(f nemesis.Fault) bool { return f.Kind == "ops" || f.Kind == "membership" }),
		}, {
			ID: ids[3], Name: "members-keep-up", Tier: TierImplementation,
			Statement: keepUp.Statement(),
			Under:     SafetyFaults, Inside: true, Timed: true,
			Checker: keepUp,
		},
	}
}

// elections checks that each term has one leader. It also counts failed elections, unless the machine stalled.
func elections(h *history.History) history.Result {
	one := OneLeader(h)
	if one.Verdict == history.Pass && len(h.Stalls) == 0 {
		return LedTerms(h)
	}
	return one
}
