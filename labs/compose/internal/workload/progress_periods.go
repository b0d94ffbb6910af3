package workload

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// This file finds the periods of a history in which the faults left a healthy majority of each quorum.

// A majorityPeriod is an interval in which the same faults were active, and left a healthy majority of each quorum.
type majorityPeriod struct {
	from, to time.Duration
	lastHeal time.Duration  // the last end of a fault, up to from
	fault    history.Window // the newest of the active faults
	healthy  []string
	leaders  []string // the targets of the active faults that were aimed at the leader
}

// tests reports whether service in the period shows that the member is dispensable: the member was faulty, or the
// leader of its quorum was.
func (m majorityPeriod) tests(member string, quorums [][]string) bool {
	return !slices.Contains(m.healthy, member) || slices.ContainsFunc(quorums, func(quorum []string) bool {
		isMember := func(id string) bool { return slices.Contains(quorum, id) }
		return isMember(member) && slices.ContainsFunc(m.leaders, isMember)
	})
}

// periods returns the intervals with a healthy majority.
func (p Progress) periods(h *history.History) (all []majorityPeriod) {
	windows, end := disturbances(h), p.knownUntil(h)
	var changes []time.Duration
	for _, w := range windows {
		changes = append(changes, w.Start, w.Surely().Start, w.Surely().End, w.End)
	}
	slices.Sort(changes)
	for i := 1; i < len(changes); i++ {
		period := majorityPeriod{from: changes[i-1], to: min(changes[i], end)}
		if period.to-period.from <= nemesis.RequestsPass {
			continue
		}
		var active []history.Window
		for _, w := range windows {
			if w.End <= period.from {
				period.lastHeal = max(period.lastHeal, w.End)
			} else if w.Start < period.to {
				active = append(active, w)
				if strings.HasPrefix(w.Role, nemesis.Leader) {
					period.leaders = append(period.leaders, w.Nodes...)
				}
			}
		}
		if len(active) == 0 || slices.ContainsFunc(active, period.unsteady) {
			continue
		}
		period.fault = slices.MaxFunc(active, func(a, b history.Window) int { return cmp.Compare(a.Start, b.Start) })
		if period.healthy = healthyMajority(h.Members, p.Quorums, active); period.healthy != nil {
			all = append(all, period)
		}
	}
	return all
}

// unsteady reports whether a fault may do anything else in the period than keep nodes down or links cut.
func (m majorityPeriod) unsteady(w history.Window) bool {
	if sure := w.Surely(); m.from < sure.Start || sure.End < m.to {
		return true
	}
	ofClients := func(l history.Link) bool { return l.From == string(nodes.Clients) || l.To == string(nodes.Clients) }
	if slices.ContainsFunc(w.Cuts, ofClients) {
		return true
	}
	return !w.Steady() || !slices.Contains([]string{"kill", "power-loss", "pause", "partition"}, w.Kind)
}

// knownUntil returns the time from which a node without an active fault may be unable to vote: the node may have exited
// or lost its data, or a user-defined fault may have changed the membership.
func (p Progress) knownUntil(h *history.History) time.Duration {
	until := h.End
	if i := slices.IndexFunc(h.Events, p.Exited); i >= 0 {
		until = h.Events[i].At
	}
	for _, w := range h.Windows {
		if w.Kind == nemesis.Custom || w.Kind == "wipe" || w.Kind == "disk" && w.Form != "slow" {
			until = min(until, w.Start)
		}
	}
	return until
}

// healthyMajority returns the services that are up and fully connected under the faults. They include a majority of each
// quorum, and every service outside the quorums. It returns nil if there are no such services, or if a link joins them
// to another running member of a quorum, because such a member can disrupt a correct leader.
func healthyMajority(members []history.Member, quorums [][]string, faults []history.Window) []string {
	down, cut := map[string]bool{}, map[history.Link]bool{}
	for _, w := range faults {
		for _, id := range w.Down {
			down[id] = true
		}
		for _, link := range w.Cuts {
			cut[link] = true
		}
	}
	reaches := func(a, b string) bool { return !down[a] && !down[b] && !cut[history.Link{From: a, To: b}] }
	var healthy []string
	for _, m := range members {
		inMinority := func(quorum []string) bool {
			peers := slices.DeleteFunc(slices.Clone(quorum), func(id string) bool { return !reaches(m.ID, id) })
			return slices.Contains(quorum, m.ID) && 2*len(peers) <= len(quorum)
		}
		if !slices.ContainsFunc(quorums, inMinority) {
			healthy = append(healthy, m.ID)
		}
	}
	isHealthy := func(id string) bool { return slices.Contains(healthy, id) }
	for _, a := range healthy {
		if slices.ContainsFunc(healthy, func(b string) bool { return !reaches(a, b) }) {
			return nil
		}
	}
	for _, quorum := range quorums {
		minority := slices.DeleteFunc(slices.Clone(quorum), isHealthy)
		linked := func(a string) bool {
			eitherWay := func(b string) bool { return reaches(a, b) || reaches(b, a) }
			return isHealthy(a) && slices.ContainsFunc(minority, eitherWay)
		}
		if 2*len(minority) >= len(quorum) || slices.ContainsFunc(quorum, linked) {
			return nil
		}
	}
	return healthy
}
