package labs

import (
	"slices"
	"strings"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/raftlog"
	"faultlab/nodes/replicated"
)

// Steady are promises of the groups beneath a design, of which clients see little: how they choose their leaders and members, do what
// administrators ask, and keep all members up to date. ids are theirs, in this order.
func Steady(groups []replicated.Group, ids [4]string) []Guarantee {
	voters := map[string][]nodes.ID{}
	var names []string
	for _, g := range groups {
		voters[g.Name] = g.Voters
		names = append(names, g.Name)
	}
	return []Guarantee{
		{
			ID: ids[0], Name: "elections-succeed",
			Statement: "A group has one leader in a term, and while no messages are late or lost, hardly a term passes without one: no more than three in a run, and one for each twenty that have one.",
			Under:     SafetyFaults, Inside: true,
			Checker: checker.Func(elections),
		}, {
			ID: ids[1], Name: "votes-are-kept",
			Statement: "A member that has lost its disk has no vote in its groups until it has caught up; one that only died, or lost power, keeps it.",
			Under:     SafetyFaults, Inside: true,
			Checker: checker.Func(func(h *history.History) history.Result {
				return KeepsVotes(h, names, func(name string) []nodes.ID { return voters[name] }, func(*history.Op, nodes.ID) bool { return false })
			}),
		}, {
			ID: ids[2], Name: "operations-are-done",
			Statement: "What an administrator asks for is done within 3 s, if nothing else is wrong.",
			Under:     SafetyFaults, Checker: checker.Func(operated),
			Exercised: Lacks("administrators ask for nothing in this run", func(f nemesis.Fault) bool { return f.Kind == "ops" || f.Kind == "membership" }),
		}, {
			ID: ids[3], Name: "members-keep-up",
			Statement: "When nothing has been wrong for 10 s, all members of a group have done an entry 0.3 s after the first of them.",
			Under:     SafetyFaults, Inside: true, Timed: true,
			Checker: checker.Func(func(h *history.History) history.Result { return abreast(h, voters) }),
		},
	}
}

// elections judges who leads; how often nobody does, it judges where a busy machine was not as slow as a fault.
func elections(h *history.History) history.Result {
	one := OneLeader(h)
	if one.Verdict == history.Pass && len(h.Stalls) == 0 {
		return LedTerms(h)
	}
	return one
}

// operated wants what administrators asked for to be done.
func operated(h *history.History) history.Result {
	done := 0
	for i, w := range h.Windows {
		if w.Kind != "ops" && w.Kind != "membership" || !w.Took && !strings.HasPrefix(w.Why, nemesis.Requested) {
			continue
		}
		others := Harmful(slices.Concat(h.Windows[:i], h.Windows[i+1:]))
		if w.Took {
			done++
		} else if w.End > w.Start+3*time.Second && len(h.Stalls) == 0 && !slices.ContainsFunc(others, func(o history.Window) bool { return o.Start < w.End && o.End+5*time.Second > w.Start }) {
			return history.Refuted(nil, "%s:%s was asked for from %.3f s to %.3f s, and not done, though nothing else was wrong", w.Kind, w.Form, w.Start.Seconds(), w.End.Seconds())
		}
	}
	if done == 0 {
		return history.Skipped("administrators asked for nothing")
	}
	return history.Passed("%d things that administrators asked for were done", done)
}

// abreast wants all members of a group to do an entry at about the same time, by when they say what their states add up to.
func abreast(h *history.History, voters map[string][]nodes.ID) history.Result {
	const within = 300 * time.Millisecond
	type entry struct {
		group string
		index uint64
	}
	first, soon := map[entry]time.Duration{}, map[entry][]nodes.ID{}
	steady := map[string]time.Duration{} // since when a group has the leader and the members that it has
	var order []entry
	for i := range h.Events {
		at := h.Events[i].At
		switch b := h.Events[i].Event.(type) {
		case raftlog.Leads:
			steady[b.Group] = at + time.Second
		case raftlog.Seats:
			steady[b.Group] = at + time.Second
		case interface{ Told() replicated.StateDigest }:
			e := entry{b.Told().Group, b.Told().Index}
			if _, known := first[e]; !known {
				first[e] = at
				order = append(order, e)
			}
			if at <= first[e]+within {
				soon[e] = append(soon[e], nodes.ID(h.Events[i].Node))
			}
		}
	}
	judged, from := 0, h.Healed+10*time.Second
	if len(h.Windows) == 0 {
		from = 10 * time.Second
	}
	for _, e := range order {
		if first[e] < max(from, steady[e.group]) || first[e]+within > h.End {
			continue
		}
		judged++
		for _, id := range voters[e.group] {
			if !slices.Contains(soon[e], id) {
				return history.Refuted(nil, "%s did entry %d of group %s at %.3f s, and %s had not %s later", soon[e][0], e.index, e.group, first[e].Seconds(), id, within)
			}
		}
	}
	if judged == 0 {
		return judging.Missing(h, "no entry was compared in calm")
	}
	return history.Passed("all members of a group did each of %d entries at about the same time", judged)
}
