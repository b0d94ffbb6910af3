package sim

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"faultlab/nodes"
)

// Default latencies, used where the topology specifies none.
const (
	selfLatency   = 10 * time.Microsecond // of a node's message to itself
	jitterPercent = 10                    // the maximum jitter, as a share of the one-way latency
	jitterMin     = 20 * time.Microsecond // added to that maximum
)

// A network carries messages between places. A place is a region and a zone. Jitter may reorder messages. A fault affects
// only the messages sent while it is active, so messages already in flight arrive.
type network struct {
	topology nodes.Topology
	noJitter bool
	draw     *rand.PCG
	places   []nodes.Member
	ways     [][]way   // by place, from and to
	ends     int32     // nodes, and one more for all clients
	links    [][]*harm // by from*ends+to
	packets  []uint64  // by from*ends+to; see [Cluster.Packets]
	named    []named
	drops    int // calls of DropLateCopies
}

// A way holds the one-way latency between two zones: its minimum and its jitter.
type way struct{ least, jitter int64 }

type harm struct {
	nodes.Quality
	selects func(nodes.Link, any) bool // nil if the fault hits all messages
	held    []heldMessage              // the messages that a clog holds, in the order of sending
}

// heldMessage is a message that waits for a link to be healed.
type heldMessage struct {
	way way
	e   event
}

// heldMax is the maximum number of messages that a link holds back until it is healed. Further messages are lost, as
// with a full buffer.
const heldMax = 1 << 17

// A named value is a fault on a link to or from one specific client or service. Such faults are rare.
type named struct {
	link nodes.Link
	harm *harm
}

func (n *network) init(t nodes.Topology, draw *rand.PCG) {
	n.topology, n.draw = t, draw
	n.ends = int32(len(t.Members)) + 1
	n.links = make([][]*harm, n.ends*n.ends)
	n.packets = make([]uint64, n.ends*n.ends)
}

// Packets returns how many messages or packets have been sent on each link, including those that a fault has dropped.
// All clients count as [nodes.Clients].
func (c *Cluster) Packets() map[nodes.Link]uint64 {
	n := &c.network
	ends := append(n.topology.IDs(), nodes.Clients)
	counts := make(map[nodes.Link]uint64, len(n.packets))
	for _, from := range ends {
		for _, to := range ends {
			counts[nodes.Link{From: from, To: to}] = n.packets[n.end(c, from)*n.ends+n.end(c, to)]
		}
	}
	return counts
}

// place returns the index of a member's location, which is its region and zone.
func (n *network) place(m nodes.Member) int32 {
	for i, p := range n.places {
		if p.Region == m.Region && p.Zone == m.Zone {
			return int32(i)
		}
	}
	n.places = append(n.places, m)
	n.ways = make([][]way, len(n.places))
	for i, a := range n.places {
		for _, b := range n.places {
			least := int64(n.topology.RoundTrip(a, b)) / 2
			w := way{least, least*jitterPercent/100 + int64(jitterMin)}
			if n.noJitter {
				w.jitter = 0
			}
			n.ways[i] = append(n.ways[i], w)
		}
	}
	return int32(len(n.places) - 1)
}

// request carries a client's request to a node.
func (c *Cluster) request(from *client, id nodes.ID, to int32, body any) {
	if c.watch != nil {
		c.watch(nodes.Clients, c.members[to].id, body)
	}
	n := &c.network
	link := (n.ends-1)*n.ends + to
	n.packets[link]++
	harms := n.links[link]
	if len(n.named) > 0 {
		harms = n.and(harms, nodes.Link{From: from.member.ID, To: c.members[to].id})
	}
	e := event{kind: messageEvent, node: to, from: id, body: body}
	if c.tracer != nil {
		e.sent = c.traceSend(id, c.members[to].id, body)
	}
	c.carry(n.ways[from.place][c.members[to].place], harms, e)
}

