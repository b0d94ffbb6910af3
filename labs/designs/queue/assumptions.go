package queue

import (
	"faultlab/checker/history"
	"faultlab/labs/internal/exempt"
)

// The assumptions of the queue's guarantees and checks, beyond those of package standard.
var (
	noPromotion = history.Assumption{
		Name: "no-promotion", Text: "The keyspace is not failing over to another region, and has not just done so.",
	}
	noPromotionRequest = history.Assumption{
		Name: "no-promotion-request",
		Text: "No request for a failover to another region is pending. Such a request stops sends even if it never completes.",
	}
	hasWork = history.Assumption{
		Name: "has-work",
		Text: "The request has work to do: a send is not superseded, a record is due for a poll or read, and a " +
			"consumer's shards do not belong to others.",
	}
	servedAtHome = history.Assumption{
		Name: "served-at-home",
		Text: "The client's region serves its own keyspace, which has not just failed over.",
	}
	inOrder = history.Assumption{
		Name: "in-order",
		Text: "If a request to another region gets no reply, no fault reordered messages between the two regions during " +
			"the request. Reordering can delay messages beyond the client's timeout.",
	}
	knowsPromotions = history.Assumption{
		Name: "knows-promotions",
		Text: "The region has had the chance to learn of its keyspace's last failover.",
	}
	faultFree = history.Assumption{
		Name: "fault-free",
		Text: "No fault that could delay the work is active, or has just ended.",
	}
	intactMirror = history.Assumption{
		Name: "intact-mirror",
		Text: "The mirror is not being repaired after the workload corrupted it.",
	}
	intactRecords = history.Assumption{
		Name: "intact-records", Unit: "checksum",
		Text: "The checksum includes no record that the workload has corrupted and that is not yet due to be repaired.",
	}
	knownLag = history.Assumption{
		Name: "known-lag",
		Text: "No leader or shard has just changed, after which a mirror may not know its lag.",
	}
	steadyGroup = history.Assumption{
		Name: "steady-consumers",
		Text: "For the share of rejections, the consumer group has not changed since the consumer last joined.",
	}
	knownOutcome = history.Assumption{
		Name: "known-outcome",
		Text: "The request is not a send, commit, delivery or injected corruption. A gateway may not know the outcome " +
			"of those, and then does not reply.",
	}
	oneHandOver = history.Assumption{
		Name: "one-hand-over",
		Text: "A poll spans at most one change of leader, because its wait restarts at each leader.",
	}
	isolatedPromotion = history.Assumption{
		Name: "isolated-promotion", Unit: "failover",
		Text: "No second failover of the keyspace interferes, and no fault other than a partition between regions.",
	}
	reachesServer = history.Assumption{
		Name: "reaches-server",
		Text: "No link is cut between the client's region and the new serving region.",
	}
	singleChange = history.Assumption{
		Name: "single-change", Unit: "shard change",
		Text: "The keyspace has no other failover within 1 s. For the duration of a failover, no leader changes " +
			"meanwhile.",
	}
	isolatedCrash = history.Assumption{
		Name: "isolated-failure", Unit: "node failure",
		Text: "No other fault overlaps the time for the election.",
	}
	lastingCut = history.Assumption{
		Name: "lasting-cut", Unit: "failover",
		Text: "The old region stays cut off from the request until the upper limit, and no other fault except a clock " +
			"fault is active. The lower limit holds regardless.",
	}
	automaticChange = history.Assumption{
		Name: "unrequested", Unit: "shard change",
		Text: "No client has just requested a split or merge in the keyspace, and no fault has just requested one in " +
			"any keyspace.",
	}
	noPendingUndo = history.Assumption{
		Name: "no-pending-undo", Unit: "shard change",
		Text: "No undo of a requested split or merge in the keyspace is still being retried.",
	}
	knownLoad = history.Assumption{
		Name: "known-load", Unit: "shard change",
		Text: "The history shows the load that the leader measured. No resend, pause or delay shortly precedes a split." +
			" No fault shortly precedes a merge, and the merge time is well over two load windows.",
	}
	steadyKeyspace = history.Assumption{
		Name: "steady-keyspace", Unit: "keyspace",
		Text: "No fault, failover, change of leader or resend falls into the time in which shards with low load must be" +
			" merged.",
	}
	freeNeighbour = history.Assumption{
		Name: "free-neighbour", Unit: "shard pair",
		Text: "The right shard is not waiting to merge with its own right neighbour, which is neither new nor under low" +
			" load.",
	}
	isolatedSplit = history.Assumption{
		Name: "isolated-split", Unit: "split",
		Text: "No fault, failover or other change of the keyspace's shards is close to the split, and both halves are " +
			"served before the run ends.",
	}
	settledShard = history.Assumption{
		Name: "settled-shard", Unit: "shard observation",
		Text: "The keyspace has not just failed over. A mirror counts a record's age from its arrival.",
	}
	agedWithoutFaults = history.Assumption{
		Name: "aged-without-faults", Unit: "shard observation",
		Text: "The record is overdue even without the time under faults and the allowance for changes of leader.",
	}
	commitsKept = history.Assumption{
		Name: "commits-kept", Unit: "shard observation",
		Text: "No failover may have lost a consumer group's commit of the record.",
	}
	steadyLeader = history.Assumption{
		Name: "steady-leader", Unit: "shard observation",
		Text: "The shard's leader has been in office for one step of the replicated clock and one election.",
	}
	sameGeneration = history.Assumption{
		Name: "same-generation", Unit: "shard observation",
		Text: "The mirror and the region that dropped the record know of the same failovers.",
	}
	recentRecord = history.Assumption{
		Name: "recent-record", Unit: "shard observation",
		Text: "For the bound on the replicated clock, the shard's oldest record was acknowledged after recovery.",
	}
	noOtherFault = history.Assumption{
		Name: "no-other-fault",
		Text: "No fault outside the stated scenario is active during the send, or was healed in the last 3 s. Faults " +
			"between regions and crashes of clients are separate scenarios.",
	}
	sendSucceeds = history.Assumption{
		Name: "acknowledged",
		Text: "The send is acknowledged. The guarantees of availability judge the other sends.",
	}
)

// rule returns the rule that exempts the requests for which broken is true.
func (j *judge) rule(a history.Assumption, broken func(*facts, *history.Op) bool) exempt.Rule {
	return exempt.Rule{Assumption: a, Broken: func(h *history.History, op *history.Op) bool { return broken(j.facts(h), op) }}
}

func (j *judge) withoutWork() exempt.Rule {
	return j.rule(hasWork, func(f *facts, op *history.Op) bool { return f.idle()[op.Index] })
}

func (j *judge) servedElsewhere() exempt.Rule {
	return j.rule(servedAtHome, func(f *facts, op *history.Op) bool { return !f.atHome(op) })
}
