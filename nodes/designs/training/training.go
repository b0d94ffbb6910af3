// Package training trains models that are too large for one machine, on workers that join and leave. The result is
// bit-identical to that of a single process.
//
// One Raft group, the coordinators, stores the jobs, assigns work to workers, and records which checkpoints are complete
// (state.go, lead.go, place.go). Workers run the training steps: worker.go joins a generation, step.go runs the forward
// and backward passes through the stages, exchange.go sums gradients and transfers weights, link.go retransmits lost
// messages, and save.go writes checkpoints for the storage nodes, or stores (store.go). Package model holds the
// arithmetic, and fit.go plans the layout of models of realistic size.
//
// A slot is one data-parallel replica of the model. A part is one half of one pipeline stage. A rank is one part of one
// slot. A generation is a numbered assignment of ranks to workers.
package training

import (
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/designs/training/model"
	"faultlab/nodes/internal/intake"
	"faultlab/nodes/replicated"
	"faultlab/nodes/wire"
)

const (
	// Coordinators is the name of the coordinators' Raft group.
	Coordinators = "G"

	// Slots is the number of data-parallel replicas of the model. Each trains on its own samples.
	Slots = 3
	// Ranks is the number of ranks in a job: one for each model.Part of each data-parallel replica.
	Ranks = Slots * model.Parts
	// Fewest is the minimum number of workers for a job. Each worker then hosts one part for all slots.
	Fewest = model.Parts
	// Most is the maximum number of workers for a job: one per rank.
	Most = Ranks

	micros = model.PerStep / Slots // micro-batches per slot and step; each is one text
	every  = 10                    // steps between two checkpoints

	digests = 1 // log entries between state checksums; entries are rare, and the state is small
)

// The lab derives its bounds from these constants, so that its checks follow a change of the intervals.
const (
	// CheckpointEvery is the number of steps between two checkpoints.
	CheckpointEvery = every
	// SaveAhead is the number of steps from a request for a checkpoint to that checkpoint.
	SaveAhead = ahead
	// BeatEvery is the interval between a worker's reports to the leader.
	BeatEvery = beatEvery
	// SilentAfter is the time without a message after which a worker counts as failed.
	SilentAfter = max(silent*50*time.Millisecond, deafAfter*beatEvery)
)

// Groups returns the only Raft group, that of the coordinators.
func Groups(t nodes.Topology) []replicated.Group {
	return []replicated.Group{{Name: Coordinators, Voters: PerRack(t, 0)}}
}

// PerRack returns the node at the given index in each rack. Index 0 gives the coordinators, and index 1 the stores.
func PerRack(t nodes.Topology, place int) (all []nodes.ID) {
	for _, rack := range t.Regions() {
		all = append(all, t.In(rack)[place])
	}
	return all
}

// Workers returns all nodes that are neither coordinators nor stores, ordered by rack.
func Workers(t nodes.Topology) (all []nodes.ID) {
	for _, rack := range t.Regions() {
		all = append(all, t.In(rack)[2:]...)
	}
	return all
}

// System returns the system of the training platform, with its known bugs.
func System() nodes.System {
	return replicated.System(replicated.Design{
		Name:   "training",
		Groups: Groups,
		New:    func(bug string, _ replicated.Group) replicated.State { return &state{bug: bug, Workers: Most} },
		Group: func(request any) string {
			switch request.(type) {
			case Submit, Status, Resize, Save:
				return Coordinators
			}
			return ""
		},
		Validate: func(_ *replicated.Node, _ nodes.Topology, request any) any {
			if b, submits := request.(Submit); submits {
				return intake.Limits{}.Check(b)
			}
			return nil
		},
		Leader: func(message any) string {
			if _, ok := message.(Beat); ok {
				return Coordinators
			}
			return ""
		},
		Requests: []any{Submit{}, Status{}, Resize{}, Save{}, Form{}, Whole{}},
		Bodies: []any{
			Accepted{}, At{}, Weights{}, Summed{}, Next{}, Letter{}, Fit{}, Layout{},
			Beat{}, Assign{}, Ping{}, Piece{}, Load{}, Chunk{}, Stored{}, Wholes{}, Queued{}, Resized{}, Formed{}, Loaded{}, Stepped{}, Kept{}, Found{},
			indirectBeat{}, indirectAssign{},
		},
		DigestEvery: digests,

		Bugs:   bugs,
		Probes: probes,
		Beside: func(bug string, n *replicated.Node) nodes.Node { return &beside{bug: bug, n: n} },

		Describe: description,

		DetectsLostDisk: true,
	})
}

// beside is the unreplicated part of a node. It wraps a worker, a store or, on a coordinator, a forwarder.
type beside struct {
	bug string
	n   *replicated.Node
	nodes.Node
}

// Start starts the role that the node's position in its rack determines.
func (b *beside) Start(env nodes.Env) {
	t := env.Topology()
	switch {
	case slices.Contains(PerRack(t, 0), env.ID()):
		b.Node = forwarder{b.n}
	case slices.Contains(PerRack(t, 1), env.ID()):
		b.Node = &store{}
	default:
		b.Node = &worker{bug: b.bug, n: b.n}
	}
	b.Node.Start(env)
}

// Receive answers Fit on any node, and Next and Weights on a store. It passes other messages to the node's role.
func (b *beside) Receive(env nodes.Env, m nodes.Message) {
	_, member := env.Topology().Member(m.From)
	switch body := m.Body.(type) {
	case Fit:
		env.Send(m.From, body.layout())
	case Next, Weights:
		if s, ok := b.Node.(*store); ok {
			s.ask(env, m)
			return
		}
		env.Send(m.From, wire.Error{Code: wire.NotSupported, Text: "stores alone have weights"})
	default:
		if member { // ignore internal messages that come from a client
			b.Node.Receive(env, m)
		}
	}
}

// A forwarder is the unreplicated part of a coordinator. It forwards heartbeats and their replies between the leader and
// the workers that cannot reach the leader. In a partial partition, these may be the only workers that can train.
type forwarder struct{ n *replicated.Node }

func (forwarder) Start(nodes.Env)        {}
func (forwarder) Wake(nodes.Env, string) {}

func (f forwarder) Receive(env nodes.Env, m nodes.Message) {
	switch b := m.Body.(type) {
	case indirectBeat:
		if leader := f.n.Leader(Coordinators); leader != env.ID() {
			b.Beat.Via = env.ID()
			env.Send(leader, b.Beat)
		}
	case indirectAssign:
		env.Send(b.Worker, b)
	}
}
