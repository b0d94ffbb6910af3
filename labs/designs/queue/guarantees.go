package queue

import (
	"cmp"
	"slices"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/anomaly"
	"faultlab/labs"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
)

// guarantees returns the queue's guarantees and implementation checks, in the order of their ids.
func guarantees(t nodes.Topology) []labs.Guarantee {
	j := newJudge(t)
	safety := slices.Concat(j.safety(), j.replyGuarantees(), j.failoverGuarantees())
	numbered := slices.Concat(ofClass(labs.ClassSafety, safety), j.checks())
	slices.SortFunc(numbered, func(a, b labs.Guarantee) int {
		return cmp.Or(cmp.Compare(len(a.ID), len(b.ID)), cmp.Compare(a.ID, b.ID))
	})
	all := slices.Concat(numbered, j.availability(), j.recovery())
	for i := range all {
		all[i].Under = everything
		j.allowForQuota(&all[i])
	}
	return all
}

// ofClass gives a class to the guarantees that declare no other.
func ofClass(class labs.Class, all []labs.Guarantee) []labs.Guarantee {
	for i := range all {
		all[i].Class = cmp.Or(all[i].Class, class)
	}
	return all
}

// safety returns the guarantees about records, cursors and mirrors.
func (j *judge) safety() []labs.Guarantee {
	received := func(group string) checker.Checker {
		return j.without(group, "group "+group+" received all %s", "reached the consumers",
			checker.CommitAhead, checker.LostWrite, checker.Unseen)
	}
	return []labs.Guarantee{
		{
			ID: "Q1", Name: "durable-ack",
			Statement: "Every acknowledged record is eventually polled at the offset that its producer was given, " +
				"unless a failover to another region left the record out of the log.",
			Checker: judging.First{
				j.without("", "all %s were polled at their offsets", "polled at their offsets",
					checker.LostWrite, checker.Unseen),
				judging.Naming(anomaly.TruncatedLog, j.complete),
			},
		}, {
			ID: "Q2", Name: "position-agreement", Basic: true,
			Statement: "An offset of a shard holds the same record for every producer, consumer and region, at all times.",
			Checker:   withShardLogs(checker.Func(j.agreement)),
		}, {
			ID: "Q4", Name: "real-time-fifo-per-key",
			Statement: "If a send was acknowledged before another send to the same key started, it comes first in the log.",
			Checker:   withKeyLogs(checker.Func(j.fifo)),
		}, {
			ID: "Q5", Name: "producer-order-and-dedup",
			Statement: "A producer's sends are appended once, atomically, and in sequence-number order, however often " +
				"they are retried before the producer's deduplication state expires.",
			Checker: judging.First{
				judging.Naming(anomaly.OutOfOrder, j.producerOrder),
				j.without(unexpired, "none of %s was appended twice", "appended once",
					checker.DuplicateValue, checker.InconsistentOffsets),
			},
		}, {
			ID: "Q6", Name: "no-phantom", Basic: true,
			Statement: "Every record in the log was sent by a client, with that key, before it was polled. A rejected " +
				"send never appears in the log.",
			Checker: checker.NonVacuous{
				Checker: judging.First{
					j.without(unexpired, "all %s were sent before they were polled", "polled, all sent first",
						checker.AbortedRead, checker.PhantomRead, checker.FutureRead),
					checker.Func(j.refusedAreAbsent),
					judging.Naming(anomaly.WrongRecord, j.keysAsSent),
				},
				Needs: []checker.Need{checker.Ops("refused sends", func(op *history.Op) bool {
					return isSend(op) && op.Outcome == history.Failed
				}, 1)},
			},
		}, {
			ID: "Q7", Name: "at-least-once", IgnoresLateReplies: true,
			Statement: "Every consumer group receives every acknowledged record before the group's committed offset " +
				"moves past that record.",
			Checker: judging.First{
				received(plainGroup), received(sinkGroup), judging.Naming(anomaly.CursorAhead, j.cursors),
			},
		}, {
			ID: "Q8", Name: "cursor-fencing",
			Statement: "Between region failovers, a consumer group's committed offset never decreases. A shard " +
				"rejects polls and commits of generations it knows are outdated. It does not check the consumer's name. " +
				"If consumers use only their assigned shards, a shard serves one consumer per generation.",
			Checker: withCursors(judging.First{
				checker.Func(j.fencing),
				judging.Naming(anomaly.NonmonotonicRead, checker.Monotonic{View: j.forward, AtLeast: 50}.Check),
			}),
		}, {
			ID: "Q9", Name: "split-safety",
			Statement: "Splitting or merging shards preserves order. The old shards accept no more records. A " +
				"consumer group reads the new shards only after committing all records of the old ones.",
			Checker: judging.First{
				judging.Naming(anomaly.OutOfOrder, j.opened), judging.Naming(anomaly.UnfencedWrite, j.sealed),
			},
		}, {
			ID: "Q11", Name: "mirror-is-a-prefix",
			Statement: "At all times, each region's mirror of a shard is a prefix of that shard.",
			// The checksums are further evidence, where nodes emit them.
			Checker: judging.First{
				checker.Func(j.mirrored), judging.Naming(anomaly.DivergentReplicas, j.equalChecksums),
			},
			Assumptions: exempt.Assuming(intactRecords),
		}, {
			ID: "Q14", Name: "reconciliation-conserves",
			Statement: "After recovery, all regions have the same log. Each acknowledged record is either in that log " +
				"or reported as left out by a region failover.",
			Checker: judging.First{
				checker.Func(j.conserved), judging.Naming(anomaly.ReplicaLag, j.everywhere), checker.Func(j.alike),
			},
		}, {
			ID: "Q15", Name: "effective-once",
			Statement: "Each acknowledged record takes effect exactly once at the idempotent sink, however often it is delivered.",
			Checker:   checker.Func(j.once),
		},
	}
}

