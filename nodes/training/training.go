// Package training trains models that are too large for one machine, on workers that join and leave. The result is bit for bit
// the same as that of a single process.
//
// One consensus group, the coordinators, stores the jobs, assigns work to workers, and records which checkpoints are complete
// (state.go, lead.go, place.go). Workers run the training steps: worker.go joins a generation, step.go runs the forward and
// backward passes through the stages, exchange.go sums gradients and transfers weights, link.go retransmits lost messages, and
// save.go writes checkpoints for the stores (store.go). Package model holds the arithmetic, and fit.go plans the layout of
// models of realistic size.
package training

import (
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/internal/intake"
	"faultlab/nodes/replicated"
	"faultlab/nodes/training/model"
	"faultlab/nodes/wire"
)

const (
	// Coordinators is the name of the group that they are.
	Coordinators = "G"

	// Slots is how many copies of the model learn side by side, each from its own texts.
	Slots = 3
	// Ranks are the parts of all copies.
	Ranks = Slots * model.Parts
	// Fewest is how many workers a job needs: each has one part, and the slots share them.
	Fewest = model.Parts
	// Most is how many it can use.
	Most = Ranks

	micros = model.PerStep / Slots // texts of a slot in a step, one after another
	every  = 10                    // steps between two checkpoints

	digests = 1 // entries between those of the state: there are few, and it is small
)

// The lab derives its bounds from these constants, so that its checks follow a change of the intervals.
const (
	// CheckpointEvery is the number of steps between two checkpoints.
	CheckpointEvery = every
	// SaveAhead is the number of steps from a request for a checkpoint to that checkpoint.
	SaveAhead = ahead
	// BeatEvery is the interval between a worker's reports to the leader.
	BeatEvery = beatEvery
	// SilentAfter is the time without a message after which a worker counts as gone.
	SilentAfter = max(silent*50*time.Millisecond, deafAfter*beatEvery)
)

// Groups are the coordinators alone.
func Groups(t nodes.Topology) []replicated.Group {
	return []replicated.Group{{Name: Coordinators, Voters: PerRack(t, 0)}}
}

// PerRack returns the nodes that have a place in each rack: coordinators have 0, and stores 1.
func PerRack(t nodes.Topology, place int) (all []nodes.ID) {
	for _, rack := range t.Regions() {
		all = append(all, t.In(rack)[place])
	}
	return all
}

// Workers are the other nodes, rack by rack.
func Workers(t nodes.Topology) (all []nodes.ID) {
	for _, rack := range t.Regions() {
		all = append(all, t.In(rack)[2:]...)
	}
	return all
}

// System is the platform, with its known mistakes.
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
		},
		DigestEvery: digests,

		Bugs:   bugs,
		Probes: probes,
		Beside: func(bug string, n *replicated.Node) nodes.Node { return &beside{bug: bug, n: n} },

		Describe: description,

		DetectsLostDisk: true,
	})
}

// Beside is what a node is next to the log: a worker, a store or, of a coordinator, nothing.
type beside struct {
	bug string
	n   *replicated.Node
	nodes.Node
}

// Start takes the part that the node's place says.
func (b *beside) Start(env nodes.Env) {
	t := env.Topology()
	switch {
	case slices.Contains(PerRack(t, 0), env.ID()):
		b.Node = idle{}
	case slices.Contains(PerRack(t, 1), env.ID()):
		b.Node = &store{}
	default:
		b.Node = &worker{bug: b.bug, n: b.n}
	}
	b.Node.Start(env)
}

// Receive answers what any node can, and hands on the rest.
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
		if member { // of what nodes tell each other a client can tell nothing
			b.Node.Receive(env, m)
		}
	}
}

// idle is a node that has nothing to do beside the log.
type idle struct{}

func (idle) Start(nodes.Env)                  {}
func (idle) Receive(nodes.Env, nodes.Message) {}
func (idle) Wake(nodes.Env, string)           {}
