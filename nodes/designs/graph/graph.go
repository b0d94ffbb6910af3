// Package graph stores a sharded graph, and runs computations over the whole graph.
//
// Vertices belong to communities (world.go). Each community is in one shard, which is a consensus group within one region. A
// shard orders the writes to its vertices by timestamps, and notifies other shards of edges that cross to them (shard.go). Any
// node routes a client's request to the shards that it needs (gateway.go).
//
// One more group, S, stores the jobs and the locations of communities (jobs.go). Its leader drives the operations that span
// shards: snapshots and moves (drive.go), and the steps of a job (coordinate.go). In each step, the leaders of the shards run
// their vertices on the messages of the previous step (work.go, step.go, programs.go). This working state is not logged. It is
// checkpointed periodically on the nodes of the shard's region (checkpoints.go), and after a failure all shards roll back to the last
// complete checkpoint.
package graph

import (
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// Jobs is the name of the coordinator's Raft group, which stores the jobs.
const Jobs = "S"

// electJobs is the election timeout of S. No job makes progress without a leader, so the timeout is shorter than usual
// for a group that spans three regions. It is just long enough for a candidate to win, in two round trips of 120 ms,
// before the next member campaigns.
const electJobs = 700 * time.Millisecond

// Groups returns the Raft groups: each shard on the three nodes of its region, and S on the third node of each region.
func Groups(t nodes.Topology) (all []replicated.Group) {
	regions := t.Regions()
	for i, name := range Shards {
		members := t.In(regions[i/2])[:3]
		first := i % 2
		all = append(all, replicated.Group{Name: name, Voters: slices.Concat(members[first:], members[:first])})
	}
	s := replicated.Group{Name: Jobs, Election: electJobs}
	for _, region := range regions {
		s.Voters = append(s.Voters, t.In(region)[2])
	}
	return append(all, s)
}

// System returns the graph engine, with its known bugs.
func System() nodes.System {
	return replicated.System(replicated.Design{
		Name:   "graph",
		Groups: Groups,
		New: func(bug string, g replicated.Group) replicated.State {
			if g.Name == Jobs {
				return newJobs(bug)
			}
			return newShard(bug, g.Name)
		},
		Group: func(request any) string {
			switch request.(type) {
			case Run, Result, Move, Checkpoint:
				return Jobs
			}
			return ""
		},
		Leader:   leaderFor,
		Patience: patience,
		Requests: []any{
			Link{}, Unlink{}, Drop{}, Reach{}, Run{}, Result{}, Move{}, Checkpoint{}, Copies{}, Sent{}, Open{}, Close{}, Seal{}, Adopt{},
			Shot{}, Attempt{}, Whole{}, Over{}, Moved{},
		},
		Bodies: []any{
			Written{}, Near{}, Found{}, Running{}, Values{}, Reached{}, Gone{}, Opened{}, Closed{}, Handed{}, Entered{},
			Go{}, Batch{}, Missing{}, Heard{}, Did{}, Lost{}, Saved{}, Gave{}, Keep{}, Kept{}, Want{}, Have{},
			Wrote{}, Began{}, Took{}, Stepped{}, Fenced{}, Ended{}, Marked{}, Lives{}, Tally{},
		},
		Digest: tally,
		Bugs:   bugs,
		Probes: probes,
		Beside: func(bug string, n *replicated.Node) nodes.Node { return newRole(bug, n) },

		Validate: validate,
		Describe: description,

		DetectsLostDisk: true,
	})
}

// leaderFor returns the group whose leader handles a message, or "" if the message is not for a leader.
func leaderFor(message any) string {
	switch b := message.(type) {
	case Go:
		return b.Shard
	case Batch:
		return b.Shard
	case Missing:
		return b.Shard
	case Kept:
		return b.Shard
	case Have:
		return b.Shard
	case Heard, Did, Lost, Saved, Gave:
		return Jobs
	}
	return ""
}

// ReadTimeout is how long a node waits for a shard before it answers a neighbour query with not_now.
const ReadTimeout = 450 * time.Millisecond

// patience returns a gateway's timeouts for a request: see [replicated.Design.Patience]. Run gets longer timeouts,
// because it waits for all shards. Reach gets short ones, so that a query fails quickly.
func patience(request any) (silence, whole time.Duration) {
	switch request.(type) {
	case Run:
		return 2 * time.Second, 8 * time.Second
	case Reach:
		return 200 * time.Millisecond, ReadTimeout
	}
	return 0, 0
}
