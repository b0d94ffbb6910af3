package settlement_test

import (
	"testing"
	"time"

	"faultlab/labs"
)

func TestChecksReadTheReplies(t *testing.T) {
	trial.Replies(t, map[string]string{
		"conflict.why":                     "it is for people",
		"no_quote.why":                     "it is for people",
		"reconciled.breaks[].matched=true": "only nodes use it, and clients ignore it",
	}, labs.Options{Seed: 1, Time: 20 * time.Second})
}
