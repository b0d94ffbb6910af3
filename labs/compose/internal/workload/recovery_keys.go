package workload

import (
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
)

// This file has the part of the recovery guarantee that finds keys which stay read-only while other keys can be written, as
// when one shard does not recover. The workload keeps replacing its keys, so no single key shows the whole outage.

// stuckAfter is the number of failed writes without a success that make a key stuck.
const stuckAfter = 5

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
	switch in, is := op.In.(write); {
	case !is:
	case op.Outcome == history.OK:
		k.serving[op.Node], k.written[in.Key] = true, true
		delete(k.failed, in.Key)
	case k.serving[op.Node] && !k.written[in.Key]:
		k.failed[in.Key] = append(k.failed[in.Key], new(*op))
	}
}

// lastStuck returns the failed writes of the stuck key that was tried last, or nil.
func (k keyWrites) lastStuck() (last []*history.Op) {
	for _, ops := range k.failed {
		if len(ops) >= stuckAfter && (last == nil || ops[len(ops)-1].Index > last[len(last)-1].Index) {
			last = ops
		}
	}
	return last
}

// awaited reports whether a key was stuck so recently that the next key of its shard may be stuck too.
func (k keyWrites) awaited(now time.Duration) bool {
	ops := k.lastStuck()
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
	ops := late.lastStuck()
	if ops == nil {
		return history.Result{}
	}
	first, last := ops[0], ops[len(ops)-1]
	r := history.Refuted([]int{first.Index, last.Index},
		"%s of key %d failed until %s after the last heal, while other keys could be written; the limit is %s%s",
		judging.Count(len(ops), "write"), last.In.(write).Key, judging.Seconds(last.Call-h.Healed),
		judging.Limit(s.RecoverWithin), errorsOf(ops))
	if last.Call-h.Healed < s.failsAfter() {
		return history.Doubted("%s; %s", r.Reason, raiseRecoverWithin)
	}
	return r.Late(h.Healed, last.Call, last.Call-h.Healed-s.RecoverWithin)
}
