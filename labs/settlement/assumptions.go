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
)
