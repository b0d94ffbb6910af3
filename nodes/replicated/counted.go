package replicated

import (
	"time"

	"faultlab/nodes"
)

// This file is what a design's assertions may count. Its name does not begin with "invariants", so that what is sent through a
// Counted is a place for mutants like any other.

// Counted is an Env that counts what is sent through it. With it a design can assert that a question gets its answer, or
// one alone.
type Counted struct {
	nodes.Env
	To   nodes.ID // only what goes there counts; "" for everybody
	Sent int
	Set  int // timers
}

// Send counts a message, and sends it.
func (e *Counted) Send(to nodes.ID, body any) {
	if e.To == "" || to == e.To {
		e.Sent++
	}
	e.Env.Send(to, body)
}

// After counts a timer, and sets it.
func (e *Counted) After(d time.Duration, name string) {
	e.Set++
	e.Env.After(d, name)
}

// Asks returns a number that rises by one with each request that this node sees through.
func (n *Node) Asks() uint64 { return n.next }

// Doubts returns how often Doubt was called in this boot, so that a design can assert that silence has its consequence.
func (n *Node) Doubts() int { return n.doubts }

// Mute is an Env that passes no evidence on: for a command that a design does again, to assert that nothing comes of it.
type Mute struct{ nodes.Env }

// Emit does nothing.
func (Mute) Emit(any) {}

// Reached does nothing.
func (Mute) Reached(string) {}