// send carries a node's message to another node, or its reply to a pending request. Anything else is dropped. sent is the
// message's id in a trace.
func (c *Cluster) send(from *member, to nodes.ID, body any, sent nodes.ActionID) {
	n := &c.network
	if i, ok := c.find(to); ok {
		e := event{kind: messageEvent, node: i, from: from.id, body: body, sent: sent}
		if i == from.index {
			c.push(c.now+int64(selfLatency+c.latency()), e)
			return
		}
		c.carried++
		if c.watch != nil {
			c.watch(from.id, to, body)
		}
		link := from.index*n.ends + i
		n.packets[link]++
		w := n.ways[from.place][c.members[i].place]
		w.least += int64(c.latency())
		c.carry(w, selecting(n.links[link], nodes.Link{From: from.id, To: to}, body), e)
		if len(n.links[link]) > 0 {
			c.copyLate(link, e)
		}
		return
	}
	if s := c.served[to]; s != nil {
		delay, arrives := c.serviceDelay(nodes.Link{From: from.id, To: to}, body, sent)
		if !arrives {
			return
		}
		c.After(delay, func() {
			if sent != 0 {
				c.traceReceive(sent)
			}
			s.node.Receive(s, nodes.Message{From: from.id, To: to, Body: body})
		})
		return
	}
	i, ok := c.calls[to]
	if !ok {
		if sent != 0 {
			why := "there is no such node"
			if _, _, request := to.Request(); request {
				why = clientGone
			}
			c.traceDrop(sent, why)
		}
		return
	}
	k := &c.pending[i]
	if k.done == nil { // a late reply is only recorded, so it bypasses the network
		c.traceDrop(sent, clientGone)
		c.push(c.now, event{kind: replyEvent, index: i, gen: k.gen, from: from.id, body: body})
		return
	}
	if c.watch != nil {
		c.watch(from.id, nodes.Clients, body)
	}
	link := from.index*n.ends + n.ends - 1
	n.packets[link]++
	harms := n.links[link]
	if len(n.named) > 0 {
		harms = n.and(harms, nodes.Link{From: from.id, To: k.client.member.ID})
	}
	e := event{kind: replyEvent, index: i, gen: k.gen, from: from.id, body: body, sent: sent}
	c.carry(n.ways[from.place][k.client.place], harms, e)
}

// selecting returns those of a link's faults that apply to a message. It calls each selector once.
func selecting(harms []*harm, l nodes.Link, body any) []*harm {
	spares := func(h *harm) bool { return h.selects != nil && !h.selects(l, body) }
	first := slices.IndexFunc(harms, spares)
	switch {
	case first < 0:
		return harms
	case len(harms) == 1:
		return nil
	}
	return slices.Concat(harms[:first], slices.DeleteFunc(slices.Clone(harms[first+1:]), spares))
}

// latency returns the delay that Spec.Latency adds to one message.
func (c *Cluster) latency() time.Duration {
	if c.spec.Latency.Delay == 0 {
		return 0
	}
	return c.spec.Latency.Late(c.network.draw)
}

// carry sends a message over a link, where it is lost, or arrives once or several times.
func (c *Cluster) carry(w way, harms []*harm, e event) {
	n := &c.network
	if len(harms) == 0 {
		c.push(c.now+w.least+below(n.draw, w.jitter), e)
		return
	}
	if e.sent != 0 {
		c.traceDue(e.sent, w)
	}
	copies := 1
	for _, h := range harms {
		if h.Cut {
			c.traceDrop(e.sent, "the link was cut")
			return
		}
		if n.chance(h.LossPerMille) || n.chance(h.CorruptPerMille) {
			c.traceDrop(e.sent, "packet loss")
			return
		}
		if n.chance(h.DuplicatePerMille) {
			copies++
		}
	}
	for i := range copies {
		if i > 0 {
			e.body = c.recoded(e.body)
		}
		if i := slices.IndexFunc(harms, func(h *harm) bool { return h.Hold }); i >= 0 {
			if h := harms[i]; len(h.held) < heldMax {
				h.held = append(h.held, heldMessage{w, e})
			} else {
				c.traceDrop(e.sent, "the clogged link was full")
			}
			continue
		}
		at := c.now + w.least + below(n.draw, w.jitter)
		for _, h := range harms {
			at += int64(h.Late(n.draw))
			if n.chance(h.ReorderPerMille) {
				at += below(n.draw, 10*w.least)
			}
		}
		c.push(at, e)
	}
}

