package identity

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	"faultlab/nodes/identity"
	"faultlab/nodes/raftlog"
	"faultlab/nodes/replicated"
)

// What the four consensus groups promise beneath all logins: keys that take turns, elections, votes and replicas that keep up.

const (
	signs   = 15 * time.Second // a key
	slack   = time.Second      // for what is under way, and for steps of a leader's time
	askedIn = 6 * time.Second  // a new key signs, once somebody has asked for it
	keeps   = 12 * time.Second // a key is published after it has signed
)

// keysTakeTurns judges by what groups say when they begin to sign with a key. A leader counts from its beginning, and whatever is
// wrong in its group may hold it up.
func keysTakeTurns(groups []replicated.Group) func(*facts) history.Result {
	return func(f *facts) history.Result {
		judged := 0
		for _, g := range groups {
			r, turns := f.turns(g)
			if judged += turns; r.Verdict == history.Fail {
				return r
			}
		}
		return judging.EnoughFaultFree(f.h, history.Passed("%d keys signed for their time", judged), judged, 3, "keys were followed by another")
	}
}

func (f *facts) turns(g replicated.Group) (r history.Result, judged int) {
	var busy []history.Window // times in which something may hold the group up, or makes it count anew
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
	var at []time.Duration // when each key began to sign
	for _, s := range f.signs {
		if s.Org == g.Name {
			at = append(at, s.at)
		}
	}
	if len(rotations) > 0 { // a later one may have the ID of the first, and is then done already
		if w := rotations[0]; w.Took && !slices.ContainsFunc(at, func(t time.Duration) bool { return w.Start <= t && t <= w.End }) {
			return history.Refuted(nil, "%s was asked at %.1f s to sign with a new key, said that it does, and did not", g.Name, w.Start.Seconds()), 0
		}
	}
	if i, kid := f.keptTooLong(g.Name, at, quiet); kid != "" {
		return history.Refuted([]int{i}, "%s still publishes %s, which signed until long ago", g.Name, kid), 0
	}
	for i, t := range append(at, f.h.End) {
		if i == 0 {
			continue
		}
		before := at[i-1]
		if t-before > signs+slack && quiet(t-signs-slack, t) {
			return history.Refuted(nil, "a key of %s signed for %.1f s, though nothing was wrong there for the last %s", g.Name, (t - before).Seconds(), signs+slack), 0
		}
		wanted := slices.ContainsFunc(rotations, func(w history.Window) bool { return w.Start < t && before-slack < w.End+askedIn })
		if i < len(at) && t-before < signs-slack/2 && !wanted && !f.clocks {
			return history.Refuted(nil, "a key of %s signed for only %.1f s, though nobody had asked for another", g.Name, (t - before).Seconds()), 0
		}
		if i < len(at) {
			judged++
		}
	}
	return r, judged
}

// keptTooLong finds a key that a group publishes though no token lives that it has signed. at is when each began to sign.
func (f *facts) keptTooLong(group string, at []time.Duration, quiet func(from, to time.Duration) bool) (op int, kid string) {
	for i := range f.h.Ops {
		out, _ := f.h.Ops[i].Out.(identity.KeysOk)
		for _, k := range out.Keys {
			number, err := strconv.Atoi(strings.TrimPrefix(k.Kid, group))
			if err == nil && number > 0 && number < len(at) && f.h.Ops[i].Call > at[number]+keeps+slack && quiet(at[number]-slack, f.h.Ops[i].Return) {
				return i, k.Kid
			}
		}
	}
	return 0, ""
}

// touches says that a fault may hold up what these members do together.
func touches(w history.Window, members []nodes.ID) bool {
	ours := func(id string) bool { return slices.Contains(members, nodes.ID(id)) }
	return w.Kind == "clock" || len(labs.Harmful([]history.Window{w})) > 0 &&
		(len(w.Nodes) == 0 || slices.ContainsFunc(slices.Concat(w.Nodes, w.Down), ours) ||
			slices.ContainsFunc(slices.Concat(w.Cuts, w.Hurts), func(l history.Link) bool { return ours(l.From) && ours(l.To) }))
}

// How far behind the first member of a group the others may do an entry.
const (
	nearBehind = 200 * time.Millisecond // a heartbeat tells them that an entry was committed, if nothing does before
	farBehind  = 500 * time.Millisecond
	restored   = 10 * time.Second // after the last heal
)

