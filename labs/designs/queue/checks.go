package queue

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/internal/anomaly"
	"faultlab/labs"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/standard"
	"faultlab/nodes/replicated"
)

// checks returns the implementation checks whose ids start with Q.
func (j *judge) checks() []labs.Guarantee {
	all := slices.Concat(
		ofClass(labs.ClassSafety, slices.Concat(j.replyChecks(), j.mirrorChecks(), j.shardChecks())),
		ofClass(labs.ClassBudget, j.latencyChecks()), j.raftChecks(),
	)
	for i := range all {
		all[i].Tier = max(all[i].Tier, labs.TierImplementation)
	}
	return all
}

// statement formats the statement of a check. It prints durations as limits.
func statement(format string, args ...any) string {
	for i, a := range args {
		if d, is := a.(time.Duration); is {
			args[i] = judging.Limit(d)
		}
	}
	return fmt.Sprintf(format, args...)
}

// replyChecks returns the checks of the replies that producers and consumers get.
func (j *judge) replyChecks() []labs.Guarantee {
	return []labs.Guarantee{
		{
			ID: "Q23", Name: "shared-evenly", Since: 2, Inside: true,
			Statement: statement("In each generation of a consumer group, each shard is assigned to one consumer. The "+
				"numbers of shards per consumer differ by at most 1. Without faults or leader changes, a consumer "+
				"that leaves is removed within %s.", leftWithin),
			Checker: checker.Func(j.shared),
		}, {
			ID: "Q25", Name: "remembers-sends", Since: 2,
			Statement: statement("A retry of one of a producer's last %d sends returns the original offset, even if the "+
				"quota is full.", j.DedupWindow),
			Checker: checker.Func(j.recalled),
		}, {
			ID: "Q41", Name: "cursors-are-current", Class: labs.ClassLiveness,
			Statement: statement("Without faults, a consumer group's committed offsets are at most %s stale, both in "+
				"the reply to a joining consumer and in other regions' mirrors.",
				j.cursorAge()),
			Assumptions: exempt.Assuming(noPromotion, faultFree, intactMirror),
			Checker:     checker.Func(j.resumed),
		},
	}
}

// mirrorChecks returns the checks of mirrors and promotions.
func (j *judge) mirrorChecks() []labs.Guarantee {
	return []labs.Guarantee{
		{
			ID: "Q12", Name: "bounded-lag", Class: labs.ClassLiveness,
			Statement: statement("From %s after a fault, a shard's mirror in another region lags by at most %s. "+
				"A mirror understates its lag by no more than the recent error of its region's clocks.", j.healthy, j.lagBound),
			Assumptions: exempt.Assuming(faultFree, noPromotion, intactMirror),
			Checker:     checker.Func(j.lag),
		}, {
			ID: "Q37", Name: "takeover-waits", Class: labs.ClassLiveness, Since: 4, Timed: true, Inside: true,
			Statement: statement("Even with force, a promote request waits for the old region's records: if the "+
				"failover completes within %s of that request, it loses no acknowledged record. If the old region is "+
				"cut off, a forced failover completes within %s, and any other is refused by then. The drift of "+
				"clocks widens both limits, and their jumps do not.",
				j.waitsLeast(), j.waitsMost()),
			Assumptions: exempt.Assuming(lastingCut),
			Checker:     checker.Func(j.promotionWaits),
		}, {
			ID: "Q40", Name: "repairs-corruption",
			Statement: "When the workload corrupts a record in a shard's mirror, comparing the mirror with the shard " +
				"finds that record.",
			Checker: checker.Func(j.repairs),
		},
	}
}

