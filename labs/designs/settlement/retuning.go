package settlement

import (
	"faultlab/internal/retune"
	"faultlab/labs/internal/judging"
)

// retuning returns the knobs that faults may change. The checks have bounds on both sides of the other periods, and of
// kept-segments.
func retuning() retune.Rules {
	return judging.Retuning().With(retune.Rules{
		Highest: []string{"early-reply-delay", "scrub-interval"},
		Lowest:  []string{"idempotency-window", "quote-lifetime", "quote-timeout", "query-delay"},
	})
}
