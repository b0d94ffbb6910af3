package process

import (
	"context"
	"fmt"
	"maps"
	"math/bits"
	"math/rand/v2"
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// Default latencies, used where the topology specifies none. They equal the simulator's.
const (
	selfLatency   = 10 * time.Microsecond // of a node's message to itself
	jitterPercent = 10                    // the maximum jitter, as a share of the one-way latency
	jitterMin     = 20 * time.Microsecond // added to that maximum
)

// Limits of the network's buffers. Messages that would exceed a limit are dropped.
const (
	underWayMax = 64 << 20 // bytes of all lines
	heldMax     = 1 << 16  // lines held on a clogged link
)

// A network carries messages, each a line of JSON. Jitter may reorder them, unless Spec.NoJitter is set. A fault
// affects only the messages sent while it is active, so messages already in flight arrive.
type network struct {
	c        *Cluster
	draw     *rand.PCG
	harms    map[nodes.Link][]*harm
	packets  map[nodes.Link]uint64 // see [Cluster.Packets]
	underWay int                   // bytes
	drops    int                   // calls of DropLateCopies
}

type harm struct {
	nodes.Quality
	selects func(nodes.Link, any) bool // nil if the fault hits all messages
	held    []func()                   // the deliveries that a clog holds, in the order of sending
}

func (n *network) init(c *Cluster) {
	n.c, n.draw, n.harms = c, nodes.Generator(c.spec.Seed, "network"), map[nodes.Link][]*harm{}
	n.packets = map[nodes.Link]uint64{}
	for _, from := range c.spec.Topology.IDs() {
		for _, to := range c.spec.Topology.IDs() {
			n.packets[nodes.Link{From: from, To: to}] = 0
		}
	}
}

// Packets returns how many messages have been sent on each link between nodes, including those that a fault has dropped.
func (c *Cluster) Packets() map[nodes.Link]uint64 { return maps.Clone(c.network.packets) }

// faults returns the faults on the links that apply to a message.
func (n *network) faults(body wire.RawBody, links ...nodes.Link) (harms []*harm) {
	for _, l := range links {
		for _, h := range n.harms[l] {
			if h.selects == nil || h.selects(l, body) {
				harms = append(harms, h)
			}
		}
	}
	return harms
}

// carry sends a message of the given size, subject to the given faults. The message is lost, or
// arrives once or several times. The callback arrive receives the cause of a delay, or "" if no fault delayed the
// message.
func (n *network) carry(from, to nodes.Member, size int, traced *tracedMessage, arrive func(delay string), harms []*harm) {
	least := int64(n.c.spec.Topology.RoundTrip(from, to)) / 2
	if from.ID == to.ID {
		least = int64(selfLatency)
	}
	var latency time.Duration
	if n.c.index[from.ID] != nil && n.c.index[to.ID] != nil {
		latency = n.latency()
		n.packets[nodes.Link{From: from.ID, To: to.ID}]++
	}
	copies := 1
	for _, h := range harms {
		if h.Cut {
			traced.drop(linkCut)
			return
		}
		if n.chance(h.LossPerMille) || n.chance(h.CorruptPerMille) {
			traced.drop("packet loss")
			return
		}
		if n.chance(h.DuplicatePerMille) {
			copies++
		}
	}
	for range copies {
		if n.underWay+size > underWayMax {
			traced.drop("the network was full")
			return
		}
		n.underWay += size
		delay := ""
		done := func() {
			n.underWay -= size
			arrive(delay)
		}
		late := int64(latency) + least
		if !n.c.spec.NoJitter {
			late += below(n.draw, least*jitterPercent/100+int64(jitterMin))
		}
		if i := slices.IndexFunc(harms, func(h *harm) bool { return h.Hold }); i >= 0 {
			if h := harms[i]; len(h.held) < heldMax {
				delay = "delayed"
				h.held = append(h.held, func() { n.c.Post(n.c.Now()+latency+time.Duration(least), done) })
			} else {
				n.underWay -= size
				traced.drop("the clogged link was full")
			}
			continue
		}
		due := late
		for _, h := range harms {
			late += int64(h.Late(n.draw))
			if n.chance(h.ReorderPerMille) {
				late += below(n.draw, 10*least)
			}
		}
		if late > due {
			delay = "delayed"
		}
		n.c.Post(n.c.Now()+time.Duration(late), done)
	}
}

// latency returns the delay that Spec.Latency adds to one message.
func (n *network) latency() time.Duration {
	return nodes.Quality{Delay: n.c.spec.Latency.Delay, Spread: n.c.spec.Latency.Spread}.Late(n.draw)
}

// copyLate schedules a late duplicate of a message between nodes, if a fault on the link requires one.
func (n *network) copyLate(link nodes.Link, size int, arrive func(delay string)) {
	blocked := func() bool { return slices.ContainsFunc(n.harms[link], func(h *harm) bool { return h.Cut || h.Hold }) }
	for _, h := range n.harms[link] {
		after, copied := h.LateCopy(n.draw)
		if !copied || blocked() || n.underWay+size > underWayMax/2 { // copies must not crowd out other lines
			continue
		}
		n.underWay += size
		drops := n.drops
		n.c.Post(n.c.Now()+after, func() {
			if n.underWay -= size; drops == n.drops && !blocked() {
				arrive("duplicate")
			}
		})
	}
}

// DropLateCopies discards the late duplicates that have not arrived yet.
func (c *Cluster) DropLateCopies() { c.network.drops++ }

func (n *network) chance(perMille int) bool {
	return perMille > 0 && below(n.draw, 1000) < int64(perMille)
}

// below returns a uniform random number in [0, n), or 0 if n < 1. The bias of the multiplication is below n/2^64.
func below(g *rand.PCG, n int64) int64 {
	if n < 1 {
		return 0
	}
	hi, _ := bits.Mul64(g.Uint64(), uint64(n))
	return int64(hi)
}

// Degrade injects a fault into links until heal is called. heal may be called twice. Faults on one link combine. A link
// endpoint that is neither a node nor nodes.Clients names a single client, which need not exist yet. If neither
// endpoint of a link is a node, or q is out of range, Degrade returns an error and has no effect.
func (c *Cluster) Degrade(ctx context.Context, links []nodes.Link, q nodes.Quality) (heal func(context.Context) error, err error) {
	return c.DegradeSelected(ctx, links, q, nil)
}

// DegradeSelected is like Degrade, but loses or delays only the messages for which selects returns true, unless that is
// nil. Each link must connect a node to another node or to a service.
func (c *Cluster) DegradeSelected(_ context.Context, links []nodes.Link, q nodes.Quality,
	selects func(l nodes.Link, body any) bool) (heal func(context.Context) error, err error) {
	for _, perMille := range []int{q.LossPerMille, q.DuplicatePerMille, q.ReorderPerMille, q.CorruptPerMille, q.LatePerMille} {
		if perMille < 0 || perMille > 1000 {
			return nil, fmt.Errorf("process: degrade: the probability %d per mille is not between 0 and 1000", perMille)
		}
	}
	if !q.Spread.Known() {
		return nil, fmt.Errorf("process: degrade: unknown delay distribution %q", q.Spread)
	}
	if q.Delay < 0 || q.Jitter < 0 {
		return nil, fmt.Errorf("process: degrade: the delay (%s) and the jitter (%s) must not be negative", q.Delay, q.Jitter)
	}
	for _, l := range links {
		if c.index[l.From] == nil && c.index[l.To] == nil {
			return nil, fmt.Errorf("process: degrade: neither end of the link from %s to %s is a node", l.From, l.To)
		}
	}
	n, h := &c.network, &harm{Quality: q, selects: selects}
	for _, l := range links {
		n.harms[l] = append(n.harms[l], h)
	}
	return func(context.Context) error {
		for _, l := range links {
			if n.harms[l] = slices.DeleteFunc(n.harms[l], func(x *harm) bool { return x == h }); len(n.harms[l]) == 0 {
				delete(n.harms, l)
			}
		}
		for _, arrive := range h.held { // all together, in the order of sending
			arrive()
		}
		h.held = nil
		return nil
	}, nil
}
