package queuestages

import (
	"cmp"
	"slices"

	"faultlab/checker/history"
	"faultlab/labs/internal/project/queuestages/msg"
)

// served reports whether an operation succeeded, or was refused as the protocol allows.
func served(op *history.Op) bool {
	return op.Outcome == history.OK || op.Outcome == history.Failed && isRefusal(op.Out)
}

// unearned returns a test for the replies that show no work although some was owed:
//   - an empty read or poll of records that the region must have;
//   - a refusal without a higher sequence number, a newer generation or another owner;
//   - an empty assignment, after no member of the group has got a shard for a whole session without faults.
func (x *index) unearned() func(*history.Op) bool {
	found := map[int]bool{} // by operation
	known := map[replica]watermark{}
	for _, e := range x.extents {
		holder := replica{e.log, e.log.server()}
		if e.isRead {
			holder.group = x.groupAt(e.op)
			after := asRead(e.op.In).After
			found[e.op.Index] = e.end <= after && after < known[holder].before(e.op.Call).value
		}
		known[holder] = known[holder].raised(e.end, e.op)
	}
	owned, newest := map[membership][]string{}, map[string]int{}
	firstEmpty := map[string]*history.Op{} // by consumer group
	for _, a := range x.assignments() {
		newest[a.group] = max(newest[a.group], a.generation)
		if len(a.shards) > 0 {
			owned[a.membership] = a.shards
			delete(firstEmpty, a.group)
		} else if !a.left {
			firstEmpty[a.group] = cmp.Or(firstEmpty[a.group], a.op)
			found[a.op.Index] = a.op.Call > firstEmpty[a.group].Return+sessionMost && x.quiet(a.op)
		}
	}
	return func(op *history.Op) bool {
		if !isRefusal(op.Out) {
			return found[op.Index]
		}
		if send, is := op.In.(msg.Send); is {
			return !x.overtaken(send, op)
		}
		c, claims := claimOf(op.In)
		return !claims || c.generation >= newest[c.group] && slices.Contains(owned[c.membership], c.shard)
	}
}
