package labs

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes"
	"faultlab/nodes/raftlog"
)

// This file connects a run to a schedule with cues; see nemesis.Fault.When.

// takesCues reports whether a run can play a schedule with cues.
func (lab Lab) takesCues(o Options) bool {
	return lab.Workload != nil && lab.Job == nil && o.Steer == nil
}

// cueRequest reports the start of an operation to the nemesis.
func (e *engine) cueRequest(op *history.Op) {
	if e.cued && (e.lab.Writes == nil || !e.lab.Writes(op)) {
		e.injector.player.Reading(nodes.ID(op.Node))
	}
}

// cueEvent reports an event to the nemesis if it is an election.
func (e *engine) cueEvent(event any) {
	if leads, ok := event.(raftlog.Leads); ok && e.cued {
		e.injector.player.Elected(leads.Group, leads.Node, leads.Term)
	}
}

// A positioned is a reply that has the position of a node's own state.
type positioned interface{ Applied() int64 }

// cueReply reports the end of an operation to the nemesis.
func (e *engine) cueReply(op *history.Op) {
	if !e.cued {
		return
	}
	if state, ok := op.Out.(positioned); ok {
		e.injector.player.Applied(nodes.ID(op.Node), state.Applied())
	}
	writes := e.lab.Writes == nil || e.lab.Writes(op)
	if writes {
		e.lastWrite = op.Return
	}
	if op.Outcome == history.OK && (writes || e.stoppedWriting()) && !e.injector.player.AwaitsElection() {
		e.injector.player.Acknowledged(nodes.ID(op.Node), op.Call)
	}
}

// stoppedWriting reports whether the clients have attempted no write for some time. Other operations then count as
// acknowledgements, because a wait for a write would hold back all later faults.
func (e *engine) stoppedWriting() bool {
	const idle = 5 * time.Second
	writing := func(c *client) bool { return c.busy && e.lab.Writes(&e.h.Ops[c.index]) }
	return e.cluster.Now()-e.lastWrite >= idle && !slices.ContainsFunc(e.clients, writing)
}

// recordCued replaces a schedule that has cues with the faults that the run reached, at their actual times and targets.
// It also notes the steps and cues that did not come.
func (e *engine) recordCued(interrupted bool) {
	e.cued = false
	if e.helm != nil { // the schedule is a record of a run already, and only it has the actions of the person
		return
	}
	run, played := e.run, e.injector.player.Played()
	if !interrupted && !e.tooManyCrashes() { // otherwise more time would not have helped
		run.Skipped = append(run.Skipped, e.missedTriggers(played)...)
	}
	if played != nil {
		run.Schedule, run.Struck, run.Taken = played, run.Struck[:len(played)], nil
	}
}
