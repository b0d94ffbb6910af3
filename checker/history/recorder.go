package history

import (
	"fmt"
	"sync"
	"time"
)

// A Recorder records the operations of an external system, for example in a Go test. The zero value is ready to use, and it
// is safe for concurrent use. A client has one operation at a time. After an unknown outcome it gets a new identity (c3.1),
// because its request may still take effect.
//
//	var rec history.Recorder
//	call := rec.Call("c1", Write{"x", 1})
//	if err := db.Write("x", 1); err != nil {
//		call.Unknown() // an error seldom proves that nothing happened
//	} else {
//		call.OK(nil)
//	}
//	result := someChecker.Check(rec.History())
type Recorder struct {
	// Now returns the time since any fixed start. If Now is nil, calls and returns are numbered 1 ns apart, which records
	// their exact order and nothing else. If the clock is too coarse to order two events, or goes backwards, the later event
	// is recorded 1 ns after the earlier one.
	Now func() time.Duration

	mu      sync.Mutex
	last    time.Duration // the time of the last call or return
	ops     []Op
	running map[string]bool // clients with an operation in progress
	retired map[string]int  // the number of retired identities of each client
}

// underWay is the Return of an operation that is still in progress.
const underWay = -1

// A Call is an operation in progress. When the operation ends, call exactly one of its methods, once.
type Call struct {
	rec    *Recorder
	client string
	index  int
	done   bool
}

// Call records an invocation. Use it just before the client starts the operation. It panics if the client already has an
// operation in progress.
func (r *Recorder) Call(client string, in any) *Call {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.running == nil {
		r.running, r.retired = map[string]bool{}, map[string]int{}
	}
	if r.running[client] {
		panic(fmt.Sprintf("history: client %s starts an operation before its previous operation has ended", client))
	}
	r.running[client] = true
	identity := client
	if n := r.retired[client]; n > 0 {
		identity = fmt.Sprintf("%s.%d", client, n)
	}
	r.ops = append(r.ops, Op{Index: len(r.ops), Client: identity, In: in, Call: r.now(), Return: underWay, Outcome: Unknown, Phase: Safety})
	return &Call{rec: r, client: client, index: len(r.ops) - 1}
}

// OK records that the operation succeeded with the result out. Use it just after the operation returns.
func (c *Call) OK(out any) { c.end(OK, out) }

// Failed records that the operation definitely did not take effect and never will.
func (c *Call) Failed() { c.end(Failed, nil) }

// Unknown records that the operation may have taken effect or may still do so, as after a timeout, a lost connection or most
// errors.
func (c *Call) Unknown() { c.end(Unknown, nil) }

func (c *Call) end(o Outcome, out any) {
	r := c.rec
	r.mu.Lock()
	defer r.mu.Unlock()
	if c.done {
		panic(fmt.Sprintf("history: an operation of client %s ends twice", c.client))
	}
	c.done = true
	op := &r.ops[c.index]
	op.Return, op.Outcome, op.Out = r.now(), o, out
	r.running[c.client] = false
	if o == Unknown {
		r.retired[c.client]++
	}
}

// History returns the operations recorded so far. Operations in progress have the outcome Unknown.
func (r *Recorder) History() *History {
	r.mu.Lock()
	defer r.mu.Unlock()
	h := &History{Ops: append([]Op(nil), r.ops...), End: r.now()}
	h.Healed = h.End
	for i := range h.Ops {
		if op := &h.Ops[i]; op.Return == underWay {
			op.Return = h.End
		}
	}
	return h
}

// now returns the time of the next event. A call is recorded before it is made, and a return after it arrives. The recording
// order is therefore sound when the clock cannot order events, and never shortens an operation.
func (r *Recorder) now() time.Duration {
	next := r.last + 1
	if r.Now != nil {
		if now := r.Now(); now > r.last || len(r.ops) == 0 {
			next = now
		}
	}
	r.last = next
	return next
}
