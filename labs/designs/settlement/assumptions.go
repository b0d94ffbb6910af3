package settlement

import (
	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
)

// The assumptions of the ledger's guarantees and checks, beyond those of package standard.
var (
	acceptable = history.Assumption{
		Name: "acceptable",
		Text: "The history shows no cause to reject the request or to void the payment, such as a lack of funds or a compliance rule.",
	}
	firstAttempt = history.Assumption{Name: "first-attempt", Text: "The request does not repeat a payment that was already accepted."}
	longLived    = history.Assumption{
		Name: "long-lived", Text: "A payment that expires had a lifetime of at least " + judging.Limit(paymentTime) + ".",
	}
	logsRead   = history.Assumption{Name: "logs-read", Text: "The auditors have read the parts of the logs that hold the payment."}
	hasEntries = history.Assumption{
		Name: "has-entries", Text: "A replica that rejects a read is not fetching entries after a fault.",
	}
	earlyGateway = history.Assumption{
		Name: "early-gateway",
		Text: "A request that is sent to a third node could have been served by one of the first two. " +
			"The client's timeouts leave the third node only 200 ms.",
	}
	accurateClocks = history.Assumption{
		Name: "accurate-clocks",
		Text: "A payment that expires had at least " + judging.Limit(paymentTime) + " after subtracting the clocks' error.",
	}
	reachesParticipants = history.Assumption{
		Name: "reaches-participants",
		Text: "An accepted payment can reach its shards and services, by A8's assumptions about nodes and links.",
	}
	payable = history.Assumption{
		Name: "payable", Unit: "payment",
		Text: "The payment has its funds, is allowed by the rules, has an amount that can be converted, and has a " +
			"lifetime of at least " + judging.Limit(judging.Recovery) + ".",
	}
	oneReconciliation = history.Assumption{
		Name: "one-reconciliation",
		Text: "A reconciliation does not overlap another one.",
	}
	fewHandOvers = history.Assumption{
		Name: "few-hand-overs",
		Text: "Changes of leader leave enough of the client's deadline for the request.",
	}
	notReadingEntries = history.Assumption{
		Name: "no-bulk-read",
		Text: "The request does not read ledger entries. Of those reads, only some must succeed.",
	}
	canScrub = history.Assumption{
		Name: "can-scrub", Unit: "replica",
		Text: "The replica was never damaged, the auditors read its shard's whole log, and a full scrub fits between the" +
			" last heal and the end of the run.",
	}
	healthyEngine = history.Assumption{
		Name: "healthy-engine", Unit: "quote",
		Text: "No fault has hit the FX engine since one rate lifetime before it first quoted the rate.",
	}
	knownSource = history.Assumption{
		Name: "known-source",
		Text: "Only one client has switched the source of rates off or on, and its last request was acknowledged.",
	}
	undamaged = history.Assumption{
		Name: "undamaged",
		Text: "A requested scrub finds no damage. Otherwise it need not read every entry.",
	}
	observedEnd = history.Assumption{
		Name: "observed-end", Unit: "shard",
		Text: "The auditors read the shard's log to its end, late enough after the last heal for a due compaction to be" +
			" logged.",
	}
	agedInUptime = history.Assumption{
		Name: "aged-in-uptime", Unit: "shard",
		Text: "The oldest segment is 25% older than the retention period even without clock drift, and without the " +
			"log's pauses of over 500 ms in which the leader may have changed.",
	}
	segmentExported = history.Assumption{
		Name: "exported", Unit: "shard",
		Text: "The oldest segment is not waiting for an export.",
	}
)
