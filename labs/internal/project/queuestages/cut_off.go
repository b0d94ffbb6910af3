package queuestages

import (
	"fmt"
	"maps"
	"slices"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/project/queuestages/msg"
)

// This file has the requests that expose a stale node; see run_cut_off.go in package labs.

// NewWrite returns the only send of a new producer, to a shard of the keyspace of the client's group.
func (w *workload) NewWrite(c *labs.Client) any {
	shards := w.keyspace(w.groupOf(c))
	shard := shards[(clientNumber(c)+int(c.Number))%len(shards)]
	w.sent[shard]++
	return msg.Send{Shard: shard, Producer: fmt.Sprintf("p%d-%d", clientNumber(c), c.Number), Number: 1, Value: "v"}
}

// FollowUps returns the requests that reveal the other state of a group: a commit of the new record by one of its
// owners, reads of the mirrors, and a report.
func (w *workload) FollowUps(write *history.Op) (requests []any) {
	shard, group := write.In.(msg.Send).Shard, w.groupAt(write)
	if owners := w.ownersOf(shard); len(owners) > 0 {
		m := owners[write.Index%len(owners)]
		requests = append(requests, m.commit(shard, withoutEpoch(write.Out).(msg.SendOK).Seq))
	}
	for _, mirror := range w.keyspace(otherGroup(group)) {
		requests = append(requests, msg.Read{Shard: mirror, Max: 1})
	}
	if w.operator != nil && w.operator.home == group {
		requests = append(requests, Report{Home: group})
	}
	return requests
}

// ReadsAfter returns the requests whose replies show the end of a shard, a cursor, or an epoch. A join of a member and a
// commit of position 0 change no assignment and no cursor, so a node may be tempted to treat them as reads.
func (w *workload) ReadsAfter(op *history.Op) (reads []any) {
	switch in := op.In.(type) {
	case msg.Send:
		reads = append(reads, msg.Read{Shard: in.Shard, Max: 1})
		for _, m := range w.ownersOf(in.Shard) {
			reads = append(reads, m.poll(in.Shard, 1))
		}
		return reads
	case msg.Commit:
		in.Seq = 0
		return []any{msg.Join{Group: in.Group, Member: in.Member}, in}
	}
	return []any{op.In}
}

// ownersOf returns, for each consumer group, the consumer that was given a shard in the latest generation, if any.
func (w *workload) ownersOf(shard string) (owners []*consumer) {
	for _, group := range slices.Sorted(maps.Keys(w.members)) {
		var owner *consumer
		for _, m := range w.members[group] {
			later := owner == nil || m.assigned.Generation > owner.assigned.Generation
			if later && slices.Contains(shardsOf(m.assigned), shard) {
				owner = m
			}
		}
		if owner != nil {
			owners = append(owners, owner)
		}
	}
	return owners
}
