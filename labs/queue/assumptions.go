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
		Text: "The request has work to do. A superseded send has none, nor has a poll or read for which no record is due, " +
			"or a consumer whose shards belong to others.",
	}
	servedAtHome = history.Assumption{
		Name: "served-at-home",
		Text: "The client's region serves its own keyspace, which has not just failed over.",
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
		Text: "A gateway need not reply to a send, commit, delivery or injected corruption, whose outcome it may not " +
			"know.",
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
		Text: "For the upper limit, the cut lasts from the request to the limit, and only clock faults accompany it.",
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
