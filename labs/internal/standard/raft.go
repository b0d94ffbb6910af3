package standard

import (
	"time"

	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// RaftIDs holds the ids that a lab gives to the implementation checks of its consensus groups. An empty id omits the check.
type RaftIDs struct {
	Elections  string // elections-succeed
	Votes      string // votes-are-kept
	Operations string // operations-are-done
	KeepUp     string // members-keep-up
}

// Raft returns the checks of elections, votes, admin operations and replication lag, with bounds derived from the settings in t.
func Raft(t nodes.Topology, groups []replicated.Group, ids RaftIDs) []labs.Guarantee {
	var checks []labs.Guarantee
	for _, g := range raftChecks(groups, [4]string{ids.Elections, ids.Votes, ids.Operations, ids.KeepUp}) {
		if usual, is := g.Checker.(judging.AdminDeadline); is {
			admin := judging.AdminDeadline(judging.Elections(t, time.Duration(usual)))
			g.Statement, g.Checker = admin.Statement(), admin
		}
		if g.ID != "" {
			checks = append(checks, g)
		}
	}
	return checks
}