// replyGuarantees returns the guarantees about single replies.
func (j *judge) replyGuarantees() []labs.Guarantee {
	return []labs.Guarantee{
		{
			ID: "Q3", Name: "dense-monotone-seq",
			Statement: "The offsets of a shard are 1, 2, 3 and so on. A poll or read returns the records that follow the " +
				"requested offset, in order and without a gap.",
			Checker: checker.All{
				judging.Naming(anomaly.WrongReply, j.dense),
				j.without("", "polls returned %s without skipping or repeating any", "polled in sequence",
					checker.PollBackIn, checker.PollSkipIn),
			},
		}, {
			ID: "Q16", Name: "refused-with-cause", Since: 1, WholeRun: true, // a later reply may show the generation
			Statement: "A send is rejected only if its producer has already used a higher sequence number. A poll is " +
				"rejected only if its consumer group has a newer generation. A built-in node rejects a valid admin " +
				"request only for a documented cause.",
			Checker: checker.Func(j.caused),
		}, {
			ID: "Q18", Name: "answer-to-its-question", Since: 1,
			Statement: "Every reply has the type that its request expects, and covers the requested keyspace, shard and " +
				"offsets. An invalid request never succeeds, and neither does a send that reuses a sequence number " +
				"for another value.",
			Checker: judging.Naming(anomaly.WrongReply, j.fits),
		}, {
			ID: "Q33", Name: "undone-is-undone", Since: 3,
			Statement: "If a send went to one gateway only, and that gateway reported it as not applied, it is never applied later.",
			Checker:   checker.Func(j.undone),
		}, {
			ID: "Q42", Name: "deliveries-are-counted",
			Statement: "Without faults, the idempotent sink never reports the first delivery of a record as a " +
				"duplicate.",
			Checker: checker.Func(j.counted),
		}, {
			ID: "Q46", Name: "admin-replies-are-true", Since: 8, WholeRun: true,
			Statement: "A final reply to a split, a merge or a transfer of leadership was true at some time during " +
				"its request, whatever the faults.",
			Checker: checker.All{
				judging.Naming(anomaly.NoEffect, j.boundariesAreTrue),
				checker.Func(judging.GroupReplies{Groups: j.groups, Request: asHandOver}.Check),
			},
		},
	}
}

// failoverGuarantees returns the guarantees about promotions.
func (j *judge) failoverGuarantees() []labs.Guarantee {
	return []labs.Guarantee{
		{
			ID: "Q13", Name: "fenced-promotion",
			Statement: "All nodes agree on each failover of a keyspace to another region. A node that knows of a " +
				"failover acknowledges no more writes for the old region. The old region reports every acknowledged " +
				"record that the failover left out of the log.",
			Checker: checker.Func(j.fenced),
		}, {
			ID: "Q26", Name: "planned-promotion", Since: 2,
			Statement: "A planned failover to another region loses no acknowledged record if one node of the old region " +
				"stays reachable, however far the new region is behind. If the new region has all records up to the " +
				"previous failover, it continues the shards which that failover created. If a failover request " +
				"gets done, the region serves the keyspace. The failovers, serving regions, mirrors and left-out " +
				"offsets that replies name are real.",
			Checker: checker.All{
				judging.Naming(anomaly.LossyFailover, j.planned), judging.Naming(anomaly.LossyFailover, j.promotionsDone),
				judging.Naming(anomaly.WrongReply, j.generationsAreTrue), judging.Naming(anomaly.WrongReply, j.tailsAreTrue),
			},
		}, {
			ID: "Q35", Name: "sends-stay-whole", Since: 4,
			Statement: "The records of one send stay together: neither a shard's mirror nor a shard truncated by a " +
				"failover ends in the middle of a send.",
			Checker: checker.Func(j.torn),
		}, {
			ID: "Q44", Name: "losses-are-reported", Since: 7,
			Statement: "If a failover request gets done, no acknowledged record was left out unless lossy is set. " +
				"A report counts every failover that preceded its request.",
			Checker: checker.Func(j.lossesAreReported),
		}, {
			ID: "Q45", Name: "loss-needs-force", Since: 8,
			Statement: "A failover leaves out no acknowledged record unless a request forced it.",
			Checker:   checker.Func(j.lossesAreForced),
		},
	}
}
