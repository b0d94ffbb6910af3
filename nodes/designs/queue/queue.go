// Package queue is a cross-region, partitioned FIFO queue. Every region accepts sends for its own keyspace, whose shards are
// replicated logs. Shards are mirrored asynchronously to the other regions, hot shards are split online, and another region can
// take over a keyspace. The package knows nothing of faults or checkers, and uses only its own clock.
//
// Package replicated provides the consensus groups and routes requests to their leaders. The files, in the order in which a
// send passes through them:
//
//   - node.go: the part of a member outside its groups
//   - validate.go: invalid requests, and limits
//   - route.go and atlas.go: find the group for a request
//   - timeouts.go: the allowance for slow disks
//   - leader.go: the leader of a group
//   - machine.go, shard.go, lines.go and producers.go: the replicated state
//   - retention.go, quota.go and holders.go: the limits of its size
//   - settings.go: the knobs that affect it
//   - recognize.go: deduplication state that is derived from records
//   - fingerprint.go: sends that reuse a number
//   - read.go, cursor.go and generation.go: reads, and the cursors of consumer groups
//   - reserve.go: retention for a new consumer group
//   - split.go, handover.go and load.go: splits and merges
//
// Between regions:
//
//   - mirror.go and parts.go: mirrors
//   - promote.go, lineage.go and directory.go: promotions
//   - reachability.go: whether the serving region is unreachable
//   - force.go: the refusal of a promotion that may leave records out
//   - freeze.go: the pause of sends before a planned promotion
//   - pin.go: retention while a promotion is pending
//   - regime.go: the effect of a promotion on a group
//   - refusal.go: the refusal of a send, which must hold after a promotion
//   - tail.go: the records that a promotion leaves behind
//   - reconcile.go: the repair of mirrors
//   - confirm.go: replies to admin requests, which must hold in the current generation
//   - removal.go: a region that is lost permanently
//
// The state that consumers share is in consumers.go and sink.go. The invariants*.go files check invariants, and
// invariants_digest.go computes the state's checksum. The log format is in command.go, and each kind of command is declared
// next to its effect. The tuning parameters are in knobs.go.
package queue

import (
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

const (
	tick = 50 * time.Millisecond // of leaders and promotions

	maxWaitMs  = 10_000 // of a long poll
	claimTicks = 10     // ticks that a poll waits for its claim, or for the end of a parent
)

// System returns the queue, with its known bugs.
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
			m := newMachine(bug, l, l.Group(g.Name))
			m.use(settingsOf(TuningOf(g.Node.FirstTopology())))
			return m
		},
		Beside:      func(bug string, n *replicated.Node) nodes.Node { return &node{bug: bug, groups: n} },
		Validate:    validate,
		Leader:      addressee,
		Patience:    patience,
		Entries:     commands{},
		Describe:    description,
		DigestEvery: checkEvery, SnapshotEvery: 1000,
		Digest: func(d replicated.StateDigest, _ replicated.State) any {
			return Digest{d.Group, d.Index, d.Sum, d.Snapshot, d.Kept, d.LogBytes, d.SnapshotBytes}
		},
		Requests: []any{
			Send{}, Poll{}, Commit{}, Read{}, Describe{}, Split{}, Merge{}, SnapshotNow{}, Locate{}, Finish{}, SealRight{}, Adopt{},
			Join{}, Leave{}, Deliver{}, Effects{}, Takeover{}, Freeze{}, Survey{}, TailOf{}, Stand{}, PutBack{}, Compare{}, SumsAt{},
			Progress{}, Flip{}, confirmPassed{}, revoke{}, confirmIssued{}, adoptPart{}, gauge{},
			readDirectory{}, probeDirectory{}, RemoveRegion{},
		},
		Bodies: []any{
			SendOK{}, Assigned{}, Committed{}, Records{}, Gone{}, Described{}, Delivered{}, Effected{},
			Lead{}, Promote{}, PromoteNow{}, Reload{}, Report{}, Reported{}, Resend{}, Reconcile{}, Reconciled{},
			Taken{}, Elsewhere{}, Located{}, Frozen{}, Surveyed{}, TailHeld{}, Stands{}, Compared{}, Sums{}, Progressed{},
			Pull{}, Pulled{}, Regimes{}, forwardedPromotion{}, tentativeRefusal{}, partsLogged{},
			gauged{}, promotionPing{}, promotionPong{}, settled{},
			Prefix{}, Serves{}, Sealed{}, Promoted{}, Lossless{}, Learnt{}, Digest{},
		},
		// These leaders expose their proposals, including a duplicate that the log then drops.
		Duplicates: []string{ackBeforeQuorum, readPastApplied, copyUncommitted},
		Bugs:       bugs, Probes: probes, Knobs: knobs(),
	})
}
