// Package founding lets package replicated decide whether a Raft member with an empty log is new or has lost its disk, and
// store which founding of its group a member belongs to.
package founding

import "faultlab/nodes"

// A Control belongs to one member of a Raft group. Its owner sets the first five fields, and raftlog.Logs.Add sets the
// others.
type Control struct {
	// Waits makes a member with an empty log wait for Found or Rejoin, unless the boot is New or Replaced.
	Waits bool
	// Identity is the part of the group's identity that the member knows. The member adds tokens to it.
	Identity Identity
	// Upgraded means that a release without identities was the last to write the disk.
	Upgraded bool
	// Random is the number for the member's own token, if the member needs one in this boot.
	Random uint32
	// Save writes Identity to the disk, and syncs it. The owner also saves Identity after Logs.Start.
	Save func(nodes.Env)

	// Waiting reports whether the member waits for Found or Rejoin.
	Waiting func() bool
	// Started reports whether the member has seen an election, or has lost a log that may have recorded one.
	Started func() bool

	// Found makes a waiting member an initial member. No earlier member on this node may have voted or acknowledged an
	// entry.
	Found func(nodes.Env)
	// Rejoin makes a waiting member rejoin its group as a learner, with a new Raft id.
	Rejoin func(nodes.Env)
}
