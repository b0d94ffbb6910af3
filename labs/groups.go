package labs

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	"faultlab/nodes/raftlog"
)

// This file is what labs share whose designs stand on the consensus groups of nodes/raftlog: who leads one, and who votes.

// LeaderOf names the leader of a group, as a role.
func LeaderOf(group string) string { return "leader of " + group }

// Leader returns the member that was last elected to lead a group, given the role; nobody if none was. A member that was
// frozen says late that it was elected, so the highest term counts. It serves as [Lab.Resolve].
func Leader(h *history.History, role string) (leader []nodes.ID) {
	term := uint64(0)
	for i := len(h.Events) - 1; i >= 0; i-- {
		if e, ok := h.Events[i].Event.(raftlog.Leads); ok && LeaderOf(e.Group) == role && (leader == nil || e.Term > term) {
			leader, term = []nodes.ID{nodes.ID(h.Events[i].Node)}, e.Term
		}
	}
	return leader
}

// Vacant names the votes that members had in a group at first and do not have at the end of h. voters returns who had one
// at first. It is for [checker.Recovery.Unfinished]: a member that lost its disk, or was removed for a while, is to be a
// voter again.
func Vacant(h *history.History, voters func(group string) []nodes.ID) (vacant []string) {
	last := map[string]raftlog.Seats{}
	for i := range h.Events {
		if m, ok := h.Events[i].Event.(raftlog.Seats); ok && m.Index >= last[m.Group].Index {
			last[m.Group] = m
		}
	}
	for _, group := range slices.Sorted(maps.Keys(last)) {
		now := last[group].Voters
		var gone []string
		for _, id := range voters(group) {
			if !slices.Contains(now, id) {
				gone = append(gone, string(id))
			}
		}
		if len(gone) > 0 {
			vacant = append(vacant, fmt.Sprintf("group %s has only %s, without %s", group, judging.Count(len(now), "voter"), judging.List(gone)))
		}
	}
	return vacant
}

// Unseated names what [Vacant] does, and members that lost their disks and were never taken in again. It is for labs whose nodes
// have told of each change of members from the beginning: in saved runs of others such a change is not to be seen.
func Unseated(h *history.History, voters func(group string) []nodes.ID) []string {
	unseated := Vacant(h, voters)
	led := map[string]bool{}
	for i := range h.Events {
		if b, is := h.Events[i].Event.(raftlog.Leads); is {
			led[b.Group] = true
		}
	}
	for _, group := range slices.Sorted(maps.Keys(led)) {
		for _, id := range voters(group) {
			if _, lost := unnoticed(h, group, id); lost {
				unseated = append(unseated, fmt.Sprintf("%s lost its disk and never rejoined group %s", id, group))
			}
		}
	}
	return unseated
}

// OneLeader judges that a group has one leader in a term, and that no member leads it in a term that is not above all in
// which it did before: by what members say when they win an election.
func OneLeader(h *history.History) history.Result {
	type term struct {
		group  string
		number uint64
	}
	leaders := map[term]string{}
	own := map[[2]string]uint64{} // the last term that a member has led a group in
	for i := range h.Events {
		e := &h.Events[i]
		b, is := e.Event.(raftlog.Leads)
		if !is {
			continue
		}
		t, me := term{b.Group, b.Term}, [2]string{b.Group, e.Node}
		if other := leaders[t]; other != "" && other != e.Node {
			return history.Refuted(nil, "%s and %s both led group %s in term %d", other, e.Node, b.Group, b.Term)
		}
		if own[me] >= b.Term {
			return history.Refuted(nil, "%s became the leader of group %s in term %d at %.3f s, although it had already led term %d", e.Node, b.Group, b.Term, e.At.Seconds(), own[me])
		}
		leaders[t], own[me] = e.Node, b.Term
	}
	if len(leaders) == 0 {
		return history.Doubted("no node reported an election")
	}
	return history.Passed("no term had two leaders (%s)", judging.Count(len(leaders), "term"))
}

// ledAtOnce is how many terms without a leader a run may have, besides one for each so many that had one.
const ledAtOnce, perTerms = 3, 20

// LedTerms judges that few terms pass without a leader: by what members say when they win an election. Each one that does
// costs a group the time of another election, in which it serves nobody. Candidates that hinder each other are why; where
// messages are late or lost they cannot help it.
func LedTerms(h *history.History) history.Result {
	last, since := map[string]uint64{}, map[string]time.Duration{} // the last term that had a leader, and since when
	led, lost := 0, 0
	for i := range h.Events {
		e := &h.Events[i]
		b, is := e.Event.(raftlog.Leads)
		if !is {
			continue
		}
		led++
		if before := last[b.Group]; before > 0 && b.Term > before+1 && !slices.ContainsFunc(h.Windows, func(w history.Window) bool {
			return (judging.Degrades | judging.Reorders).Has(w.Kind) && w.Start <= e.At && w.End >= since[b.Group]
		}) {
			lost += int(b.Term - before - 1)
		}
		if b.Term > last[b.Group] {
			last[b.Group], since[b.Group] = b.Term, e.At
		}
	}
	switch {
	case led == 0:
		return history.Doubted("no node reported an election")
	case lost > ledAtOnce+led/perTerms:
		return history.Refuted(nil, "%s failed and %d succeeded, although no message was delayed or lost; the limit is %d",
			judging.Count(lost, "election"), led, ledAtOnce+led/perTerms)
	}
	return history.Passed("%s succeeded and %d failed", judging.Count(led, "election"), lost)
}

