package inspect

import (
	"reflect"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
	"faultlab/nodes/raftlog"
	"faultlab/nodes/replicated"
)

// A Trail has the messages that one operation causes until it ends.
type Trail struct {
	Hops []Hop

	c       *Cursor
	op      int
	names   []string
	sent    []nodes.Action // by id, from 1
	handled nodes.Action   // the last message that arrived
	hop     int            // its index in Hops
	stopped map[string]bool
}

// A Hop is the arrival or the loss of a message.
type Hop struct {
	trace.Event
	// Stop is true for a client's messages, and for a message between two nodes whose receiver sends a further message.
	// Only the first copy of a broadcast or of a repeated message is a stop. After the first round of Raft replication,
	// a round stops only at the acknowledgement that commits it.
	Stop bool
}

// Follow records the trail of an operation that has yet to start. names is the result of [Cursor.Names] for it.
func (c *Cursor) Follow(op int, names []string) *Trail {
	c.effects.trail = &Trail{c: c, op: op, names: names, stopped: map[string]bool{}}
	return c.effects.trail
}

// Has reports whether a message in flight belongs to the trail.
func (t *Trail) Has(a nodes.Action) bool {
	return slices.ContainsFunc(t.sent, func(s nodes.Action) bool {
		return s.Node == a.Node && s.Peer == a.Peer && reflect.DeepEqual(s.Body, a.Body)
	})
}

// Handles reports whether a node performs an action while it handles a message of the trail.
func (t *Trail) Handles(a nodes.Action) bool { return a.Node == t.handled.Node && a.At == t.handled.At }

// record returns an id only for the sends of the trail, so the simulator reports the fate of no other message.
func (t *Trail) record(a nodes.Action) nodes.ActionID {
	ops := t.c.History().Ops
	switch {
	case t.op >= len(ops) || ops[t.op].Return > 0:
	case a.Cause > 0 && (a.Kind == nodes.ActionReceive || a.Kind == nodes.ActionDrop):
		a.Body = t.sent[a.Cause-1].Body
		if a.Kind == nodes.ActionReceive {
			t.handled, t.hop = a, len(t.Hops)
		}
		t.Hops = append(t.Hops, Hop{t.c.Describe(a), clientOf(a) != ""})
	case a.Kind == nodes.ActionSend && t.caused(a, ops):
		if t.Handles(a) && t.handled.Peer != a.Node {
			hop := &t.Hops[t.hop]
			message := hop.Peer + Content(hop.Event)
			if hop.Type == "MsgApp" {
				message = hop.Type
			}
			hop.Stop = hop.Stop || !t.stopped[message]
			t.stopped[message] = true
		}
		t.sent = append(t.sent, a)
		return nodes.ActionID(len(t.sent))
	}
	return 0
}

// caused reports whether the operation caused a send. Handlers alone do not decide that: a timer may repeat a request,
// and one acknowledgement of Raft may commit the entries of many requests.
func (t *Trail) caused(a nodes.Action, ops []history.Op) bool {
	if client := clientOf(a); client != "" {
		own, _, _ := strings.Cut(ops[t.op].Client, ".")
		isLate := strings.HasPrefix(string(a.Peer), own+":") &&
			!slices.ContainsFunc(t.sent, func(s nodes.Action) bool { return s.Node == a.Peer })
		return client == own && !isLate
	}
	if reply, ok := a.Body.(replicated.Relayed); ok && reply.Group == "" {
		return t.relayed(a.Peer, reply.Number)
	}
	if relay, ok := a.Body.(replicated.Relay); ok && t.relayed(a.Node, relay.Number) {
		return true
	}
	e := t.c.Describe(a)
	if named := Mentions(e, t.names...); named || e.Routine || !t.Handles(a) {
		return named
	}
	if m, ok := t.handled.Body.(raftlog.Raft); ok && !alone(ops, t.op) {
		return a.Peer == t.handled.Peer && e.Group == m.Group && e.Type == m.Message.Type.String()+"Resp"
	}
	return true
}

// relayed reports whether a node has forwarded the request under the given number.
func (t *Trail) relayed(from nodes.ID, number uint64) bool {
	return slices.ContainsFunc(t.sent, func(s nodes.Action) bool {
		relay, ok := s.Body.(replicated.Relay)
		return ok && s.Node == from && relay.Number == number
	})
}

// alone reports whether no other operation has overlapped with operation i so far.
func alone(ops []history.Op, i int) bool {
	return i == len(ops)-1 && !slices.ContainsFunc(ops[:i], func(op history.Op) bool { return op.Return == 0 || op.Return > ops[i].Call })
}

// clientOf returns the client at one end of a message, or "".
func clientOf(a nodes.Action) string {
	for _, end := range []nodes.ID{a.Node, a.Peer} {
		if client, _, ok := end.Request(); ok {
			return string(client)
		}
	}
	return ""
}
