package labs

import (
	"fmt"

	"faultlab/checker/history"
	"faultlab/nodes"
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

// cueReply reports the end of an operation to the nemesis.
func (e *engine) cueReply(op *history.Op) {
	if e.cued && op.Outcome == history.OK && (e.lab.Writes == nil || e.lab.Writes(op)) {
		e.injector.player.Acknowledged(nodes.ID(op.Node), op.Call)
	}
}

// recordCued replaces a schedule that has cues with the faults that the run reached, at their actual times and targets.
func (e *engine) recordCued() {
	if !e.cued {
		return
	}
	e.cued = false
	run, played := e.run, e.injector.player.Played()
	switch n := len(played); {
	case n == 0:
		run.Skipped = append(run.Skipped, noFaults)
	case n < len(run.Schedule) && e.o.Plan != nil:
		run.Skipped = append(run.Skipped, fmt.Sprintf("the fault phase ended before the cues led to fault %d of %d",
			n+1, len(run.Schedule)))
	}
	run.Schedule, run.Struck, run.Taken = played, run.Struck[:len(played)], nil
}
