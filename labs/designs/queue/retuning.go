package queue

import (
	"faultlab/internal/retune"
	"faultlab/labs/internal/judging"
)

// retuning returns the rules for the knobs. Faults cannot change merge-rate and the other periods, because the checks have
// bounds on both sides of them.
func retuning() retune.Rules {
	return judging.Retuning().With(retune.Rules{
		Highest: []string{"gateway-retry", "clock-step", "shard-retry", "max-shards", "mirror-batch", "reply-bytes"},
		Lowest:  []string{"dedup-window", "producer-expiry", "split-rate", "resend-batch", "reply-records"},
		Tiny:    []string{"shard-records"},
	})
}
