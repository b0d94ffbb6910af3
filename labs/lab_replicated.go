package labs

import (
	"strconv"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// This file has code for labs that use nodes/replicated: their fault targets, the admin operations of any group, and the
// guarantees that they share.

// Grouped returns the fault targets of a design with these groups. Faults can be aimed at the leader of each group.
func Grouped(t nodes.Topology, groups []replicated.Group) nemesis.Ground {
	g := nemesis.Ground{Topology: t}
	for _, group := range groups {
		g.Groups = append(g.Groups, group.Voters)
		g.Roles = append(g.Roles, LeaderOf(group.Name))
	}
	return g
}

// Administered returns the admin operations of every design that is built on nodes/replicated: transferring leadership,
// taking a snapshot, and adding, removing and replacing members. Membership changes are undone, so each Raft group ends
// with its original members.
func Administered(groups func(nodes.Topology) []replicated.Group) []Operation {
	aims := func(each func(g replicated.Group) [][]nodes.ID) func(nodes.Topology) []nemesis.Aim {
		return func(t nodes.Topology) (list []nemesis.Aim) {
			for _, g := range groups(t) {
				for _, chosen := range each(g) {
					list = append(list, nemesis.Aim{Group: g.Name, Nodes: chosen})
				}
			}
			return list
		}
	}
	voters := aims(func(g replicated.Group) [][]nodes.ID { return single(g.Voters) })
	spares := aims(func(g replicated.Group) [][]nodes.ID { return single(g.Spares) })
	exchanges := aims(func(g replicated.Group) (list [][]nodes.ID) {
		for _, v := range g.Voters {
			for _, s := range g.Spares {
				list = append(list, []nodes.ID{v, s})
			}
		}
		return list
	})
	anyone := func(t nodes.Topology, a nemesis.Aim) []nodes.ID {
		for _, g := range groups(t) {
			if g.Name == a.Group {
				return g.Voters
			}
		}
		return t.IDs()
	}
	itself := func(_ nodes.Topology, a nemesis.Aim) []nodes.ID { return a.Nodes }
	members := func(in, out func(a nemesis.Aim) []nodes.ID) func(nemesis.Aim) any {
		return func(a nemesis.Aim) any { return replicated.Reseat{Group: a.Group, In: in(a), Out: out(a), After: 1} }
	}
	all := func(a nemesis.Aim) []nodes.ID { return a.Nodes }
	none := func(nemesis.Aim) []nodes.ID { return nil }
	first := func(a nemesis.Aim) []nodes.ID { return a.Nodes[:1] }
	second := func(a nemesis.Aim) []nodes.ID { return a.Nodes[1:] }
	return []Operation{
		{
			Kind: "ops", Name: "transfer", About: "transfer the leadership of a Raft group to another voter",
			Aims: voters, Ask: anyone,
			Do: func(a nemesis.Aim) any { return replicated.HandOver{Group: a.Group, Node: a.Nodes[0]} },
		}, {
			Kind: "ops", Name: "snapshot", About: "make a replica take a snapshot and truncate its log",
			Aims: voters, Ask: itself,
			Do: func(a nemesis.Aim) any { return replicated.Snapshot{Group: a.Group} },
		}, {
			Kind: "membership", Name: "add", About: "add a spare node to a Raft group", Aims: spares, Ask: anyone,
			Do: members(all, none), Undo: members(none, all),
		}, {
			Kind: "membership", Name: "remove", About: "remove a voter from a Raft group, and add it back later",
			Aims: voters, Ask: anyone,
			Do: members(none, all), Undo: members(all, none),
		}, {
			Kind: "membership", Name: "replace", About: "replace a voter of a Raft group with a spare node",
			Aims: exchanges, Ask: anyone,
			Do: members(second, first), Undo: members(first, second),
		},
	}
}

func single(ids []nodes.ID) (list [][]nodes.ID) {
	for _, id := range ids {
		list = append(list, []nodes.ID{id})
	}
	return list
}

// SameStates returns the check that all replicas of a group have the same state after the same log entry, with the given id and
// name.
func SameStates(id, name string) Guarantee {
	return Guarantee{
		ID: id, Name: name, Tier: TierImplementation,
		Statement: "All replicas of a group have the same state after the same log entry.",
		Under:     SafetyFaults, Inside: true,
		Checker: checker.Digests{View: func(e *history.Event) (checker.Digest, bool) {
			d, ok := e.Event.(replicated.StateDigest)
			return checker.Digest{Group: d.Group, Index: d.Index, Sum: strconv.FormatUint(d.Sum, 16)}, ok
		}},
	}
}

// OneNodeDown returns A1, the guarantee that clients are served while one node is down. The parameter "what" is the
// statement's noun for the requests, such as "orders". The predicate "of" selects those operations; nil selects all.
func OneNodeDown(t nodes.Topology, what string, of func(op *history.Op) bool) Guarantee {
	return Guarantee{
		ID: "A1", Name: "available-one-node-down", Liveness: true,
		Statement: "Starting " + judging.Limit(judging.Failover(t)) + " after one node crashes, pauses or is cut off, " +
			"99% of " + what + " are answered, and no outage exceeds 2 s.",
		Under: SafetyFaults, Exercised: DownsOne,
		Checker: checker.Availability{
			Class:  what,
			When:   func(f checker.Faults) bool { return OneDown(len(t.Members), Harmful(f.All())) },
			During: judging.NodeDown,
			Of:     func(op *history.Op, _ checker.Faults) bool { return of == nil || of(op) },
			Served: Answered, Settle: judging.Failover(t), Grace: judging.Failover(t),
		},
	}
}

// Recovers returns R1, the guarantee that service, and the leaders and members of the given Raft groups, are restored soon
// after the last fault. The parameters "what" and "of" are as for [OneNodeDown]. The checker is a [checker.Recovery] that
// counts rejections as answers; set its Writes field to require acknowledged writes too.
func Recovers(what string, groups []replicated.Group, of func(op *history.Op) bool) Guarantee {
	voters := func(name string) []nodes.ID {
		for _, g := range groups {
			if g.Name == name {
				return g.Voters
			}
		}
		return nil
	}
	return Guarantee{
		ID: "R1", Name: "recovers", Liveness: true,
		Statement: "Within 10 s after the last fault ends, 99% of " + what + " are answered in every region, " +
			"and every Raft group has its original members and a leader that commits.",
		Under: SafetyFaults,
		Checker: checker.Recovery{
			Class: what, Of: of, Served: Answered, NeedsFault: true,
			Unfinished: func(h *history.History) []string {
				return append(judging.Commits(groups).Dead(h), Vacant(h, voters)...)
			},
		},
	}
}

// Answered reports whether an operation got a definite answer: it succeeded, or was rejected with replicated.Refused.
func Answered(op *history.Op) bool {
	_, refused := op.Out.(replicated.Refused)
	return refused || op.Outcome == history.OK
}

// Told is a [Lab.Outcome] for designs on nodes/replicated. It maps Refused to Failed, NotNow and NotYet to Unknown, and every
// other reply to OK.
func Told(_, out any) history.Outcome {
	switch out.(type) {
	case replicated.Refused:
		return history.Failed
	case replicated.NotNow, replicated.NotYet:
		return history.Unknown
	}
	return history.OK
}

// ToldBut is like [Told], but maps NotNow to Failed for read-only requests, which the given predicate identifies. For a
// write, NotNow stays Unknown, because an earlier attempt may have been applied.
func ToldBut(looks func(in any) bool) func(in, out any) history.Outcome {
	return func(in, out any) history.Outcome {
		if _, no := out.(replicated.NotNow); no && looks(in) {
			return history.Failed
		}
		return Told(in, out)
	}
}
