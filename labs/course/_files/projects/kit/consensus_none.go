// This file is yours to complete: it replicates a log within a group, for example with Raft. guide.md states what each
// function must guarantee.

package main

import (
	"sync"
	"time"
)

// A Replica is this node's copy of its group's state machine, with commands of type C and results of type R.
type Replica[C, R any] struct {
	c     *Cluster
	apply func(command C) R
	state sync.Mutex // hold it during each call of apply
}

// Replicate joins the log of c.Group. It is called once, in start. Every member calls apply for each committed command, in
// log order and one call at a time. After a restart, apply is called again from the beginning of the log.
func Replicate[C, R any](c *Cluster, apply func(command C) R) *Replica[C, R] {
	// TODO: Load the durable state with OpenLog, register the handlers of your messages, and start your timers.
	// The members of the group are c.Groups[c.Group].
	return &Replica[C, R]{c: c, apply: apply}
}

// Submit appends a command to the log, and returns the result of this node's apply. It works at any member, and the
// command is applied at most once. The only error is Timeout, after which the command may still be applied.
func (r *Replica[C, R]) Submit(command C, wait time.Duration) (R, error) {
	// TODO: Give the command a unique id, send it to the leader, and wait until this node has applied it.
	var none R
	return none, &Error{Timeout, "Submit in consensus.go is not implemented yet"}
}

// View runs f while no apply runs. The state that f sees may be stale.
func (r *Replica[C, R]) View(f func()) {
	r.state.Lock()
	defer r.state.Unlock()
	f()
}

// Leading is a hint for background work. It is normally true on exactly one live member, but may be true on none or on
// several after a start or during a fault.
func (r *Replica[C, R]) Leading() bool {
	// TODO: Report whether this node is the leader.
	return false
}
