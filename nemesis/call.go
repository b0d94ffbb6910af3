package nemesis

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"faultlab/nodes"
)

// This file has the steps of user-defined faults that call a function of the user's client: administrative operations,
// such as a snapshot or a change of members. Other faults often make such a call fail, so a failure is not an error.

const (
	callTimeout = 5 * time.Second        // the default of Action.Timeout
	undoAgain   = 500 * time.Millisecond // from a failed undo to the next attempt
	lateEffect  = time.Second            // after the last heal, in which a delayed request may still take effect
)

// A CallResult says how a call of a client's function ended. The zero value is a success.
type CallResult struct {
	Error    string // on one line
	Definite bool   // the call failed, and will never have an effect
}

// A Call records one call of a client function, which a step of a user-defined fault makes for one service, and the
// state of the matching undo function. A Call may outlast its fault; see [Player.Settled].
type Call struct {
	t      Target
	owner  *sequence
	step   int // counts from 1
	action Action
	node   nodes.ID

	result   *CallResult   // nil until the function has returned or timed out
	returned time.Duration // when it did
	healed   bool          // its fault is over
	undoing  bool          // the undo function is being called until it succeeds
	undone   time.Duration // when the undo function first succeeded
	undoErr  string        // of the last attempt
	repeated bool          // the undo was started again after the last heal
}

// call starts the function of an action for each of its services.
func (s *sequence) call(a Action) {
	ids := s.services(a)
	s.strike.Nodes = merged(s.strike.Nodes, ids)
	for _, id := range ids {
		c := &Call{t: s.t, owner: s, step: s.next, action: a, node: id}
		c.start()
		s.strike.Calls, s.t.held.calls = append(s.strike.Calls, c), append(s.t.held.calls, c)
		// The event loop delivers the reply, so healing cannot wait for it.
		s.running = append(s.running, func(block bool) (bool, error) { return block || c.result != nil, nil })
		s.heals = append(s.heals, c.heal)
	}
}

// start calls the client function. It refuses to make a change while another fault's change has not been undone,
// because two concurrent membership changes may leave a system without a quorum.
func (c *Call) start() {
	inForce := func(other *Call) bool { return other.owner != c.owner && other.inForce() }
	switch i := slices.IndexFunc(c.t.held.calls, inForce); {
	case c.t.Call == nil:
		c.result = &CallResult{Error: "this run has no client", Definite: true}
	case i >= 0 && c.action.UndoCall != "":
		c.result = &CallResult{Error: "not called, because " + c.t.held.calls[i].name() + " was not yet undone", Definite: true}
	default:
		c.send(c.action.Call, func(r CallResult) {
			c.result, c.returned = &r, c.t.Now()
			c.undoIfDue()
		})
	}
}

func (c *Call) send(function string, done func(CallResult)) {
	c.t.Call(function, c.node, cmp.Or(c.action.Timeout, callTimeout), done)
}

func (c *Call) name() string { return fmt.Sprintf("%s(%s)", c.action.Call, c.node) }

// uncertain reports whether the function has ended with an unknown outcome.
func (c *Call) uncertain() bool { return c.result != nil && c.result.Error != "" && !c.result.Definite }

// inForce reports whether the call may have made a change that is still to be undone.
func (c *Call) inForce() bool {
	return c.action.UndoCall != "" && (c.result == nil || !c.result.Definite) && (c.undone == 0 || c.undoing)
}

func (c *Call) heal(context.Context) error {
	c.healed = true
	c.undoIfDue()
	return nil
}

// undoIfDue starts to undo the call when both the call and its fault are over.
func (c *Call) undoIfDue() {
	if c.healed && c.result != nil && c.inForce() && !c.undoing {
		c.undoing = true
		c.undo()
	}
}

func (c *Call) undo() {
	c.send(c.action.UndoCall, func(r CallResult) {
		if c.undoErr = r.Error; r.Error != "" {
			c.t.After(undoAgain, c.undo)
			return
		}
		c.undoing, c.undone = false, cmp.Or(c.undone, c.t.Now())
	})
}

// Settled reports whether all calls of client functions have ended and have been undone. The caller runs the cluster and
// asks again until they have, or until it gives up. It must have called HealAll.
//
// A call with an unknown outcome may have been delayed past its undo, so it is undone once more.
func (p *Player) Settled() bool {
	settled := true
	for _, c := range p.t.held.calls {
		if c.uncertain() && c.undone > 0 && !c.repeated {
			c.repeated, c.undoing = true, true
			p.t.After(lateEffect, c.undo)
		}
		settled = settled && c.result != nil && !c.inForce()
	}
	return settled
}

// Conclude adds the results of a user-defined fault's client calls to w. Call it when [Player.Settled] is true, or
// after giving up on waiting for that. It returns the time until which the calls may have affected the system, or 0 if
// none can have had an effect. A call with an unknown outcome counts as an effect. w.Why holds the first error.
func (w *Strike) Conclude(now time.Duration) (felt time.Duration) {
	for _, c := range w.Calls {
		r := cmp.Or(c.result, &CallResult{Error: "the run ended first"})
		if !r.Definite {
			w.Took, felt = true, max(felt, c.returned, c.undone)
		}
		switch {
		case w.Failed:
		case c.inForce():
			w.Failed, felt = true, now
			w.Why = fmt.Sprintf("step %d: undo: %s(%s) never succeeded: %s",
				c.step, c.action.UndoCall, c.node, cmp.Or(c.undoErr, "the run ended first"))
		case r.Error != "" && w.Why == "":
			w.Why = c.name() + ": " + r.Error
		}
	}
	w.Took = w.Took && !w.Failed
	return felt
}
