// Package multimaster is a multi-region multi-master OLTP store.
//
// Keys are divided into ranges. Each range is owned by a consensus group, which has either three nodes in the range's home
// region or one node in each region. Every region is home to some ranges, so every region accepts writes. A range can be moved
// to another group, split and fenced.
//
// A client sends a whole transaction to a router in its own region. A transaction is a program of reads, writes, appends,
// compare-and-sets and transfers. It names every key that it touches and every span that it searches, so it declares its own
// read and write set. A group's log orders transactions first, and each replica then executes them deterministically (Calvin:
// Thomson et al., SIGMOD 2012).
//
// A single-range transaction commits in that range's log alone. A multi-range transaction uses two-phase commit. Its outcome is
// a record in the log of a coordinating group, so no crash loses it (Gray and Lamport, "Consensus on Transaction Commit",
// 2006). Within a region, the coordinator is one of the transaction's ranges. Across regions it is a status group, which has
// one replica in each region. Any participant may force a pending record to abort after [ResolveAfter], which bounds how long
// locks outlive a coordinator.
//
// Package replicated provides the consensus groups and routes requests to their leaders. The files, in the order in which a
// transaction passes through them:
//
//   - validate.go: the limits of a request
//   - router.go: finds the group for a request
//   - group.go: the replicated state of a group, and its leader
//   - leader.go: the leader of a range
//   - machine.go: the replicated state of a range
//   - quota.go: the size of the data, and the writes that the quota refuses
//   - sessions.go and session_table.go: retries, and reused or outdated numbers
//   - program.go: the executor
//   - store.go and index.go: the keys, and the secondary index on values
//   - coordinator.go: two-phase commit
//   - ranges.go: moves, splits and fences
//   - move.go and arrival.go: the move of a large range, in parts
//   - feed.go, replica.go and query.go: asynchronous replicas of all ranges, for analytics
//
// The admin requests are in admin.go, and the tuning parameters are in knobs.go.
package multimaster

import (
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/raftlog"
	"faultlab/nodes/replicated"
)

const (
	// ResolveAfter is the default of the knob txn-resolve-timeout: how long a prepared transaction waits for its outcome
	// before a participant forces it, and how long a coordinator waits for the votes of one attempt. It is well below a
	// client's deadline of 1 s, so a transaction that waits for a lost transaction's lock still gets an answer. It is
	// well above the 250 ms that a transaction across the farthest regions takes.
	ResolveAfter = 600 * time.Millisecond

	tick = replicated.TickInterval

	digestEvery = 16 // log entries between two checksums of a group
)

// System returns the multi-master store, with its known bugs.
func System() nodes.System {
	return replicated.System(replicated.Design{
		Name:   "multi-master",
		Groups: groups,
		New: func(_ string, g replicated.Group) replicated.State {
			n := g.Node.Beside().(*node)
			n.layout = g.About.(*Layout)
			return newGroup(n, n.layout.Group(g.Name))
		},
		Beside: func(bug string, n *replicated.Node) nodes.Node { return &node{bug: bug, groups: n} },
		Patience: func(request any) (silence, whole time.Duration) {
			if p, is := request.(rangePart); is {
				return p.patience()
			}
			if _, is := request.(Txn); is {
				whole = 1500 * time.Millisecond // after this, the client's own timeout applies
			}
			return 0, whole
		},
		Validate: validate,
		Entries:  commands{},
		Batch:    1,
		Log: func(bug string, c *raftlog.Config) {
			c.LazyCommit, c.NoJitter, c.Reformats = false, bug == stuckElection, bug == rejoinsAsVoter
		},
		DigestEvery: digestEvery, SnapshotEvery: 1000, Heartbeat: 50 * time.Millisecond, Knobs: knobs,
		Digest:   func(d replicated.StateDigest, s replicated.State) any { return s.(*group).digest(d) },
		Requests: []any{Txn{}, Order{}, Offer{}, Adopt{}, rangePart{}},
		Bodies: []any{
			TxnOK{}, TxnAborted{}, Lead{}, Members{}, MoveRange{}, Split{}, Fence{}, Fenced{}, Compact{}, Flip{},
			Executed{}, NotLeader{}, Moved{}, Prepare{}, Vote{}, Resolve{}, Resolved{}, Query{}, Ordered{}, Ready{}, Adopted{},
			partsStored{}, Pull{}, Pulled{}, Scan{}, Scanned{}, Aggregate{}, Aggregated{},
			Digest{}, Locked{}, Unlocked{}, Owns{}, Sealed{}, Released{}, Crossed{},
		},
		Describe: description, Bugs: bugs, Probes: probes,

		DetectsLostDisk: true,
	})
}

// groups returns the consensus groups. Any node in a group's region may replace one of its members. About holds the node's view
// of the layout.
func groups(t nodes.Topology) (all []replicated.Group) {
	l := NewLayout(t)
	for _, r := range l.Groups() {
		g := replicated.Group{Name: r.Name, Voters: r.Voters, Election: 500 * time.Millisecond, About: l}
		if r.Region == "" { // two round trips take 0.24 s; two failed elections still fit in the failover bound
			g.Election = 800 * time.Millisecond
		}
		for _, id := range t.In(r.Region) {
			if !slices.Contains(r.Voters, id) {
				g.Spares = append(g.Spares, id)
			}
		}
		all = append(all, g)
	}
	return all
}
