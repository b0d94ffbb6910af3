// Package queue is a cross-region, partitioned FIFO queue: every region takes sends for its own keyspace in shards that
// are replicated logs, copies them to the other regions behind the acknowledgement, splits hot shards in use, and lets
// another region take over. It knows no faults, no checkers, and no clock but its own.
//
// Groups, and clients' way to their leaders, are those of package replicated. Files, in the order a send meets them: node.go (what
// a member does beside its groups), route.go and atlas.go (which group a request is for), leader.go (what only the leader of a
// group does), machine.go and shard.go (the replicated state), read.go, cursor.go (consumer groups), split.go and load.go (splits
// and merges). Between regions: mirror.go (copies), promote.go, lineage.go and directory.go (how one comes to serve another's
// keyspace), regime.go (what that does to a group), tail.go (what it leaves behind), reconcile.go. What consumers share:
// consumers.go and sink.go. What always holds of the state, and is checked: invariants.go and its like; what it adds up to: invariants_digest.go. The log
// is in command.go, each kind of command beside what it does. The tuning parameters are in knobs.go.
package queue

import (
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

const (
	tick = 50 * time.Millisecond // of leaders and promotions

	maxLines   = 20_000 // a shard that has a sixteenth more drops down to this
	maxWaitMs  = 10_000 // of a long poll
	claimTicks = 10     // a poll waits so long for its claim, or for the end of a parent
)

// System is the queue, with its known mistakes.
func System() nodes.System {
	return replicated.System(replicated.Design{
		Name: "queue",
		Groups: func(t nodes.Topology) (all []replicated.Group) {
			l := NewLayout(t)
			for _, g := range l.Groups {
				election := 500 * time.Millisecond
				if g.Region == "" {
					election = time.Second
				}
				all = append(all, replicated.Group{Name: g.Name, Voters: g.Voters, Election: election, About: l})
			}
			return all
		},
		New: func(bug string, g replicated.Group) replicated.State {
			l := g.About.(*Layout)
			return newMachine(bug, l, l.Group(g.Name))
		},
		Beside:      func(bug string, n *replicated.Node) nodes.Node { return &node{bug: bug, groups: n} },
		Leader:      addressee,
		Patience:    patience,
		Entries:     commands{},
		Describe:    description,
		DigestEvery: checkEvery, SnapshotEvery: 1000,
		Digest: func(d replicated.StateDigest, _ replicated.State) any {
			return Digest{d.Group, d.Index, d.Sum, d.Snapshot, d.Kept}
		},
		Requests: []any{
			Send{}, Poll{}, Commit{}, Read{}, Describe{}, Split{}, Merge{}, SnapshotNow{}, Locate{}, Finish{}, SealRight{}, Adopt{},
			Join{}, Leave{}, Deliver{}, Effects{}, Takeover{}, Freeze{}, Survey{}, TailOf{}, Stand{}, PutBack{}, Compare{}, SumsAt{},
			Progress{}, Flip{},
		},
		Bodies: []any{
			SendOK{}, Assigned{}, Committed{}, Records{}, Gone{}, Described{}, Delivered{}, Effected{},
			Lead{}, Promote{}, PromoteNow{}, Reload{}, Report{}, Reported{}, Resend{}, Reconcile{}, Reconciled{},
			Taken{}, Elsewhere{}, Located{}, Frozen{}, Surveyed{}, TailHeld{}, Stands{}, Compared{}, Sums{}, Progressed{},
			Pull{}, Pulled{}, Regimes{}, forwardedPromotion{},
			Prefix{}, Serves{}, Sealed{}, Promoted{}, Learnt{}, Digest{},
		},
		// These leaders expose their proposals, including a duplicate that the log then drops.
		Duplicates: []string{ackBeforeQuorum, readPastApplied, copyUncommitted},
		Bugs:       bugs, Probes: probes, Knobs: knobs(),
	})
}