// shardChecks returns the checks of splits, merges, retention and admin operations.
func (j *judge) shardChecks() []labs.Guarantee {
	return []labs.Guarantee{
		{
			ID: "Q19", Name: "bounded-retention", Since: 1, Inside: true,
			Statement: statement("A record is kept for at least %s, and until a consumer has committed it. Only a "+
				"lowered shard-records drops it earlier. If all consumer groups committed the record at least %s ago, "+
				"it is dropped by the age of %s, plus %s per leader change. The drift of clocks widens both limits, "+
				"and their jumps do not. Time under other faults does not count towards the second.",
				j.keptLeast(), j.droppedAfter(), j.Retention+j.clockLag(), j.clockLag()),
			Assumptions: exempt.Assuming(settledShard, agedWithoutFaults, commitsKept),
			Checker: checker.All{
				judging.Naming(anomaly.KeptTooLong, j.kept), judging.Naming(anomaly.DroppedEarly, j.droppedEarly),
			},
		}, {
			ID: "Q20", Name: "done-in-calm", Class: labs.ClassLiveness, Since: 1, Inside: true,
			Statement: statement("After the last fault, an admin operation completes within %s. So does each step "+
				"of the removal of a lost region. An acknowledged request to merge shards, or to resend records after "+
				"a failover, has taken effect.", j.doneWithin()),
			Checker: checker.All{
				judging.Naming(anomaly.Unfinished, j.done),
				judging.Naming(anomaly.NoEffect, j.united), judging.Naming(anomaly.NoEffect, j.resent),
			},
		}, {
			ID: "Q21", Name: "split-with-cause", Class: labs.ClassBudget, Since: 1, Inside: true,
			Statement: statement("Shards are split automatically only under high load, and merged automatically only "+
				"under low load. Two shards that were split from the same initial shard are merged once both have had "+
				"low load for %s, and the right one for %s more.", j.mergedBy(), j.LoadWindow),
			Assumptions: exempt.Assuming(automaticChange, noPendingUndo, knownLoad, steadyKeyspace, freeNeighbour),
			Checker:     checker.Func(j.balanced),
		}, {
			ID: "Q29", Name: "drops-what-is-old", Class: labs.ClassLiveness, Since: 2, Inside: true,
			Statement: statement("After recovery, a shard drops a record once all consumer groups committed it %s ago "+
				"and it is %s old. Age is measured by a replicated clock, which falls behind by at most %s per "+
				"leader. A mirror drops the record at most %s after its shard does. This also holds after the "+
				"permanent loss of a minority of each group, or the removal of a lost region.",
				j.droppedAfter(), j.Retention+j.ClockStep, j.clockLag(), j.mirroredBy()),
			Assumptions: exempt.Assuming(noPromotion, sameGeneration, commitsKept, steadyLeader, recentRecord),
			Checker:     checker.Func(j.dropped),
		}, {
			ID: "Q38", Name: "halves-apart", Class: labs.ClassBudget, Since: 4, Inside: true,
			Statement: "A shard is split at the middle of its hash range, or of the requested range. Without faults, " +
				"the halves go to different Raft groups, unless every other group already serves more shards.",
			Assumptions: exempt.Assuming(isolatedSplit),
			Checker:     checker.Func(j.halved),
		}, {
			ID: "Q39", Name: "seals-agree", Inside: true,
			Statement: "In a split or merge, all replicas end the old shard at the same offset and agree on the new " +
				"shards. No new shard is served before the old shards have ended. Replies give the true end, seal, " +
				"parents and Raft group of a shard. They overstate neither a committed offset nor a record's age.",
			Checker: checker.All{
				judging.Naming(anomaly.DivergentReplicas, j.sealsAgree), judging.Naming(anomaly.WrongReply, j.endsAreTrue),
				judging.Naming(anomaly.WrongReply, j.lineageIsTrue), judging.Naming(anomaly.WrongReply, listsAreComplete),
			},
		},
	}
}

