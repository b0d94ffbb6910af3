package workload

import (
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
)

// This file has the part of the recovery guarantee that finds keys which stay read-only while other keys can be written, as
// when one shard does not recover. The workload keeps replacing its keys, so no single key shows the whole outage.

// The numbers of failed writes without a success from which the recovery phase continues, and from which a key is stuck.
const (
	suspectAfter = 2
	stuckAfter   = 5
)

// writtenKey returns the key of a write or a compare-and-set.
func writtenKey(op *history.Op) (key int64, ok bool) {
	if in, is := op.In.(cas); is {
		return in.Key, true
	}
	in, is := op.In.(write)
	return in.Key, is
}

// keyWrites follows the writes to keys since some time.
type keyWrites struct {
	serving map[string]bool         // by node: it has acknowledged a write, so it does not reject writes by design
	written map[int64]bool          // by key
	failed  map[int64][]*history.Op // by key, on serving nodes
}

func newKeyWrites() keyWrites {
	return keyWrites{map[string]bool{}, map[int64]bool{}, map[int64][]*history.Op{}}
}

// observe records a completed operation.
func (k keyWrites) observe(op *history.Op) {
	switch key, is := writtenKey(op); {
	case !is:
	case answered(op):
		k.serving[op.Node], k.written[key] = true, true
		delete(k.failed, key)
	case k.serving[op.Node] && !k.written[key]:
		k.failed[key] = append(k.failed[key], new(*op))
	}
}

// lastFailing returns the failed writes of the key that was tried last among those with at least n, or nil.
func (k keyWrites) lastFailing(n int) (last []*history.Op) {
	for _, ops := range k.failed {
		if len(ops) >= n && (last == nil || ops[len(ops)-1].Index > last[len(last)-1].Index) {
			last = ops
		}
	}
	return last
}

// awaited reports whether a key failed so recently that the next key of its shard may be stuck too.
func (k keyWrites) awaited(now time.Duration) bool {
	ops := k.lastFailing(suspectAfter)
	return ops != nil && now-ops[len(ops)-1].Return < rejoinWithin
}

// readOnlyKey judges the writes that started more than s.RecoverWithin after the last heal.
func (s settings) readOnlyKey(h *history.History) history.Result {
	late := newKeyWrites()
	for i := range h.Ops {
		if op := &h.Ops[i]; op.Call > h.Healed+s.RecoverWithin && op.Return < h.End {
			late.observe(op)
		}
	}
	ops := late.lastFailing(stuckAfter)
	if ops == nil || lostNodes(h) {
		return history.Result{}
	}
	first, last := ops[0], ops[len(ops)-1]
	key, _ := writtenKey(last)
	r := history.Refuted([]int{first.Index, last.Index},
		"%s of key %d failed until %s after the last heal, while other keys could be written; the limit is %s%s",
		plural.Count(len(ops), "write"), key, judging.Seconds(last.Call-h.Healed),
		judging.Limit(s.RecoverWithin), errorsOf(ops))
	if last.Call-h.Healed < s.failsAfter() {
		return history.Doubted("%s; %s", r.Reason, raiseRecoverWithin)
	}
	return r.Late(h.Healed, last.Call, last.Call-h.Healed-s.RecoverWithin)
}
