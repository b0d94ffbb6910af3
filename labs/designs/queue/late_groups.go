package queue

import (
	"math/rand/v2"
	"time"

	"faultlab/checker/history"
	q "faultlab/nodes/designs/queue"
)

// In some runs, the consumer groups of one keyspace join only after its first records have been mirrored. The sink group then
// falls silent before it has read anything. Its shards must keep every record, even beyond the knob shard-records.

const (
	// lateBy is when the groups join. Mirrors then learn of them within the warm-up, so no promotion can lose them.
	lateBy    = 3200 * time.Millisecond
	lateShare = 10  // one in this many runs has late groups, whatever its knobs
	fewLines  = 500 // a shard exceeds this number of records during a stall
)

// pickLate returns the keyspace whose groups join late, or "". A run always has one if its shards can exceed their limit,
// and if their leaders log the mirrors' progress before the groups join.
func (w *workload) pickLate(r *rand.Rand) string {
	home := w.regions[r.IntN(len(w.regions))]
	if r.IntN(lateShare) == 0 || w.ShardRecords < fewLines && w.ClockStep < lateBy-w.MirrorInterval {
		return home
	}
	return ""
}

// notStarted reports whether the consumers of a region are still waiting to join.
func (w *workload) notStarted(region string) bool {
	return region == w.late && w.phase == history.WarmUp && w.now < lateBy
}

// absent reports whether the late sink group has joined, and now sends no request at all.
func (w *workload) absent() bool {
	return w.joined[consumerGroup{w.late, sinkGroup}] && w.phase != history.Recovery && w.now < w.stallEnd()
}

// withholds reports whether a request is a send that might take a shard beyond its limit before both groups have joined.
// The shard would then be right to drop records. If the send may go ahead, withholds counts its records.
func (w *workload) withholds(body any) bool {
	s, is := body.(q.Send)
	if !is || w.foreign || isInvalid(s) {
		return false
	}
	if w.joined[consumerGroup{s.Home, plainGroup}] && w.joined[consumerGroup{s.Home, sinkGroup}] {
		return false
	}
	quarter := rangeOf(s)
	if w.unkept[quarter]+len(s.Values) > w.ShardRecords {
		return true
	}
	w.unkept[quarter] += len(s.Values)
	return false
}