// copyLate schedules a late duplicate of a message between nodes, if a fault on the link requires one.
func (c *Cluster) copyLate(link int32, e event) {
	n := &c.network
	blocked := func() bool { return slices.ContainsFunc(n.links[link], func(h *harm) bool { return h.Cut || h.Hold }) }
	for _, h := range n.links[link] {
		after, copied := h.LateCopy(n.draw)
		if !copied || blocked() {
			continue
		}
		again, drops := e, n.drops
		again.body = c.recoded(e.body)
		c.After(after, func() {
			if drops == n.drops && !blocked() {
				c.push(c.now, again)
			}
		})
	}
}

// DropLateCopies discards the late duplicates that have not arrived yet.
func (c *Cluster) DropLateCopies() { c.network.drops++ }

func (n *network) chance(perMille int) bool {
	return perMille > 0 && below(n.draw, 1000) < int64(perMille)
}

// The method and returns the given faults, plus the faults that apply only to this link's client.
func (n *network) and(harms []*harm, link nodes.Link) []*harm {
	all := slices.Clip(harms)
	for _, x := range n.named {
		if x.link == link {
			all = append(all, x.harm)
		}
	}
	return all
}

// Degrade injects a fault into links until heal is called. heal may be called twice. Faults on one link combine. A link
// endpoint that is neither a node nor nodes.Clients names a single client, which need not exist yet. If neither
// endpoint of a link is a node, or q is out of range, Degrade returns an error and has no effect.
func (c *Cluster) Degrade(ctx context.Context, links []nodes.Link, q nodes.Quality) (heal func(context.Context) error, err error) {
	return c.DegradeSelected(ctx, links, q, nil)
}

// DegradeSelected is like Degrade, but loses, delays or holds only the messages for which selects returns true, unless
// that is nil. Each link must connect a node to another node or to a service. On a [Route], body is a [nodes.Packet], and
// a link may also lead to or from clients.
func (c *Cluster) DegradeSelected(_ context.Context, links []nodes.Link, q nodes.Quality,
	selects func(l nodes.Link, body any) bool) (heal func(context.Context) error, err error) {
	for _, perMille := range []int{q.LossPerMille, q.DuplicatePerMille, q.ReorderPerMille, q.CorruptPerMille, q.LatePerMille} {
		if perMille < 0 || perMille > 1000 {
			return nil, fmt.Errorf("sim: degrade: the probability %d per mille is not between 0 and 1000", perMille)
		}
	}
	if !q.Spread.Known() {
		return nil, fmt.Errorf("sim: degrade: unknown delay distribution %q", q.Spread)
	}
	if q.Delay < 0 || q.Jitter < 0 {
		return nil, fmt.Errorf("sim: degrade: the delay (%s) and the jitter (%s) must not be negative", q.Delay, q.Jitter)
	}
	n := &c.network
	for _, l := range links {
		if n.end(c, l.From) >= n.ends-1 && n.end(c, l.To) >= n.ends-1 {
			return nil, fmt.Errorf("sim: degrade: neither end of the link from %s to %s is a node", l.From, l.To)
		}
	}
	h := &harm{Quality: q, selects: selects}
	// On heal, the held messages arrive together, in the order of sending.
	flood := func() {
		for _, x := range h.held {
			c.push(c.now+x.way.least, x.e)
		}
		h.held = nil
	}
	for _, l := range links {
		from, to := n.end(c, l.From), n.end(c, l.To)
		if from == n.ends || to == n.ends {
			n.named = append(n.named, named{l, h})
			continue
		}
		n.links[from*n.ends+to] = append(n.links[from*n.ends+to], h)
	}
	c.reachChanged()
	return func(context.Context) error {
		c.reachChanged()
		for i := range n.links {
			n.links[i] = slices.DeleteFunc(n.links[i], func(x *harm) bool { return x == h })
		}
		n.named = slices.DeleteFunc(n.named, func(x named) bool { return x.harm == h })
		flood()
		return nil
	}, nil
}

// end returns the index of a link's endpoint: the node's index, n.ends-1 for all clients, or n.ends for a single
// client.
func (n *network) end(c *Cluster, id nodes.ID) int32 {
	if i, ok := c.index[id]; ok {
		return i
	}
	if id == nodes.Clients {
		return n.ends - 1
	}
	return n.ends
}
