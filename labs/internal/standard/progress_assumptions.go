package standard

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
)

// TimelyArrival is the assumption that [Reachability.ArrivedLate] tests.
var TimelyArrival = history.Assumption{
	Name: "timely-arrival",
	Text: "A request that needs another region did not time out after waiting at a gateway that could not reach its groups.",
}

var clientWaits = history.Assumption{
	Name: "client-waits", Text: "The client waits for the reply, which it does not under client:retry and client:pipeline.",
}

// lowLoss returns the assumption of the requests that only [Progress.judgeLossy] judges.
func (p Progress) lowLoss() history.Assumption {
	return history.Assumption{Name: "low-loss", Text: fmt.Sprintf("The required links lose at most %s of their messages. "+
		"Up to %s, no share of the requests is required, but loss excuses no series of failures that lasts over %s and is "+
		"longer than the loss explains.",
		judging.Percent(maxLossPerMille), judging.Percent(lightLossPerMille), judging.Limit(stuckTime+p.Settle))}
}

// obstacles returns the assumption that each obstacle breaks.
func (p Progress) obstacles() []history.Assumption {
	delay := cmp.Or(p.MaxDelay, cmp.Or(p.Deadline, time.Second)/pathMessages)
	return []history.Assumption{
		noGateway: {Name: "healthy-gateway", Text: fmt.Sprintf("The client, the node that it tried last, and the links "+
			"between them are healthy. A healthy node is running, and no restart, membership change, disk failure or fault "+
			"with unknown effects targets it. Its clock drifts by at most %s, and its disk adds at most %s. A healthy link "+
			"is never cut, adds at most %[2]s, loses at most %[3]s of any type of message, and reorders no messages between regions. "+
			"A longer delay exempts every request that needs the link, because a request may wait for %[4]d messages in turn.",
			judging.Percent(maxDriftPPM/1000), judging.Limit(delay), judging.Percent(lightLossPerMille), pathMessages)},
		noQuorum: {Name: "quorum", Text: "Each group that the request needs has a running and connected quorum: some of its " +
			"members each reach a quorum among themselves. Otherwise Raft may elect no leader, because the members that " +
			"reach a quorum may have older logs than their neighbours."},
		impairedLeader: {Name: "healthy-leaders", Text: "Each node that could lead such a group is healthy, and has " +
			"healthy links to a quorum. Otherwise it could stay the leader without serving requests in time."},
		noRoute: {Name: "connected-leaders", Text: "The possible leaders of these groups have healthy links to each other " +
			"and to the client's node."},
		failingOver: {Name: "failover-complete", Text: fmt.Sprintf("The assumptions about nodes and links have held, and no "+
			"group has lost a possible leader, for %s or since a request of the same kind succeeded on the same route. "+
			"A node that lost data gets %s to rejoin.", judging.Limit(p.Settle), judging.Limit(max(p.Settle, judging.Recovery)))},
	}
}

// assumptions lists the assumptions in the order in which they are tried.
func (p Progress) assumptions() []history.Assumption {
	return slices.Concat(exempt.Assuming(clientWaits), p.Exempt.Assumptions(), p.obstacles()[noGateway:],
		exempt.Assuming(p.lowLoss()), p.Conflicts.Assumptions())
}
