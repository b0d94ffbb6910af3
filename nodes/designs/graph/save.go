package graph

import (
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/pack"
)

// This file holds the part of a shard's leader that stores checkpoints on the nodes of its region, and retrieves them.

// askSaved requests the checkpoint from which the job is to restart (see worker.begins) from the other nodes of the
// region.
func (w *worker) askSaved(env nodes.Env) {
	env.Reached("graph: a leader asked for what others had saved")
	for _, id := range w.region(env) {
		if id != env.ID() {
			env.Send(id, Want{w.s.Name, w.begins.Job, w.begins.Step})
		}
	}
}

func (w *worker) region(env nodes.Env) []nodes.ID {
	me, _ := env.Topology().Member(env.ID())
	return env.Topology().In(me.Region)
}

// save sends a checkpoint of the state at the start of the current step to all nodes of the region.
func (w *worker) save(env nodes.Env) {
	data := pack.Write(16*len(w.e.vertices), w.e.state)
	for _, id := range w.region(env) {
		if w.s.bug == emptyIsWhole && id != env.ID() {
			continue
		}
		env.Send(id, Keep{w.s.Name, w.e.Job, w.e.Step, data})
	}
}

// kept records a node's acknowledgement of a checkpoint, and notifies the coordinator once savesNeed nodes have the
// checkpoint.
func (w *worker) kept(env nodes.Env, b Kept) {
	if w.e == nil || w.e.Job != b.Job {
		return
	}
	at := Place{b.Job, w.e.Attempt, b.Step}
	if !slices.Contains(w.saved[at], b.By) {
		if w.saved[at] = append(w.saved[at], b.By); len(w.saved[at]) == savesNeed || w.s.bug == emptyIsWhole {
			w.tell(env, Saved{at, w.s.Name})
		}
	}
}
