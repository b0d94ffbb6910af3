package sim

import (
	"time"

	"faultlab/nodes"
)

// This file is for runtimes that model whole machines, and use a Cluster for its event loop, network and clocks.

// A Route is a one-way network path between two nodes, or between a node and a client.
type Route struct {
	c           *Cluster
	from, to    int32 // ends of the link
	link        nodes.Link
	source, end int32 // places
}

// Route returns the route between two endpoints. An endpoint that is not a node of the cluster counts as a client.
func (c *Cluster) Route(from, to nodes.Member) *Route {
	n := &c.network
	return &Route{
		c: c, link: nodes.Link{From: from.ID, To: to.ID}, source: n.place(from), end: n.place(to),
		from: min(n.end(c, from.ID), n.ends-1), to: min(n.end(c, to.ID), n.ends-1),
	}
}

// Send sends a packet, subject to the faults of the link. arrive is called once for each copy that arrives.
func (r *Route) Send(p nodes.Packet, arrive func()) { r.send(p, event{kind: callEvent, body: arrive}) }

// SendTraced is like [Route.Send], for a packet whose send the caller has already reported to Spec.Tracer. The
// parameters from and to name the sender and receiver in the trace. If the link loses the packet, the route reports the
// drop.
func (r *Route) SendTraced(p nodes.Packet, sent nodes.ActionID, from, to nodes.ID, arrive func()) {
	r.c.tracer.messages[sent] = &tracedMessage{from: from, to: to}
	r.send(p, event{kind: callEvent, body: arrive, sent: sent})
}

func (r *Route) send(p nodes.Packet, e event) {
	c, n := r.c, &r.c.network
	if r.link.From == r.link.To {
		c.push(c.now+int64(selfLatency), e)
		return
	}
	link := r.from*n.ends + r.to
	n.packets[link]++
	harms := n.links[link]
	if len(n.named) > 0 {
		harms = n.and(harms, r.link)
	}
	if len(harms) > 0 { // the conversion of p allocates
		harms = selecting(harms, r.link, p)
	}
	c.carry(n.ways[r.source][r.end], harms, e)
	if clients := n.ends - 1; r.from != clients && r.to != clients {
		c.carried++
		c.copyLate(link, e)
	}
}

// Wake fires the named timer on a node at the current simulated time. It does nothing if the node is down.
func (c *Cluster) Wake(id nodes.ID, name string) {
	if i, ok := c.index[id]; ok && c.members[i].node != nil {
		c.members[i].timers.set(c.members[i], 0, name)
	}
}

// A Clock is the clock of a member, as Skew sets it.
type Clock struct {
	c     *Cluster
	clock *clock
}

// Clock returns the clock of a node. If id is not a node, it returns a clock without skew.
func (c *Cluster) Clock(id nodes.ID) Clock {
	if i, ok := c.index[id]; ok {
		return Clock{c, &c.members[i].clock}
	}
	return Clock{c, &clock{}}
}

// Wall returns the time of day.
func (k Clock) Wall() time.Time { return time.Unix(Epoch, k.clock.read(k.c.now)).UTC() }

// Elapsed returns the time since the cluster started. It follows the clock's drift, but not its jumps.
func (k Clock) Elapsed() time.Duration { return time.Duration(k.clock.elapsed(k.c.now)) }

// Wait returns how much simulated time passes while this clock, which may drift, advances by d.
func (k Clock) Wait(d time.Duration) time.Duration { return time.Duration(k.clock.wait(int64(d))) }
