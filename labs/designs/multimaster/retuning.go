package multimaster

import (
	"faultlab/internal/retune"
	"faultlab/labs/internal/judging"
)

// retuning returns the knobs that faults may change. The checks have bounds on both sides of analytics-pull-interval,
// split-threshold and split-hot-seconds.
func retuning() retune.Rules {
	return judging.Retuning().With(retune.Rules{
		Highest: []string{
			"gateway-retry", "txn-resolve-timeout", "txn-resend-interval", "txn-retry-window", "feed-retention", "split-drain-timeout",
		},
	})
}
