// This file is yours to complete: it replicates a log with Raft. README.md says what this stage adds.

package main

import (
	"sync"
	"time"
)

// A Replica is this node's copy of its group's state machine, with commands of type C and results of type R.
type Replica[C, R any] struct {
	applier *kitApplier[C, R]
	raft    *raftNode
}

// Replicate joins the log of c.Group. It is called once, in start.
func Replicate[C, R any](c *Cluster, apply func(command C) R) *Replica[C, R] {
	applier := kitNewApplier(c, apply)
	return &Replica[C, R]{applier, raftStart(c, applier)}
}

// Submit appends a command to the log, and returns the result of this node's apply, or Timeout.
func (r *Replica[C, R]) Submit(command C, wait time.Duration) (R, error) {
	return r.applier.submit(command, wait, r.raft.propose)
}

// View runs f while no apply runs.
func (r *Replica[C, R]) View(f func()) { r.applier.view(f) }

// Leading reports whether this node considers itself the leader.
func (r *Replica[C, R]) Leading() bool { return r.raft.leading() }

// A raftApplier runs the state machine. No method waits for it, so a caller may hold a lock.
type raftApplier interface {
	committed(command kitCommand)
	awaited(id string) bool
	snapshot(done func(state string))
	restore(state string)
}

// A raftNode is one member of a Raft group. The members are c.Groups[c.Group], and this one is c.ID.
type raftNode struct {
	c       *Cluster
	applier raftApplier

	mu sync.Mutex // guards the fields below
	// TODO (stage 1): Add the state of Figure 2.
}

// raftStart must not wait for another node.
func raftStart(c *Cluster, applier raftApplier) *raftNode {
	n := &raftNode{c: c, applier: applier}
	// TODO (stage 3): Load the saved state.
	// TODO (stage 1): Register the handlers of your messages, and start a goroutine for your timers.
	return n
}

// send sends a message to another member. The caller holds n.mu.
func (n *raftNode) send(to string, body Body) {
	// TODO (stage 3): Save the changes to the term, the vote and the log.
	n.c.Report(RaftState{}) // TODO (stages 1 and 2): Fill in the fields.
	n.c.Send(to, body)
}

func (n *raftNode) leading() bool {
	return false // TODO (stage 1)
}

// propose starts to replicate a command, and does not wait for the result. It is called at any member.
func (n *raftNode) propose(command kitCommand) {
	// TODO (stage 2): Append the command to the log, or forward it to the leader.
}
