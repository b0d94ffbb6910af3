package raftstages

import (
	"fmt"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
)

// Bounds on the traffic of a run without faults, for each follower. The handouts recommend a heartbeat every 150 ms,
// which takes 13 messages per second with its replies.
const (
	messagesPerSecond  = 50
	messagesPerQuery   = 3   // a follower passes find_leader to the leader, which replies
	messagesPerCommand = 15  // forwarding, the entry, the commit index and the replies take about 5
	payloadPerCommand  = 400 // an entry takes about 80 bytes
)

// efficiency returns an advisory guarantee about the measured traffic. It costs points only where an assignment names it.
func efficiency(id, name, statement string, check func(*history.History, Traffic) history.Result) labs.Guarantee {
	return labs.Guarantee{
		ID: id, Name: name, Statement: statement, Tier: labs.TierAdvisory, Exercised: withoutFaults,
		Checker: checker.Func(func(h *history.History) history.Result {
			t, measured := trafficOf(h)
			switch {
			case !measured:
				return history.Skipped("the messages of this run were not measured")
			case len(answered(h)) == 0:
				return history.Skipped("no request succeeded")
			}
			return check(h, t)
		}),
	}
}

func fewMessages(perRequest int) labs.Guarantee {
	statement := fmt.Sprintf("In a run without faults, the nodes send each other at most %d messages per second and "+
		"follower, plus %d per request and follower. Replies count.", messagesPerSecond, perRequest)
	return efficiency("E1", "few-messages", statement, func(h *history.History, t Traffic) history.Result {
		limit := (len(h.Members) - 1) * (int(messagesPerSecond*h.End.Seconds()) + perRequest*len(h.Ops))
		reason := fmt.Sprintf("the nodes sent each other %d messages in %.1f s, for %d requests; the limit is %d",
			t.Messages, h.End.Seconds(), len(h.Ops), limit)
		return atMost(t.Messages, limit, reason)
	})
}

func fewBytes() labs.Guarantee {
	statement := fmt.Sprintf("In a run without faults, the nodes send each other at most %d bytes per request and "+
		"follower. The first %d bytes of each message do not count.", payloadPerCommand, headerBytes)
	return efficiency("E2", "few-bytes", statement, func(h *history.History, t Traffic) history.Result {
		limit := (len(h.Members) - 1) * payloadPerCommand * len(h.Ops)
		reason := fmt.Sprintf("the nodes sent each other %d bytes beyond the first %d of each message, "+
			"for %d requests; the limit is %d", t.Payload, headerBytes, len(h.Ops), limit)
		return atMost(t.Payload, limit, reason)
	})
}

func atMost(n, limit int, reason string) history.Result {
	if n > limit {
		return history.Refuted(nil, "%s", reason)
	}
	return history.Passed("%s", reason)
}
