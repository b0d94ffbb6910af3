package identity

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/standard"
	"faultlab/nodes"
	"faultlab/nodes/designs/identity"
	"faultlab/nodes/raftlog"
	"faultlab/nodes/replicated"
)

const (
	slack   = time.Second // for messages in flight and the granularity of a leader's ticks
	signs   = identity.KeySignTime
	askedIn = 2 * identity.KeyLeadTime // from a rotation request until the new key signs, with one change of leader
)

// keysTakeTurns returns the checker of I10. Each group must replace its signing key on schedule or on request, and must
// stop publishing the old key in time. A rotation may be late during a fault that affects the group. It may also be late
// after an election, because a new leader restarts the rotation timers.
func keysTakeTurns(groups []replicated.Group) func(*facts) history.Result {
	return func(f *facts) history.Result {
		judged := 0
		for _, g := range groups {
			r, turns := f.turns(g)
			if judged += turns; r.Verdict == history.Fail {
				return r
			}
		}
		return judging.EnoughFaultFree(f.h, history.Passed("%s happened on schedule",
			plural.Count(judged, "key rotation")), judged, 3, "keys were rotated")
	}
}

func (f *facts) turns(g replicated.Group) (r history.Result, judged int) {
	var busy []history.Window // faults that may delay the group, and elections, which restart the count
	for _, w := range f.h.Windows {
		if touches(w, g.Voters) {
			busy = append(busy, history.Window{Start: w.Start, End: w.End})
		}
	}
	for i := range f.h.Events {
		if b, ok := f.h.Events[i].Event.(raftlog.Leads); ok && b.Group == g.Name {
			busy = append(busy, history.Window{Start: f.h.Events[i].At, End: f.h.Events[i].At})
		}
	}
	quiet := func(from, to time.Duration) bool {
		return !slices.ContainsFunc(busy, func(w history.Window) bool { return w.Start <= to && w.End >= from })
	}
	rotations := slices.DeleteFunc(slices.Clone(f.h.Windows), func(w history.Window) bool {
		return w.Kind != "ops" || w.Form != "rotate" || len(w.Nodes) == 0 || !slices.Contains(g.Voters, nodes.ID(w.Nodes[0]))
	})
	var at, earliest []time.Duration // when each key started to sign
	for _, s := range f.signs {
		if s.Org == g.Name {
			at, earliest = append(at, s.at), append(earliest, s.earliest)
		}
	}
	if len(rotations) > 0 { // only the first is judged: a later request may repeat its ID, and then has no effect
		if w := rotations[0]; w.Took && !slices.ContainsFunc(at, func(t time.Duration) bool { return w.Start <= t && t <= w.End }) {
			return history.Refuted(nil,
				"group %s acknowledged the key rotation that was requested at %s, but kept its key",
				g.Name, judging.Seconds(w.Start)), 0
		}
	}
	if i, kid := f.keptTooLong(g.Name, at, quiet); kid != "" {
		return history.Refuted([]int{i}, "%s returned key %s, which had been replaced more than %s earlier",
			describe(&f.h.Ops[i]), kid, judging.Limit(identity.KeyRetention)), 0
	}
	for i, t := range append(at, f.h.End) {
		if i == 0 {
			continue
		}
		before := at[i-1]
		if t-before > signs+slack && quiet(t-signs-slack, t) {
			return history.Refuted(nil, "group %s signed with one key from %s to %s, although no fault affected it in the last %s",
				g.Name, judging.Seconds(before), judging.Seconds(t), judging.Limit(signs+slack)), 0
		}
		wanted := slices.ContainsFunc(rotations, func(w history.Window) bool { return w.Start < t && before-slack < w.End+askedIn })
		if i < len(at) && t-earliest[i-1] < signs-slack/2 && !wanted && !f.clocks {
			return history.Refuted(nil, "group %s replaced a key at %s after only %s, although no rotation was requested",
				g.Name, judging.Seconds(t), judging.Seconds(t-before)), 0
		}
		if i < len(at) {
			judged++
		}
	}
	return r, judged
}

