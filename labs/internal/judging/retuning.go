package judging

import "faultlab/internal/retune"

// Retuning returns the rules for the knobs that the main designs share. It omits raft-heartbeat, which bounds the lag of replicas
// from one side and their traffic from the other, and gateway-retry, whose bounds depend on the design.
func Retuning() retune.Rules {
	return retune.Rules{
		Highest: []string{
			"raft-election-timeout", "raft-snapshot-entries",
			"raft-append-bytes", "raft-appends-in-flight", "raft-catch-up-entries", "raft-entries-in-flight", "raft-batch-requests",
		},
		Lowest: []string{"transfer-bytes"},
		Floors: []retune.Floor{{Knob: "quota-bytes", PerRequest: 50}}, // for the state that no request can free
	}
}
