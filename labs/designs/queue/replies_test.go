package queue_test

import (
	"testing"
	"time"

	"faultlab/labs"
)

func TestChecksReadTheReplies(t *testing.T) {
	trial.Replies(t, map[string]string{
		"done.lossy=true":     "it says only that records may be missing, and costs the operator a needless report",
		"effected.more=false": "the protocol lets a node omit it; Q15 reports the effects that a client then misses",
		"not_yet.behind":      "it only shows the progress of a failover; the operator waits for done",
		"reconciled.compared": "it is only informative; Q40 requires that a comparison finds a corrupted record",
		"remove_region done":  "only a run that loses a region permanently sends the request",
	}, labs.Options{Seed: 1, Time: 20 * time.Second}, labs.Options{Seed: 2, Time: 20 * time.Second})
}