// keepUp wants members of a group to do entries at about the same time when nothing is wrong, and nobody to take the leadership.
func keepUp(h *history.History) history.Result {
	first := map[replicated.StateDigest]time.Duration{}
	changed := map[string]time.Duration{} // the members of a group
	judged := 0
	for i := range h.Events {
		e := &h.Events[i]
		if b, ok := e.Event.(raftlog.Leads); ok && e.At > h.Healed+restored {
			return history.Refuted(nil, "%s took the leadership of %s at %.3f s, though nothing had been wrong for %s", e.Node, b.Group, e.At.Seconds(), restored)
		}
		if b, ok := e.Event.(raftlog.Seats); ok {
			changed[b.Group] = e.At
		}
		b, ok := e.Event.(replicated.StateDigest)
		if !ok {
			continue
		}
		entry := replicated.StateDigest{Group: b.Group, Index: b.Index}
		if _, known := first[entry]; !known {
			first[entry] = e.At
		}
		behind := nearBehind
		if b.Group == identity.Authority {
			behind = farBehind
		}
		if first[entry] > max(h.Healed+restored, changed[b.Group]+slack) {
			if judged++; e.At > first[entry]+behind {
				return history.Refuted(nil, "%s did entry %d of %s %s after the first, though nothing had been wrong for %s", e.Node, b.Index, b.Group, e.At-first[entry], restored)
			}
		}
	}
	return history.Passed("members did %d entries in calm at about the same time", judged)
}

// operated wants done what an administrator asks of a group in which nothing else happens.
func operated(groups []replicated.Group) checker.Func {
	return func(h *history.History) history.Result {
		done := 0
		for i, w := range h.Windows {
			if w.Kind != "ops" && w.Kind != "membership" || len(w.Nodes) == 0 {
				continue
			}
			enough := 2 * time.Second
			if w.Form == "rotate" {
				enough = askedIn - slack
			}
			g := groups[slices.IndexFunc(groups, func(g replicated.Group) bool { return slices.Contains(g.Voters, nodes.ID(w.Nodes[0])) })]
			alone := !slices.ContainsFunc(slices.Concat(h.Windows[:i], h.Windows[i+1:]), func(x history.Window) bool {
				return x.Start <= w.End && x.End >= w.Start-3*time.Second && (touches(x, g.Voters) || x.Kind == "ops" || x.Kind == "membership")
			})
			if !w.Took && alone && w.End-w.Start >= enough {
				return history.Refuted(nil, "%s was asked for %.1f s for %s:%s, and did not do it, though nothing was wrong there", g.Name, (w.End - w.Start).Seconds(), w.Kind, w.Form)
			}
			if w.Took {
				done++
			}
		}
		return history.Passed("%d operations were done", done)
	}
}

// groupsWork are the promises of the groups themselves.
func groupsWork(t nodes.Topology, known *labs.Facts[*facts]) []labs.Guarantee {
	groups := identity.Groups(t)
	var names []string
	for _, g := range groups {
		names = append(names, g.Name)
	}
	voters := func(name string) []nodes.ID { return groups[slices.Index(names, name)].Voters }
	nobody := func(*history.Op, nodes.ID) bool { return false }
	return []labs.Guarantee{
		{
			ID: "I10", Name: "keys-take-turns", Since: 1, Inside: true, Timed: true, Under: labs.SafetyFaults,
			Statement: "A key signs for 15 s, and for less only if somebody has asked for a new one. It signs for longer, or is published for more than 12 s after that, only while something is wrong in its group, or a new leader counts anew.",
			Checker:   known.Judge(keysTakeTurns(groups)),
		}, {
			ID: "I11", Name: "groups-keep-together", Since: 1, Inside: true, Timed: true, Under: labs.SafetyFaults,
			Statement: "A group has one leader in a term, and hardly a term passes without one. A member loses its vote with its disk alone, until it has caught up. When nothing has been wrong for 10 s, nobody takes the leadership, and all members do what is in the log at about the same time. What an administrator asks of a group in which all is well is done.",
			Checker: checker.All{
				checker.Func(labs.OneLeader), checker.Func(labs.LedTerms), checker.Func(keepUp), operated(groups),
				checker.Func(func(h *history.History) history.Result { return labs.KeepsVotes(h, names, voters, nobody) }),
			},
		},
	}
}
