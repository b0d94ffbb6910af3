package queue

import (
	"slices"
	"time"

	"faultlab/labs"
	q "faultlab/nodes/queue"
)

// This file is what consumers ask in the end. All nodes go on with their heartbeats and pulls meanwhile, so a second of it costs
// nearly what one under load does: nobody waits in a poll of a shard that is known to have nothing more.

const (
	drainTime = 30 * time.Second      // for the final reads, if every poll can return pollMax records
	drainPace = 10 * time.Millisecond // the least time between two requests of a consumer in the end
	lookEvery = 10                    // requests of a consumer that has something to do, from one description to the next
)

// FinalTime returns how long the consumers may need for their backlog. They read one reply at a time, so the time grows
// when the knob reply-records makes replies smaller than a poll requests.
func (w *workload) FinalTime() time.Duration {
	return drainTime * pollMax / time.Duration(min(pollMax, w.ReplyRecords))
}

// drain draws the next request in the end: each consumer goes on until all that its keyspace holds is committed in both
// groups, or it has asked for long enough. The last of a region then reads what the sink did.
func (k *consumer) drain(w *workload, c *labs.Client) any {
	k.idle++
	left, known := w.left(c.Region)
	if left != k.left {
		k.left, k.idle = left, 0
	}
	if !k.drained && (time.Duration(k.idle)*drainPace > w.SessionTimeout+w.AssignInterval+w.failover || known && left == 0) {
		k.drained = true
		w.busy[c.Region]--
		k.last = w.busy[c.Region] == 0
	}
	switch {
	case !k.drained:
		return k.catchUp(c, w.said[view{c.Region, c.Region}])
	case k.last && !k.counted:
		return q.Effects{Home: c.Region, After: k.after, Max: effectMax}
	}
	return nil
}

// catchUp goes on with a member that has something to do, by what was last described. If neither has, each asks once what it is
// to read now, and the consumer asks how far the others are.
func (k *consumer) catchUp(c *labs.Client, described []q.State) any {
	if k.asks++; k.asks%lookEvery == 1 {
		return q.Describe{Home: c.Region}
	}
	for range k.members {
		k.turn++
		if body := k.members[k.turn%2].catchUp(c, described); body != nil {
			return body
		}
	}
	if k.rejoined < len(k.members) {
		k.rejoined++
		return k.members[k.rejoined-1].join(c)
	}
	k.asks, k.rejoined = 1, 0
	return q.Describe{Home: c.Region}
}

// waits says that a consumer has not just heard that its region got on, and so is to rest behind its next description.
func (k *consumer) waits() bool { return k.idle > 0 }

// catchUp is next without polls that would be in vain; nil if no others are left.
func (m *member) catchUp(c *labs.Client, described []q.State) any {
	if !m.joined || m.age >= m.joinEvery || len(m.deliver) > 0 || m.commit != nil {
		return m.next(c, 0)
	}
	for range m.shards {
		m.turn++
		s := m.shards[m.turn%len(m.shards)]
		i := slices.IndexFunc(described, func(d q.State) bool { return d.Shard == s })
		if i < 0 || m.at[s] < described[i].End || described[i].Sealed && m.ended[s] != m.generation {
			m.age++
			return m.poll(c, s, 0)
		}
	}
	return nil
}

// left counts what a region has not committed of its own keyspace, in both groups, as that was last described in the end.
func (w *workload) left(region string) (n uint64, known bool) {
	shards, known := w.said[view{region, region}]
	for _, s := range shards {
		for _, group := range []string{plainGroup, sinkGroup} {
			n += s.End - min(s.End, cursorOf(s, group))
		}
	}
	return n, known
}

// cursorOf returns how far a group has dealt with a shard, as that is described.
func cursorOf(s q.State, group string) uint64 {
	for _, c := range s.Cursors {
		if c.Group == group {
			return c.Seq
		}
	}
	return 0
}
