package identity

import (
	"fmt"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	"faultlab/nodes/identity"
)

// Latency budgets while no fault is active.
const (
	homeMost   = 60 * time.Millisecond
	abroadMost = 400 * time.Millisecond
)

// prompt returns R2, the budgets for latency and messages after recovery.
func prompt(t nodes.Topology) labs.Guarantee {
	const perPoll, spare = 7, 14 // messages: a poll is a forwarded read, which a quorum confirms
	groups, after := identity.Groups(t), judging.Elections(t, 5*time.Second)
	polls := int(time.Duration(perPoll*len(t.Members)*len(groups)) * time.Second / identity.PollInterval)
	idle := judging.Heartbeats(identity.System(), t, groups) + polls + spare
	return labs.Guarantee{
		ID: "R2", Name: "prompt-in-calm", Tier: labs.TierImplementation, Since: 1, Timed: true, Under: labs.SafetyFaults,
		Statement: fmt.Sprintf("From %s after the last fault, every request is answered within %s in its organisation's region, and within %s "+
			"from another region. Nodes exchange at most %d messages per second, plus 6 per write and 2 per remote read.",
			judging.Limit(after), judging.Limit(homeMost), judging.Limit(abroadMost), idle),
		Checker: checker.Calm{
			Class: "requests", After: after, Served: labs.Answered, PerMille: 1000, PerSecond: idle, Each: sends,
			Within: func(op *history.Op) time.Duration {
				if askedOf(op) == op.Region {
					return homeMost
				}
				return abroadMost
			},
		},
	}
}

// sends is how many messages an operation takes. What changes nothing is answered by any node of who is asked; the rest goes to a
// leader, and to a quorum of its group.
func sends(op *history.Op) int {
	switch op.In.(type) {
	case identity.Access, identity.Keys:
		if askedOf(op) == op.Region {
			return 0
		}
		return 2
	}
	return 6
}
