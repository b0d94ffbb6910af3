package analytics

import (
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	a "faultlab/nodes/analytics"
)

// This file judges how long requests take in calm, and what they cost.

const (
	perSecond    = 420 // messages between members, in calm: heartbeats, and what warehouses ask each other
	perOperation = 7   // and for each request of a client

	atHome = 5 * time.Millisecond   // for what a region's log takes, or a node has
	farOff = 150 * time.Millisecond // the longest way to another region and back, and what it does there
)

// prompt judges A4, for one kind of request at a time, so that a frequent one does not hide a rare one.
func prompt() checker.Checker {
	of := func(class string, perMille, atLeast int, within func(op *history.Op) time.Duration) checker.Checker {
		return checker.Calm{
			Class: class, Served: labs.Answered, PerMille: perMille, AtLeast: atLeast, PerSecond: perSecond, PerOperation: perOperation,
			Within: func(op *history.Op) time.Duration {
				if isSenseless(op.In) || early(op) || abroad(op) {
					return 0
				}
				return within(op)
			},
		}
	}
	return checker.All{
		of("events, reports and dashboards", 980, 30, func(op *history.Op) time.Duration {
			switch op.In.(type) {
			case a.Events, a.Shared, a.Dashboard:
				return atHome
			}
			return 0
		}),
		of("questions", 950, 15, func(op *history.Op) time.Duration {
			if _, asks := op.In.(a.Ask); asks {
				return 3 * farOff // to pay, to the region that is asked, and there to a log
			}
			return 0
		}),
		judging.Supplementary(of("questions about what no node can read", 500, 3, func(op *history.Op) time.Duration {
			if b, asks := op.In.(a.Ask); asks && (b.Metric == income || b.Metric == rareIncome) {
				return 2*farOff + 50*time.Millisecond // the farthest regions, of which a short run may ask alone, take 0.34 s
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