// backWithin is how long after it is back a member that has lost its disk may go unnoticed by its groups.
const backWithin = 10 * time.Second

// KeepsVotes judges that a member which has lost its disk has no vote in its groups until it has caught up, and that no other
// member loses one: by what members say when those of a group change. voters returns who had a vote in a group at first, and
// asked says whether an operation wanted a member to have none.
func KeepsVotes(h *history.History, groups []string, voters func(group string) []nodes.ID, asked func(op *history.Op, id nodes.ID) bool) history.Result {
	for _, g := range groups {
		for _, id := range voters(g) {
			if at, lost := unnoticed(h, g, id); lost {
				return history.Refuted(nil, "%s lost its disk at %.3f s, but kept voting in group %s", id, at.Seconds(), g)
			}
		}
	}
	askedBy := func(at time.Duration, id nodes.ID) bool {
		for i := range h.Ops {
			if op := &h.Ops[i]; op.Call <= at && asked(op, id) {
				return true
			}
		}
		return false
	}
	changes := 0
	for i := range h.Events {
		e := &h.Events[i]
		b, is := e.Event.(raftlog.Seats)
		if !is {
			continue
		}
		changes++
		for _, id := range voters(b.Group) {
			if slices.Contains(b.Voters, id) || slices.ContainsFunc(h.Windows, func(w history.Window) bool {
				return w.Start <= e.At && judging.Unseats.Has(w.Kind) && (slices.Contains(w.Nodes, string(id)) || slices.Contains(w.Down, string(id)))
			}) || askedBy(e.At, id) {
				continue
			}
			return history.Refuted(nil, "%s lost its vote in group %s at %.3f s without a disk fault or an admin request", id, b.Group, e.At.Seconds())
		}
	}
	return history.Passed("no node lost or kept a vote wrongly (%s)", judging.Count(changes, "membership change"))
}

// unnoticed says whether a member has lost its disk and kept its vote in a group all the same, and when it lost it.
func unnoticed(h *history.History, group string, id nodes.ID) (at time.Duration, is bool) {
	for _, w := range h.Windows {
		if w.Kind == "wipe" && w.Took && slices.Contains(w.Nodes, string(id)) && w.End+backWithin < h.End && !slices.ContainsFunc(h.Events, func(e history.Event) bool {
			b, is := e.Event.(raftlog.Seats)
			return is && e.At >= w.Start && b.Group == group && !slices.Contains(b.Voters, id)
		}) {
			return w.Start, true
		}
	}
	return 0, false
}

// Succeeded judges that a group whose leader dies has another one within so long, where nothing else is wrong meanwhile and no
// member may still be on its way back.
func Succeeded(h *history.History, within time.Duration) history.Result {
	const back = 10 * time.Second // a member that lost its disk, or its seat, votes again
	judged := 0
	for i, w := range h.Windows {
		alone := slices.Contains([]string{"kill", "power-loss", "wipe", "disk"}, w.Kind) && len(w.Down) == 1 && w.Took && w.Start+within < h.End && len(h.Stalls) == 0
		for k, o := range h.Windows {
			end := o.End
			if judging.Unseats.Has(o.Kind) {
				end += back
			}
			harmless := !o.Took || !(judging.Any &^ (judging.Administers | judging.Repeats | judging.HitsClients)).Has(o.Kind)
			alone = alone && (k == i || harmless || o.Start > w.Start+within || end < w.Start)
		}
		if !alone {
			continue
		}
		before, after := map[string]raftlog.Leads{}, map[string]bool{}
		for _, e := range h.Events {
			if b, is := e.Event.(raftlog.Leads); is && e.At >= w.Start && e.At <= w.Start+within {
				after[b.Group] = true
			} else if is && e.At < w.Start && b.Term > before[b.Group].Term {
				before[b.Group] = b
			}
		}
		for _, group := range slices.Sorted(maps.Keys(before)) {
			if string(before[group].Node) != w.Down[0] {
				continue
			}
			if judged++; !after[group] {
				return history.Refuted(nil, "%s, the leader of group %s, crashed at %s; the group had no leader %s later, although no other fault was active",
					w.Down[0], group, judging.Seconds(w.Start), judging.Seconds(within))
			}
		}
	}
	if judged == 0 {
		return history.Skipped("no leader crashed while no other fault was active")
	}
	return history.Passed("a new leader was elected within %s after %s", judging.Limit(within), judging.Count(judged, "leader crash"))
}
