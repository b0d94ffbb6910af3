// Package multimaster is a multi-region multi-master OLTP store.
//
// Keys are split in ranges. A range lives in a consensus group, of three nodes in its home region or of one node in each
// region, and every region is home to some, so every region takes writes. It can be moved to another group, split and
// fenced. A client hands a whole transaction to a router in its own region: a program of
// reads, writes, appends, compare-and-sets and transfers that names every key it touches, or the span in which it looks for some, so the program is its own
// declared read and write set. The log of a group orders transactions first; each replica then executes them
// deterministically (Calvin: Thomson et al., SIGMOD 2012).
//
// A transaction in one range commits in that range's log alone. One that spans ranges is committed in two phases, and
// its outcome is a record in the log of a coordinating group, so nobody's crash loses it (Gray and Lamport, "Consensus
// on Transaction Commit", 2006): inside a region that group is one of its ranges; across regions it is a status group,
// which has one replica in each region. Any participant may force a record that is still pending to abort after
// [ResolveAfter], so that locks outlive a coordinator by no more than that.
//
// Groups, and clients' way to their leaders, are those of package replicated. Files, in the order a transaction meets them:
// router.go (which group it is for), group.go (what a group replicates, and what its leader does), leader.go (the leader of a range),
// machine.go (the replicated state of a range), program.go (the executor), index.go (keys by what they hold), coordinator.go
// (two-phase commit), ranges.go (how ranges change owners); feed.go and replica.go (asynchronous copies of everything, for
// analytics). What an administrator may ask is in admin.go, and the tuning parameters are in knobs.go.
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

	digestEvery = 16 // entries of a group's log
)

// System is the store, with its known mistakes.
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
			if _, is := request.(Txn); is {
				whole = 1500 * time.Millisecond // then the client is left to its own clock
			}
			return 0, whole
		},
		Entries: commands{},
		Batch:   1,
		Log: func(bug string, c *raftlog.Config) {
			c.LazyCommit, c.NoJitter, c.Reformats = false, bug == stuckElection, bug == rejoinsAsVoter
		},
		DigestEvery: digestEvery, SnapshotEvery: 1000, Heartbeat: 50 * time.Millisecond, Knobs: knobs,
		Digest:   func(d replicated.StateDigest, s replicated.State) any { return s.(*group).digest(d) },
		Requests: []any{Txn{}, Order{}, Offer{}, Adopt{}},
		Bodies: []any{
			TxnOK{}, TxnAborted{}, Lead{}, Members{}, MoveRange{}, Split{}, Fence{}, Fenced{}, Compact{}, Flip{},
			Executed{}, NotLeader{}, Moved{}, Prepare{}, Vote{}, Resolve{}, Resolved{}, Query{}, Ordered{}, Ready{}, Adopted{},
			Pull{}, Pulled{}, Scan{}, Scanned{}, Aggregate{}, Aggregated{},
			Digest{}, Locked{}, Unlocked{}, Owns{}, Sealed{}, Released{}, Crossed{},
		},
		Describe: description, Bugs: bugs, Probes: probes,
	})
}

// groups are the consensus groups. In the region of one any node may take the place of a member. About is where everything is, as
// far as a node knows.
func groups(t nodes.Topology) (all []replicated.Group) {
	l := NewLayout(t)
	for _, r := range l.Groups() {
		g := replicated.Group{Name: r.Name, Voters: r.Voters, Election: 500 * time.Millisecond, About: l}
		if r.Region == "" { // twice around takes 0.24 s; two votes that come to nothing are over within the failover bound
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
