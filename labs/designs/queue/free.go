package queue

import (
	"faultlab/checker/history"
	"faultlab/labs"
	q "faultlab/nodes/designs/queue"
)

// This file generates free calls: a consumer sends any request of the protocol, whatever it has sent before. The calls
// keep only the rules on which the guarantees depend. A consumer uses its own shards, and commits only processed
// records.

const (
	freeEvery = 40 // one in this many turns of a member starts a series of free calls
	freeMax   = 16 // records of a free poll; below the values that mark other polls and reads
)

// startsFree reports whether the next call is free. Half of the free calls are followed by another.
func startsFree(c *labs.Client, follows bool) bool {
	if follows {
		return c.Rand.IntN(2) == 0
	}
	return c.Rand.IntN(freeEvery) == 0
}

// nextFree returns a free call, or nil. It uses the member's last assignment, even after a leave or a refusal.
func (m *member) nextFree(w *workload, c *labs.Client) any {
	follows := m.free != nil
	m.free = nil
	if w.foreign || m.joined && m.age >= m.joinEvery || !startsFree(c, follows) {
		return nil
	}
	m.age++
	switch n := c.Rand.IntN(4); {
	case n == 0:
		m.joined = false
		m.free = q.Leave{Home: c.Region, Group: m.group, Member: m.name}
	case n == 1 || len(m.cursors) == 0:
		m.away = 0
		m.free = m.join(c)
	default:
		at := m.cursors[c.Rand.IntN(len(m.cursors))]
		at.Seq -= min(at.Seq, c.Rand.Uint64N(2)*c.Rand.Uint64N(50))
		m.free = q.Commit{
			Home: c.Region, Group: m.group, Member: m.name, Generation: m.generation, Shard: at.Shard, Seq: at.Seq,
		}
		if n == 2 {
			p := m.poll(c, at.Shard, c.Rand.IntN(2)*longPollMs)
			p.After, p.Max = at.Seq, 1+c.Rand.IntN(freeMax)
			m.free = p
		}
	}
	return m.free
}

// endsFree reports whether a poll or commit was the member's free call. Its reply changes no work in progress.
func (m *member) endsFree(op *history.Op) bool {
	if op.Phase == history.Final || op.In != m.free {
		return false
	}
	if _, refused := op.Out.(q.Refused); refused {
		m.joined, m.free = false, nil
	}
	return true
}
