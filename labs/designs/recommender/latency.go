package recommender

import (
	"fmt"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	r "faultlab/nodes/designs/recommender"
)

const (
	recommendIn  = 2 * time.Millisecond
	loggedIn     = 5 * time.Millisecond
	perOperation = 4 // the budget of messages between nodes for each client request
)

// perSecond returns the budget for background traffic between nodes, in messages per second. Each client request adds
// the constant perOperation to the total budget.
func perSecond(t nodes.Topology) int {
	const (
		other  = 236 // messages per second for jobs, and for log entries beyond perOperation
		follow = 6   // messages per poll of the registry: the request, its reply, and a read index
	)
	follows := int(time.Duration(len(t.Members)) * time.Second / r.FollowEvery)
	return other + judging.Heartbeats(r.System(), t, r.Groups(t)) + follow*follows
}

func latencyStatement(t nodes.Topology) string {
	return fmt.Sprintf("Starting %s after the last fault, 98%% of recommendations take at most %s, "+
		"and 98%% of event writes take at most %s. Nodes exchange at most %d messages per second, plus %d per request.",
		judging.Limit(judging.Recovery), judging.Limit(recommendIn), judging.Limit(loggedIn), perSecond(t), perOperation)
}

// latency returns the checker of A4. It bounds the latency of recommendations and of events separately, and the number
// of messages between nodes.
func latency(t nodes.Topology) checker.Checker {
	of := func(class string, is func(op *history.Op) bool, within time.Duration) checker.Calm {
		return checker.Calm{
			Class: class, Served: served, PerMille: 980, AtLeast: 30,
			Within: func(op *history.Op) time.Duration {
				if is(op) {
					return within
				}
				return 0
			},
		}
	}
	events := of("events", reports, loggedIn)
	events.PerSecond, events.PerOperation = perSecond(t), perOperation
	return checker.All{of("recommendations", recommends, recommendIn), events}
}