// latencyChecks returns the latency and message budgets.
func (j *judge) latencyChecks() []labs.Guarantee {
	return []labs.Guarantee{
		{
			ID: "Q10", Name: "no-remote-dependency",
			Statement: statement("While links between regions are cut or slow, or other clients have crashed, 95%% of local sends "+
				"take at most %s longer than without faults.", localSlack),
			Exercised:   affectsFarLinks,
			Assumptions: exempt.Assuming(noOtherFault, servedAtHome, sendSucceeds),
			Checker:     checker.Func(j.independentSends),
		}, {
			ID: "Q17", Name: "prompt-in-calm", Since: 1, Timed: true, Inside: true,
			Statement: statement("From %s after the last fault, requests complete within three round trips to the "+
				"serving region plus %s. This holds for 99%% of sends, for 99%% of polls, commits and deliveries, and "+
				"for 96%% of consumer joins. The first polls of a shard get %s more, and a rejected send gets two "+
				"more round trips between regions. Nodes exchange at most %d "+
				"messages per second, plus %d per request and %d per failover request. At most 5%% of polls and "+
				"commits are rejected, not counting consumers whose group changed since they last joined. The median "+
				"replication lag between regions is at most %s.",
				judging.Recovery, promptWithin, j.ShardRetry, j.perSecond(), perRequest, perPromotion, j.medianLag()),
			Assumptions: exempt.Assuming(noPromotion, steadyGroup, intactMirror, knownLag),
			Checker: checker.All{
				j.prompt("sends", 990, 50, sending),
				j.prompt("polls, commits and deliveries", 990, 50, j.polling),
				j.prompt("joins", 960, 20, joining),
				judging.Supplementary(checker.Func(j.traffic)),
				judging.Supplementary(judging.Naming(anomaly.FalseRejection, j.seldomRefused)),
				judging.Supplementary(checker.Func(j.young)),
			},
		}, {
			ID: "Q24", Name: "polls-wait", Since: 2, Timed: true,
			Statement: statement("Without faults, a long poll waits until a record arrives or its time is up. The median delay from "+
				"a record's acknowledgement to the poll's reply is at most %s.", wokenUsual),
			Assumptions: exempt.Assuming(noPromotion),
			Checker:     checker.Func(j.waited),
		}, {
			ID: "Q27", Name: "each-gateway-serves", Class: labs.ClassLiveness, Since: 2, Timed: true, Inside: true,
			Statement: statement("From %s after the last fault, each gateway node replies to every request, except a "+
				"poll that spans two leader changes. From %s after the last fault, each gateway's median latency for "+
				"each request type is at most three round trips plus %s.",
				j.aloneAfter, judging.Recovery, usually),
			Assumptions: exempt.Assuming(noPromotion, knownOutcome, oneHandOver),
			Checker: checker.All{
				judging.Naming(anomaly.HighLatency, j.eachKind), judging.Naming(anomaly.NoReply, j.heard),
			},
		}, {
			ID: "Q28", Name: "changes-hands-at-once", Since: 2, Timed: true, Inside: true,
			Statement: statement("After recovery, a shard created by a split or merge is served within %s after the "+
				"old shard ends, plus %s for each change of leader in either shard's Raft group meanwhile. "+
				"A failover to another region completes within %s. That region serves the new shards "+
				"within %s of learning of the failover, or one retry later if the old shard was empty. Leaders change "+
				"only on request.",
				handedWithin, j.Tick, j.MirrorLag, servedWithin),
			Assumptions: exempt.Assuming(singleChange),
			Checker:     checker.Func(j.changes),
		}, {
			ID: "Q34", Name: "leaders-are-followed", Since: 3, Timed: true, Inside: true,
			Statement: statement("The median time to replace a failed leader is at most %s, if no other fault is active. "+
				"After recovery, no mirror reports a lag above %s, except within %s of a split, merge or change of leader.",
				j.medianElection(), j.reportedLag(), j.caughtUp()),
			Assumptions: exempt.Assuming(isolatedCrash, intactMirror, knownLag),
			Checker:     checker.Func(j.followed),
		}, {
			ID: "Q36", Name: "says-that-it-cannot", Since: 4, Timed: true, Tier: labs.TierAdvisory,
			Statement: statement("A running gateway node replies to a read within %s, even if it can reach no other "+
				"node. Without faults, it rejects an invalid request within three round trips plus %s. Rejecting an "+
				"invalid poll or commit may take %d more round trips.",
				requestDeadline, promptWithin, 2*j.perRegion),
			Assumptions: exempt.Assuming(faultFree, noPromotion),
			Checker:     checker.Func(j.says),
		},
	}
}

// raftChecks returns the checks of the consensus groups.
func (j *judge) raftChecks() []labs.Guarantee {
	shared := standard.Raft(j.topology, j.groups, standard.RaftIDs{Votes: "Q31", KeepUp: "Q32"})
	for i := range shared {
		shared[i].Since = 3
	}
	return append(shared, labs.Guarantee{
		ID: "Q22", Name: "same-state", Class: labs.ClassSafety, Since: 2, Inside: true,
		Statement: statement("Replicas that have applied the same entries have the same state, whether or not they started from a "+
			"snapshot. After the last fault, every replica takes a requested snapshot within %s.", snapshotWithin),
		Checker: checker.All{
			judging.Naming(anomaly.DivergentReplicas, checker.Digests{View: states, AtLeast: 10}.Check),
			judging.Naming(anomaly.NoEffect, j.snapshots),
		},
	}, labs.Guarantee{
		ID: "Q30", Name: "one-leader-a-term", Class: labs.ClassSafety, Since: 3, Inside: true,
		Statement: "Each Raft term has at most one leader, and the terms in which a node leads a group only increase.",
		Checker:   checker.Func(standard.OneLeader),
	}, labs.Guarantee{
		ID: "Q43", Name: "logs-are-compacted", Class: labs.ClassBudget, Since: 3, Timed: true, Inside: true,
		Statement: statement("A replica compacts its Raft log within 1 s once the log holds over %d entries.",
			judging.LogLimit(j.own(replicated.SnapshotEntries).Int(j.topology), 0)),
		Assumptions: exempt.Assuming(judging.LogOutweighsSnapshot, judging.NoDownload),
		Checker:     checker.Func(j.compacted),
	})
}
