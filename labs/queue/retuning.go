package queue

import (
	"faultlab/internal/retune"
	"faultlab/labs/internal/judging"
)

// retuning returns the knobs that faults may change. The checks have bounds on both sides of the other periods, and of
// merge-rate.
func retuning() retune.Rules {
	return judging.Retuning().With(retune.Rules{
		Highest: []string{"gateway-retry", "clock-step", "shard-retry", "max-shards", "mirror-batch", "reply-bytes"},
		Lowest:  []string{"dedup-window", "producer-expiry", "split-rate", "resend-batch", "reply-records"},
	})
}
