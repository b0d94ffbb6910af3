package sim

import (
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"faultlab/nodes"
)

// This file gives each nodes.Watcher the membership hints that package host derives from memberlist and from failed
// connections. It simulates no probes. Each fault and each heal schedules the hints that follow from it.

// The ranges of the delays of hints. They follow from the timeouts in package host.
const (
	redialMin, redialMax   = 100 * time.Millisecond, 500 * time.Millisecond // a connection is refused, or works again
	timeoutMin, timeoutMax = 2 * time.Second, 2500 * time.Millisecond       // a connection gets no acknowledgements
	goneMin, goneMax       = 2500 * time.Millisecond, 8 * time.Second       // memberlist's suspicion ends
	rejoinMax              = 5 * time.Second                                // a node looks for members that are gone
)

// hints holds the state of a cluster's membership service.
type hints struct {
	random  *rand.PCG
	watched bool // some node is a nodes.Watcher
	pending bool // a call of reviewHints is queued
}

// A view is one node's knowledge of one peer.
type view struct {
	reach   reach             // as of the last review
	changes int               // of reach; a change cancels the hints that are under way
	state   nodes.MemberState // as last reported; Gone if the peer was never seen
	life    uint32            // of the peer when it was last reported as alive
}

// A reach says how a node can reach a peer.
type reach struct {
	connects bool // directly; the machine of a paused peer still accepts connections
	probes   bool // the peer answers a probe, perhaps through a third node
	wrong    bool // see Cluster.InvertHints
}

// InvertHints makes the membership service report these nodes as gone while they are reachable, and as alive while they
// are not, until heal is called. watched is false if no node takes hints.
func (c *Cluster) InvertHints(ids []nodes.ID) (heal func(), watched bool) {
	add := func(n int) {
		for _, m := range c.members {
			if slices.Contains(ids, m.id) {
				m.inverted += n
			}
		}
		c.reachChanged()
	}
	add(1)
	return sync.OnceFunc(func() { add(-1) }), c.hints.watched
}

// linked reports whether messages pass in both directions between two nodes.
func (c *Cluster) linked(a, b *member) bool {
	n := &c.network
	blocks := func(h *harm) bool { return h.selects == nil && (h.Cut || h.Hold || h.LossPerMille == 1000) }
	return !slices.ContainsFunc(n.links[a.index*n.ends+b.index], blocks) &&
		!slices.ContainsFunc(n.links[b.index*n.ends+a.index], blocks)
}

// up reports whether the node runs, or is about to boot for the first time.
func (m *member) up() bool { return m.node != nil || m.life == 0 }

func (m *member) reachOf(peer *member) reach {
	c := m.c
	relays := func(via *member) bool { return via.up() && !via.frozen && c.linked(m, via) && c.linked(via, peer) }
	r := reach{connects: peer.up() && c.linked(m, peer), wrong: peer.inverted > 0}
	r.probes = peer.up() && !peer.frozen && (r.connects || slices.ContainsFunc(c.members, relays))
	return r
}

// join reports the reachable peers to a node that has just started, as part of its boot.
func (m *member) join() {
	watcher, ok := m.node.(nodes.Watcher)
	if !ok {
		return
	}
	m.c.hints.watched = true
	m.views = make([]view, len(m.c.members))
	for i, peer := range m.c.members {
		m.views[i].state = nodes.Gone
		r := m.reachOf(peer)
		if peer != m && m.node != nil && r == (reach{connects: true, probes: true}) {
			m.views[i] = view{reach: r, state: nodes.Alive, life: peer.life}
			watcher.Member(m, peer.id, nodes.Alive)
		}
	}
	m.c.reachChanged()
}

// reachChanged schedules one review for all changes of nodes and links in this instant.
func (c *Cluster) reachChanged() {
	if c.hints.watched && !c.hints.pending {
		c.hints.pending = true
		c.After(0, c.reviewHints)
	}
}

func (c *Cluster) reviewHints() {
	c.hints.pending = false
	for _, m := range c.members {
		for i := range m.views {
			if m.node != nil && c.members[i] != m {
				m.review(c.members[i])
			}
		}
	}
}

// review schedules the node's hints about a peer, if the peer's reach has changed.
func (m *member) review(peer *member) {
	v, r := &m.views[peer.index], m.reachOf(peer)
	if r == v.reach {
		return
	}
	rejoins := v.state == nodes.Gone && v.life == peer.life && !v.reach.connects // a restarted peer announces itself
	v.reach = r
	v.changes++
	if !r.wrong && !r.probes {
		m.hintAfter(goneMin, goneMax, peer, nodes.Gone)
	}
	switch {
	case r.wrong && r.probes:
		m.hintAfter(0, redialMin, peer, nodes.Gone)
	case r.wrong:
		m.hintAfter(0, redialMin, peer, nodes.Alive)
	case !r.probes && (r.connects || v.state == nodes.Gone):
	case r.connects && rejoins:
		m.hintAfter(redialMin, rejoinMax, peer, nodes.Alive)
	case r.connects:
		m.hintAfter(redialMin, redialMax, peer, nodes.Alive)
	case m.c.linked(m, peer):
		m.hintAfter(redialMin, redialMax, peer, nodes.Suspect)
	default:
		m.hintAfter(timeoutMin, timeoutMax, peer, nodes.Suspect)
	}
}

// A hint is the body of a hintEvent.
type hint struct {
	peer    *member
	state   nodes.MemberState
	changes int // of the view when the hint was scheduled
}

// hintAfter schedules a hint after a random delay.
func (m *member) hintAfter(least, most time.Duration, peer *member, state nodes.MemberState) {
	at := m.c.now + int64(least) + below(m.c.hints.random, int64(most-least))
	m.c.push(at, event{kind: hintEvent, node: m.index, gen: m.life, body: hint{peer, state, m.views[peer.index].changes}})
}

// deliverHint passes a hint to the running node, unless the hint is cancelled or changes nothing.
func (m *member) deliverHint(h hint, life uint32) {
	c, v := m.c, &m.views[h.peer.index]
	if life != m.life || h.changes != v.changes {
		return
	}
	if h.state == nodes.Alive {
		v.life = h.peer.life
	}
	if h.state == v.state {
		return
	}
	v.state = h.state
	words := [...]string{nodes.Alive: " is alive", nodes.Suspect: " is suspect", nodes.Gone: " is gone"}
	step := nodes.Action{Kind: nodes.ActionTimer, Node: m.id, Name: "hint: " + string(h.peer.id) + words[h.state]}
	c.trace(step)
	c.handled++
	c.cur, m.acts = m, 0
	notify := func() { m.node.(nodes.Watcher).Member(m, h.peer.id, h.state) }
	if c.onStep != nil {
		m.inspected(step, notify)
		return
	}
	notify()
	c.cur = nil
}
