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
)

// rule returns the rule that exempts the requests for which broken is true.
func (j *judge) rule(a history.Assumption, broken func(*facts, *history.Op) bool) exempt.Rule {
	return exempt.Rule{Assumption: a, Broken: func(h *history.History, op *history.Op) bool { return broken(j.facts(h), op) }}
}
