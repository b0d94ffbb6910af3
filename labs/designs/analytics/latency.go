package analytics

import (
	"fmt"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	a "faultlab/nodes/designs/analytics"
)

// This file checks the latency of requests and the number of messages after recovery.

const (
	spare        = 224 // messages per second between nodes, beyond heartbeats and pulls
	perOperation = 7   // messages for each client request

	atHome = 5 * time.Millisecond   // bound for a request that needs only the region's log or the node's own data
	farOff = 150 * time.Millisecond // the longest round trip to another region, plus the processing there

	sharedMedian = 2*farOff + 50*time.Millisecond // a short run may query only the farthest regions, which take 0.34 s
)

// latencyBounds returns guarantee A4, which bounds the latency of requests and the number of messages after recovery.
func latencyBounds(t nodes.Topology) labs.Guarantee {
	pulls := int(time.Duration(2*len(t.Members)) * time.Second / a.Tick)
	perSecond := judging.Heartbeats(a.System(), t, a.Groups(t)) + pulls + spare
	return labs.Guarantee{
		ID: "A4", Name: "prompt", Tier: labs.TierImplementation, Under: labs.SafetyFaults, Timed: true, Inside: true,
		Statement: fmt.Sprintf("These bounds apply starting %s after the last fault. "+
			"98%% of event uploads and dashboard reads take at most %s. 90%% of audit proofs take at most %s. "+
			"95%% of queries take at most %s. The median query on a secret-shared metric takes at most %s. "+
			"Nodes exchange at most %d messages per second, plus %d per request.",
			judging.Limit(judging.Recovery), judging.Limit(atHome), judging.Limit(farOff), judging.Limit(3*farOff),
			judging.Limit(sharedMedian), perSecond, perOperation),
		Checker: latencies(perSecond),
	}
}

// latencies returns the checker of the latency bounds and of the message rate. It judges each kind of request
// separately, so that a frequent kind does not hide a rare one.
func latencies(perSecond int) checker.Checker {
	of := func(class string, perMille, atLeast int, within func(op *history.Op) time.Duration) checker.Checker {
		return checker.Calm{
			Class: class, Served: labs.Answered, PerMille: perMille, AtLeast: atLeast, PerSecond: perSecond, PerOperation: perOperation,
			Within: func(op *history.Op) time.Duration {
				if isInvalid(op.In) || early(op) || abroad(op) {
					return 0
				}
				return within(op)
			},
		}
	}
	return checker.All{
		of("uploads and dashboard reads", 980, 30, func(op *history.Op) time.Duration {
			switch op.In.(type) {
			case a.Events, a.Shared, a.Dashboard:
				return atHome
			}
			return 0
		}),
		of("queries", 950, 15, func(op *history.Op) time.Duration {
			if _, asks := op.In.(a.Ask); asks {
				return 3 * farOff // to charge the budget, to reach the queried regions, and to commit to the logs
			}
			return 0
		}),
		judging.Supplementary(of("queries on secret-shared metrics", 500, 3, func(op *history.Op) time.Duration {
			if b, asks := op.In.(a.Ask); asks && (b.Metric == income || b.Metric == rareIncome) {
				return sharedMedian
			}
			return 0
		})),
		judging.Supplementary(of("proofs", 900, 5, func(op *history.Op) time.Duration {
			if _, asks := op.In.(a.Proof); asks {
				return farOff
			}
			return 0
		})),
	}
}
