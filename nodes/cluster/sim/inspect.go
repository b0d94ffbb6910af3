package sim

import (
	"cmp"
	"slices"
	"time"

	"faultlab/nodes"
)

// This file shows the inside of a cluster to a person. Only Intercept changes the run.

// Node returns the running node of a member, or nil if the member is down. The caller must not change the node.
func (c *Cluster) Node(id nodes.ID) nodes.Node {
	if i, ok := c.index[id]; ok {
		return c.members[i].node
	}
	return nil
}

// OnStep makes the cluster call f before each call of a node: a boot, a message or a timer. If f returns a function, the
// cluster calls that function when the node has returned. A nil f stops the calls.
func (c *Cluster) OnStep(f func(step nodes.Action) (after func())) { c.onStep = f }

// inspected calls a handler of the node between the two calls that OnStep requested.
func (m *member) inspected(step nodes.Action, handler func()) {
	step.At, step.Node = m.c.Now(), m.id
	m.c.cur = nil // a panic of the inspector is not the node's
	after := m.c.onStep(step)
	m.c.cur = m
	handler()
	m.c.cur = nil
	if after != nil {
		after()
	}
}

// NextEvent returns the time of the next event. ok is false if no event is pending.
func (c *Cluster) NextEvent() (at time.Duration, ok bool) {
	var first []int64
	if n := len(c.queue.soon); n > 0 {
		first = append(first, c.queue.soon[n-1].at)
	}
	if len(c.queue.heap) > 0 {
		first = append(first, c.queue.heap[0].at)
	}
	if first == nil {
		return 0, false
	}
	return time.Duration(slices.Min(first)), true
}

// A flight is a message that has been sent and has not arrived.
type flight struct {
	nodes.Action
	entry entry
}

// flights returns the messages in flight, in the order of their arrival.
func (c *Cluster) flights() (all []flight) {
	for _, x := range slices.Concat(c.queue.soon, c.queue.heap) {
		e := &c.queue.events[x.slot]
		a := nodes.Action{At: time.Duration(x.at), Kind: nodes.ActionSend, Node: e.from, Body: e.body}
		switch {
		case e.kind == messageEvent && e.gen == 0:
			a.Peer = c.members[e.node].id
		case e.kind == replyEvent && c.awaited(e):
			a.Peer = c.pending[e.index].id
		default:
			continue
		}
		all = append(all, flight{a, x})
	}
	slices.SortFunc(all, func(a, b flight) int { return cmp.Or(cmp.Compare(a.At, b.At), cmp.Compare(a.entry.seq, b.entry.seq)) })
	return all
}

// InFlight returns the sends of the messages that are in flight, in the order of their arrival. At is the time of the
// arrival.
func (c *Cluster) InFlight() (sends []nodes.Action) {
	for _, f := range c.flights() {
		sends = append(sends, f.Action)
	}
	return sends
}

// Intercept takes the nth message in flight off a link, counting from 1 in the order of arrival. If hold is true, the
// message arrives when release is called. Otherwise it is lost. found is false if the link has no such message.
func (c *Cluster) Intercept(link nodes.Link, nth int, hold bool) (release func(), found bool) {
	onLink := slices.DeleteFunc(c.flights(), func(f flight) bool { return nodes.LinkOf(f.Node, f.Peer) != link })
	if nth < 1 || nth > len(onLink) {
		return nil, false
	}
	slot := &c.queue.events[onLink[nth-1].entry.slot]
	e := *slot
	*slot = event{kind: interceptedEvent}
	if !hold {
		c.traceDrop(e.sent, "it was dropped by hand")
	} else if e.sent != 0 {
		c.traceDelay(e.sent, "held by hand")
	}
	return func() {
		if hold {
			hold = false
			c.push(c.now, e)
		}
	}, true
}
