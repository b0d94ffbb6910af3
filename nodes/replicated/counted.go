package replicated

import (
	"time"

	"faultlab/nodes"
)

// This file has counters for a design's assertions. The file's name does not start with "invariants", so that mutation
// testing treats sends through a [Counted] like any other code.

// Counted is an Env that counts the messages sent through it. A design can use it to assert that a request gets a reply, or
// exactly one reply.
type Counted struct {
	nodes.Env
	To   nodes.ID // only messages to this receiver count; "" counts all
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

// Mute is an Env that discards events and probes. A design uses it to apply a command again and assert that nothing changes.
type Mute struct{ nodes.Env }

// Emit does nothing.
func (Mute) Emit(any) {}

// Reached does nothing.
func (Mute) Reached(string) {}
