package queue

import (
	"cmp"
	"slices"
	"time"

	"faultlab/labs"
	q "faultlab/nodes/designs/queue"
)

// This file generates the consumers' requests in the final phase. Nodes keep sending heartbeats and pulls, so a second of this
// phase costs nearly as much as one under load. Consumers therefore do not poll shards that are known to have no more records.

const (
	drainTime = 30 * time.Second      // for the final reads, if every poll can return pollMax records
	drainPace = 10 * time.Millisecond // the minimum time between two requests of a consumer in the final phase
	lookEvery = 10                    // requests of a busy consumer between two Describe requests

	describedFor = 2 * time.Millisecond // for each shard that a description lists; see describedRecently

	// shardRequests is the number of sequential requests with which a consumer finishes a short shard: a join, a poll and a
	// commit for each of its two groups, and one delivery.
	shardRequests = 7
)

// FinalTime returns how long the consumers may need for their backlog. They read one reply at a time, so the time grows
// when the knob reply-records makes replies smaller than a poll requests. A child is assigned only after its parents are
// committed, so each step from a parent to a child adds an assignment and the requests to the serving region.
func (w *workload) FinalTime() time.Duration {
	var lineage time.Duration
	for home, d := range w.latest {
		step := w.AssignInterval + shardRequests*w.way(home, d.Served)
		lineage = max(lineage, time.Duration(backlogDepth(d.Shards))*step)
	}
	return drainTime*pollMax/time.Duration(min(pollMax, w.ReplyRecords)) + lineage
}

// backlogDepth returns the greatest number of steps from a shard with uncommitted records to one of its descendants.
func backlogDepth(shards []q.State) (depth int) {
	parentsFirst := func(a, b q.State) int { return cmp.Compare(a.Shard.Epoch, b.Shard.Epoch) }
	chain := map[q.Shard]int{} // the length of the longest chain of unfinished shards that ends with this one
	for _, s := range slices.SortedFunc(slices.Values(shards), parentsFirst) {
		steps := 0
		for _, parent := range s.Parents {
			steps = max(steps, chain[parent])
		}
		if steps > 0 || min(cursorOf(s, plainGroup), cursorOf(s, sinkGroup)) < s.End {
			chain[s.Shard] = steps + 1
		}
		depth = max(depth, steps)
	}
	return depth
}

// drain generates a consumer's next request in the final phase. Each consumer continues until both groups have committed the
// whole keyspace, or it has seen no progress for too long. The last consumer of a region then reads the sink.
func (k *consumer) drain(w *workload, c *labs.Client) any {
	k.idle++
	k.skipped = false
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
		own := view{c.Region, c.Region}
		return k.catchUp(c, w.said[own], w.describedRecently(own))
	case k.last && !k.counted:
		return q.Effects{Home: c.Region, After: k.after, Max: effectMax}
	}
	return nil
}

// describedRecently reports whether consumers should keep using the last description of a long lineage. Both the final phase
// and each description grow with the lineage, so the interval between descriptions grows too. It stays well below the time
// without progress after which a consumer gives up.
func (w *workload) describedRecently(v view) bool {
	n := len(w.said[v])
	return n > longLineage && w.now-w.saidAt[v] < min(time.Duration(n)*describedFor, w.SessionTimeout/2)
}

// catchUp returns the next request of a member that has work, according to the last description. If neither has any, each joins
// once to refresh its assignment, and the consumer then describes the keyspace, unless the description is recent.
func (k *consumer) catchUp(c *labs.Client, described []q.State, recent bool) any {
	k.asks++
	if k.asks%lookEvery == 1 && !recent {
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
	if recent {
		k.skipped = true
		return k.members[0].join(c)
	}
	return q.Describe{Home: c.Region}
}

// waits reports whether the consumer should pause after its next request. It does so after a Describe, or the join in its
// place, unless it has just seen progress in its region.
func (k *consumer) waits(describes bool) bool { return (describes || k.skipped) && k.idle > 0 }

// catchUp is like next, but skips polls that would return nothing. It returns nil if no other request is left.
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

// left counts the records of a region's keyspace that its two groups have not committed, according to the last description in
// the final phase.
func (w *workload) left(region string) (n uint64, known bool) {
	shards, known := w.said[view{region, region}]
	for _, s := range shards {
		for _, group := range []string{plainGroup, sinkGroup} {
			n += s.End - min(s.End, cursorOf(s, group))
		}
	}
	return n, known
}

// cursorOf returns a consumer group's cursor in the description of a shard, or 0.
func cursorOf(s q.State, group string) uint64 {
	for _, c := range s.Cursors {
		if c.Group == group {
			return c.Seq
		}
	}
	return 0
}
