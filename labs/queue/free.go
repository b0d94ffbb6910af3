package queue

import (
	"fmt"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	q "faultlab/nodes/queue"
)

// This file generates free calls: a consumer sends any request of the protocol, whatever it has sent before. The calls
// keep only the rules on which the guarantees depend. A consumer uses its own shards, and commits only processed
// records.

const (
	freeEvery  = 40 // one in this many turns of a member starts a series of free calls
	visitEvery = 50 // the same for the calls in a consumer's own groups
	freeMax    = 16 // records of a free poll; below the values that mark other polls and reads

	// renewWithin is the age of a session up to which a visitor renews it. After 1.5 s, that would make its group
	// permanent.
	renewWithin = 400 * time.Millisecond
)

// startsFree reports whether the next call is free. Half of the free calls are followed by another.
func startsFree(c *labs.Client, follows bool, every int) bool {
	if follows {
		every = 2
	}
	return c.Rand.IntN(every) == 0
}

// nextFree returns a free call, or nil. It uses the member's last assignment, even after a leave or a refusal. There
// are no free calls in the warm-up, because the shards forget a group that leaves before it has read.
func (m *member) nextFree(w *workload, c *labs.Client) any {
	follows := m.free != nil
	m.free = nil
	if w.foreign || w.phase == history.WarmUp || m.joined && m.age >= m.joinEvery || !startsFree(c, follows, freeEvery) {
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

// A visitor joins and leaves groups in which it is the only member, in any order. It neither reads nor stays, so the
// shards must forget each group after each leave. Q19 and Q29 fail if they keep its records.
type visitor struct {
	groups  int           // that it has created
	group   string        // the one that it used last
	inside  bool          // it has sent a join, and no later leave has been acknowledged
	since   time.Duration // when that session started
	follows bool          // its last turn was a call
}

// next returns the visitor's next call, or nil. It makes calls only in the recovery phase, because a fault may lose a
// leave.
func (v *visitor) next(w *workload, c *labs.Client) any {
	joins := false
	switch {
	case v.inside:
		joins = w.now < v.since+renewWithin && c.Rand.IntN(4) == 0
	case w.foreign || w.phase != history.Recovery || !startsFree(c, v.follows, visitEvery):
		v.follows = false
		return nil
	default:
		if v.groups == 0 || c.Rand.IntN(4) == 0 {
			v.groups++
			v.group = fmt.Sprintf("%s %s %d", ownGroup, c.ID, v.groups)
		}
		joins = c.Rand.IntN(4) > 0
		v.inside, v.since = joins, w.now
	}
	v.follows = true
	if joins {
		return q.Join(v.leave(c))
	}
	return v.leave(c)
}

func (v *visitor) leave(c *labs.Client) q.Leave {
	return q.Leave{Home: c.Region, Group: v.group, Member: string(c.ID)}
}
