// Package founding lets package replicated decide whether a Raft member with an empty log is new or has lost its disk.
package founding

import "faultlab/nodes"

// A Control belongs to one member of a Raft group. Its owner sets Waits, and raftlog.Logs.Add sets the functions.
type Control struct {
	// Waits makes a member with an empty log wait for Found or Rejoin, unless the boot is New or Replaced.
	Waits bool

	// Waiting reports whether the member waits for Found or Rejoin.
	Waiting func() bool
	// IgnoredLeader returns the last leader that sent a message to the member while it waits, or "".
	IgnoredLeader func() nodes.ID
	// Started reports whether the member has seen an election, or has lost a log that may have recorded one.
	Started func() bool

	// Found makes a waiting member an initial member. No earlier member on this node may have voted or acknowledged an
	// entry.
	Found func(nodes.Env)
	// Rejoin makes a waiting member rejoin its group as a learner, with a new Raft id.
	Rejoin func(nodes.Env)
}
