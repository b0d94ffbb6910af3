package identity

import (
	"fmt"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	"faultlab/nodes/designs/identity"
)

// Latency budgets while no fault is active.
const (
	homeMost   = 60 * time.Millisecond
	abroadMost = 400 * time.Millisecond
)

// Numbers of messages between nodes, per step and per request.
const (
	forwarding = 2                    // a request to another node, and its reply
	round      = 4                    // a leader's message to both followers, and their replies
	perRead    = forwarding + round   // a quorum confirms the leader
	perWrite   = forwarding + 2*round // the entry, and then the new commit index
)

// latencyBounds returns R2, the budgets for latency and messages after recovery.
func latencyBounds(t nodes.Topology) labs.Guarantee {
	const spare = 60 // per second, for key rotations and the lookups of unknown keys
	groups, after := identity.Groups(t), judging.Elections(t, 5*time.Second)
	polls := int(time.Duration(perRead*len(t.Members)*len(groups)) * time.Second / identity.PollInterval)
	idle := judging.Heartbeats(identity.System(), t, groups) + polls + spare
	return labs.Guarantee{
		ID: "R2", Name: "prompt-in-calm", Tier: labs.TierImplementation, Since: 1, Timed: true, Under: labs.SafetyFaults,
		Statement: fmt.Sprintf("Starting %s after the last fault, every request to an organisation is answered "+
			"within %s from the same region, and within %s from another region. "+
			"Nodes exchange at most %d messages per second, plus %d per write, "+
			"%d per request for public keys and %d per access to another region.",
			judging.Limit(after), judging.Limit(homeMost), judging.Limit(abroadMost), idle, perWrite, perRead, forwarding),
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

// sends returns the number of messages between nodes that R2 allows for an operation.
func sends(op *history.Op) int {
	switch op.In.(type) {
	case identity.Access:
		if askedOf(op) == op.Region {
			return 0
		}
		return forwarding
	case identity.Keys:
		return perRead
	}
	return perWrite
}
