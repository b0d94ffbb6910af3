package docker

import (
	"math/rand/v2"
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/live"
)

// clientLinks injects faults into the links between clients and nodes. The lab process applies these faults itself, to
// each message.
type clientLinks struct {
	loop  *live.Loop
	draw  *rand.Rand
	harms map[nodes.Link][]nodes.Quality
	stuck []stuck
}

func newClientLinks(loop *live.Loop, seed uint64) *clientLinks {
	return &clientLinks{loop: loop, draw: rand.New(rand.NewPCG(seed, 0xd0cce7))}
}

// set replaces the active faults.
func (c *clientLinks) set(harms map[nodes.Link][]nodes.Quality) {
	c.harms = harms
	c.releaseHeld()
}

// way decides at random how many copies of a message arrive, and with what delay. It applies the faults of two links:
// the parameter "all" is the link shared by all clients, and "one" is the link of this client.
func (c *clientLinks) way(all, one nodes.Link) (copies int, delay time.Duration) {
	if len(c.harms) == 0 {
		return 1, 0
	}
	copies = 1
	for _, l := range []nodes.Link{all, one} {
		for _, q := range c.harms[l] {
			if q.Cut || c.chance(q.LossPerMille) || c.chance(q.CorruptPerMille) {
				return 0, 0
			}
			if c.chance(q.DuplicatePerMille) {
				copies++
			}
			delay += q.Delay
			if q.Jitter > 0 {
				delay += time.Duration(c.draw.Int64N(int64(q.Jitter)))
			}
			if c.chance(q.ReorderPerMille) {
				delay += time.Duration(c.draw.Int64N(int64(reorderMax)))
			}
		}
	}
	return copies, delay
}

// reorderMax is how long a reordered message of a client is held back: ten times the latency inside a region.
const reorderMax = 5 * time.Millisecond

// A stuck holds one message that is queued on a client link with a Hold fault.
type stuck struct {
	links [2]nodes.Link
	do    func()
}

func (c *clientLinks) holds(links [2]nodes.Link) bool {
	for _, l := range links {
		if slices.ContainsFunc(c.harms[l], func(q nodes.Quality) bool { return q.Hold }) {
			return true
		}
	}
	return false
}

// carry delivers a message on a client link by calling the function do. The link's faults may delay, repeat or omit
// that call.
func (c *clientLinks) carry(all, one nodes.Link, do func()) {
	links := [2]nodes.Link{all, one}
	copies, delay := c.way(all, one)
	for range copies {
		switch {
		case len(c.harms) > 0 && c.holds(links):
			c.stuck = append(c.stuck, stuck{links, do})
		case delay > 0:
			c.loop.Post(c.loop.Now()+delay, do)
		default:
			do()
		}
	}
}

// releaseHeld delivers the stuck messages whose links no longer have a Hold fault.
func (c *clientLinks) releaseHeld() {
	var still []stuck
	for _, s := range c.stuck {
		if c.holds(s.links) {
			still = append(still, s)
		} else {
			c.loop.Post(c.loop.Now(), s.do)
		}
	}
	c.stuck = still
}

func (c *clientLinks) chance(perMille int) bool {
	return perMille > 0 && c.draw.IntN(thousand) < perMille
}
