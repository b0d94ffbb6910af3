package labs

import (
	"fmt"
	"maps"
	"slices"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/raftlog"
)

// This file tracks the leaders and voters of the consensus groups of nodes/raftlog.

// LeaderOf returns the role name by which faults target the leader of a Raft group.
func LeaderOf(group string) string { return "leader of " + group }

// Leader returns the node that was last elected to the role, or nil if none was. A paused node may report its election late, so
// the highest term wins. Leader can be used as [Lab.Resolve].
func Leader(h *history.History, role string) (leader []nodes.ID) {
	term := uint64(0)
	for i := len(h.Events) - 1; i >= 0; i-- {
		if e, ok := h.Events[i].Event.(raftlog.Leads); ok && LeaderOf(e.Group) == role && (leader == nil || e.Term > term) {
			leader, term = []nodes.ID{nodes.ID(h.Events[i].Node)}, e.Term
		}
	}
	return leader
}

// recordLeaders sets History.Leaders, if the nodes are the lab's own and have Raft groups.
func (e *engine) recordLeaders() {
	if !e.o.thirdParty() && slices.Contains(e.lab.System.Bodies, any(raftlog.Leads{})) {
		e.h.Leaders = e.commits.Leaders(e.h)
	}
}

// survivesActions reports whether g holds even after a request in JSON or an action outside the fault phase. No request
// may stop a Raft group, but one may leave it with a single voter, which then must not lose its data.
func (run *Run) survivesActions(g Guarantee) bool {
	_, commits := g.Checker.(judging.Commits)
	losesData := func(f nemesis.Fault) bool { return judging.LosesData.Has(f.Kind) }
	return commits && !slices.ContainsFunc(run.Schedule, losesData)
}

// Vacant returns a description of each group that lacks some of its original voters at the end of h. voters returns a group's
// original voters. Vacant is meant for [checker.Recovery.Unfinished]: a node that lost its disk, or was removed temporarily,
// must become a voter again.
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
			vacant = append(vacant, fmt.Sprintf("group %s has only %s and is missing %s",
				group, plural.Count(len(now), "voter"), judging.List(gone)))
		}
	}
	return vacant
}
