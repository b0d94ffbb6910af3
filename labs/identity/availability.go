package identity

import (
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/identity"
)

// available are the promises of who is served while what is wrong, and of recovery.
func available(t nodes.Topology, known *labs.Facts[*facts]) []labs.Guarantee {
	asks := func(a checker.Availability) checker.Availability {
		a.Served, a.Deadline, a.Settle, a.Least = labs.Answered, deadline, 3*time.Second, 2*time.Second
		a.Writes = writeKinds
		return a
	}
	oneDown, recovers := labs.OneNodeDown(t, "requests", nil), labs.Recovers("requests", identity.Groups(t), nil)
	availability, recovery := oneDown.Checker.(checker.Availability), recovers.Checker.(checker.Recovery)
	availability.Writes, recovery.Writes = writeKinds, writeKinds
	oneDown.Checker, recovers.Checker = availability, recovery
	recovers.Statement += judging.WritesAgain
	return []labs.Guarantee{
		oneDown,
		{
			ID: "A2", Name: "available-around-cut",
			Statement: "While an organisation is cut off, 99 % of all requests among the others are answered from 3 s on, also for its people who are there, and 99 % of those at home that need nobody else. Nobody abroad logs in at home, or refreshes.",
			Under:     labs.SafetyFaults, Exercised: labs.CutsRegion,
			Checker: checker.Func(func(h *history.History) history.Result {
				if r := known.In(h).nothingFrom(func(w history.Window) string { region, _ := labs.CutOff(h.Members, w); return region }); r.Verdict == history.Fail {
					return r
				}
				return asks(checker.Availability{
					Class: "requests that do not cross the cut",
					When: func(f checker.Faults) bool {
						_, cut := labs.OnlyCutOff(h.Members, f.All(), nil)
						return cut
					},
					Of: func(op *history.Op, f checker.Faults) bool {
						cut, _ := labs.OnlyCutOff(h.Members, f.All(), nil)
						return (op.Region == cut) == (askedOf(op) == cut) && (op.Region != cut || askedOf(op) != identity.Authority)
					},
				}).Check(h)
			}),
		}, {
			ID: "A3", Name: "available-without-authority",
			Statement: "While the authority is gone, 99 % of all logins, refreshes and accesses are answered from 3 s on; nothing is exchanged.",
			Under:     labs.SafetyFaults, Exercised: labs.Lacks("no fault of this run takes down the authority", func(f nemesis.Fault) bool {
				return f.Role == authority.Role && (f.Kind == "kill" || f.Kind == "power-loss")
			}),
			Checker: checker.Func(func(h *history.History) history.Result {
				gone := func(w history.Window) bool {
					return !slices.ContainsFunc(h.Members, func(m history.Member) bool { return authority.Has(nodes.ID(m.ID)) != slices.Contains(w.Down, m.ID) })
				}
				if r := known.In(h).nothingFrom(func(w history.Window) string {
					if gone(w) {
						return identity.Authority
					}
					return ""
				}); r.Verdict == history.Fail {
					return r
				}
				return asks(checker.Availability{
					Class: "requests that need no authority",
					When: func(f checker.Faults) bool {
						all := labs.Harmful(f.All())
						return len(all) > 0 && !slices.ContainsFunc(all, func(w history.Window) bool { return !gone(w) })
					},
					Of: func(op *history.Op, _ checker.Faults) bool { return askedOf(op) != identity.Authority },
				}).Check(h)
			}),
		},
		recovers,
		{
			ID: "R2", Name: "prompt-in-calm", Since: 1, Timed: true, Under: labs.SafetyFaults,
			Statement: "When nothing has been wrong for 5 s, every request is answered, within 60 ms at home and 400 ms from abroad, and nodes send each other no more messages than that takes.",
			Checker:   checker.Calm{Class: "requests", After: calm, Served: labs.Answered, PerMille: 1000, Within: promptly, PerSecond: idleMessages, Each: sends},
		},
	}
}

const (
	calm         = 5 * time.Second // after the last heal
	idleMessages = 510             // a second: heartbeats of four groups, and twelve nodes that ask all of them for keys
)

// sends is how many messages an operation takes. What changes nothing is answered by any node of who is asked; the rest goes to a
// leader, and to a quorum of its group.
func sends(op *history.Op) int {
	switch op.In.(type) {
	case identity.Access, identity.Keys:
		if askedOf(op) == op.Region {
			return 0
		}
		return 2
	}
	return 6
}

// promptly is how long an operation may take when nothing is wrong.
func promptly(op *history.Op) time.Duration {
	if askedOf(op) == op.Region {
		return 60 * time.Millisecond
	}
	return 400 * time.Millisecond
}

// askedOf is the group that decides an operation.
func askedOf(op *history.Op) string {
	switch in := op.In.(type) {
	case identity.Authorize:
		return in.Org
	case identity.Token:
		return in.Org
	case identity.Saml:
		return in.Org
	case identity.Access:
		return in.Org
	case identity.Keys:
		return in.Org
	case identity.Revoke:
		return in.Org
	case identity.Disable:
		return in.Org
	}
	return identity.Authority
}

// nothingFrom wants no answer from a group to clients that a window keeps from it: those of other regions, or all of the authority's.
func (f *facts) nothingFrom(kept func(history.Window) (group string)) history.Result {
	for _, w := range f.h.Windows {
		group := kept(w)
		w = w.Surely()
		for i := range f.h.Ops {
			op := &f.h.Ops[i]
			if group != "" && w.Took && op.Call > w.Start && op.Return < w.End && op.Outcome == history.OK && askedOf(op) == group && op.Region != group {
				return history.Refuted([]int{i}, "%s answered a client in %s, though nothing could reach it", group, op.Region)
			}
		}
	}
	return history.Passed("no answer came from where there can be none")
}

// of are the sessions of a user, in the order of their names.
func (f *facts) of(sub string) (all []string) {
	for id, s := range f.sessions {
		if s.sub == sub {
			all = append(all, id)
		}
	}
	slices.Sort(all)
	return all
}

// writeKinds names the writes that must be acknowledged, and not merely answered.
var writeKinds = judging.Writes(func(request any) bool {
	switch request.(type) {
	case identity.Authorize, identity.Token, identity.Exchange, identity.Revoke, identity.Disable:
		return true
	}
	return false
})