// keptTooLong looks for a Keys reply that still lists a replaced key of the group after the key's retention period. It
// returns the index of the operation and the id of the key. kid is "" if there is no such reply. The second argument
// holds the time at which each key started to sign. The function quiet reports whether a period had no fault and no
// election. A reply counts only if quiet returns true for the period between the key's replacement and the reply.
func (f *facts) keptTooLong(group string, at []time.Duration, quiet func(from, to time.Duration) bool) (op int, kid string) {
	for i := range f.h.Ops {
		out, _ := f.h.Ops[i].Out.(identity.KeysOk)
		for _, k := range out.Keys {
			number, err := strconv.Atoi(strings.TrimPrefix(k.Kid, group))
			if err == nil && number > 0 && number < len(at) && f.h.Ops[i].Call > at[number]+identity.KeyRetention+slack && quiet(at[number]-slack, f.h.Ops[i].Return) {
				return i, k.Kid
			}
		}
	}
	return 0, ""
}

// touches reports whether a fault may delay the Raft group that has the given members.
func touches(w history.Window, members []nodes.ID) bool {
	ours := func(id string) bool { return slices.Contains(members, nodes.ID(id)) }
	return judging.SkewsClocks.Has(w.Kind) || (judging.Harmful|judging.Reorders).Has(w.Kind) &&
		(len(w.Nodes) == 0 || slices.ContainsFunc(slices.Concat(w.Nodes, w.Down), ours) ||
			slices.ContainsFunc(slices.Concat(w.Cuts, w.Hurts), func(l history.Link) bool { return ours(l.From) && ours(l.To) }))
}

// leadersStay fails if a group elects a leader more than judging.Recovery after the last fault has ended.
func leadersStay(h *history.History) history.Result {
	for _, e := range h.Events {
		if b, is := e.Event.(raftlog.Leads); is && e.At > h.Healed+judging.Recovery {
			return history.Refuted(nil, "node %s became the leader of group %s at %s, although the last fault had ended at %s",
				e.Node, b.Group, judging.Seconds(e.At), judging.Seconds(h.Healed))
		}
	}
	return history.Passed("no leader changed after recovery")
}

// groupsWork returns the implementation checks of the Raft groups. I10 checks key rotation, and I11 combines all checks
// of Raft itself.
func groupsWork(t nodes.Topology, known *labs.Facts[*facts]) []labs.Guarantee {
	groups := identity.Groups(t)
	check := func(id, name, statement string, c checker.Checker) labs.Guarantee {
		return labs.Guarantee{
			ID: id, Name: name, Statement: statement, Tier: labs.TierImplementation,
			Since: 1, Inside: true, Timed: true, Under: labs.SafetyFaults, Checker: c,
		}
	}
	var statement string
	var raft checker.All
	var assumptions []history.Assumption
	for _, g := range standard.Raft(t, groups, standard.RaftIDs{Elections: "I11", Votes: "I11", Operations: "I11", KeepUp: "I11"}) {
		statement, raft = statement+g.Statement+" ", append(raft, judging.Supplementary(g.Checker))
		assumptions = append(assumptions, g.Assumptions...)
	}
	together := check("I11", "groups-keep-together", statement+"No leader changes after recovery.", append(raft, checker.Func(leadersStay)))
	together.Assumptions = assumptions
	return []labs.Guarantee{
		check("I10", "keys-take-turns", fmt.Sprintf("A signing key is used for %s, "+
			"unless an administrator requests a rotation. The key stays published for %s after that. "+
			"Only a fault or an election in the issuer's Raft group extends these times.",
			judging.Limit(signs), judging.Limit(identity.KeyRetention)),
			known.Judge(keysTakeTurns(groups))),
		together,
	}
}

// votersReturn returns R3, the check that every Raft group has all its voters after recovery. Other labs call it R2, an
// id that this lab uses for latency.
func votersReturn(t nodes.Topology) labs.Guarantee {
	g := standard.CleansUp("every Raft group has all its voters.", standard.MissingVoters(identity.Groups(t)))
	g.ID = "R3"
	return g
}
