// Package project builds the labs of a course project. A project divides a design into stages that students implement as
// external nodes. This package has what all stages share: the cluster layout, the consensus service, and the guarantees
// about replies, availability and recovery.
package project

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/project/consensus"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// A Project is the sequence of stages that leads to a design.
type Project struct {
	Design string // the name of the design's lab
	Stages []Stage
}

// A Stage describes one step of a project.
type Stage struct {
	About   string // one sentence, for lab list stages
	Cluster Cluster
	// WithCluster, if not nil, returns the same stage on another cluster. A stage with one replicated group then also
	// runs on five nodes.
	WithCluster func(Cluster) Stage
	Protocol    []labs.Endpoint // without layout, which all stages have

	Workload func(*rand.Rand) labs.Workload
	// Malformed returns why a reply breaks the protocol although it has a declared type, or "". Such a reply violates M1
	// and has an unknown outcome. Malformed may be nil.
	Malformed func(in, out any) string
	// Rejected reports whether a reply is a definite refusal that the protocol requires, such as an overdraft. Such an
	// operation has the outcome Failed, and counts as served. Rejected is also called with errors, and may be nil.
	Rejected func(in, out any) bool
	// Unearned returns a test for the successes and rejections that stand for no work, such as an abort without a cause in
	// the history. A1 and R1 count them as unserved. Unearned may be nil.
	Unearned func(*history.History) func(*history.Op) bool
	// ConditionalWrites says that many writes have conditions that do not hold, and that Unearned finds the other
	// rejections. R1 then does not count an explained rejection as a failed attempt to write.
	ConditionalWrites bool
	// Writes names the kinds of write that an operation belongs to, and returns nil for a read.
	Writes func(*history.Op) []string
	// Deduplicated means that requests carry an id under which nodes apply them at most once. See labs.Lab.FailureIsFinal.
	Deduplicated bool

	// Guarantees lists the stage's own guarantees, without the shared M1 (valid replies) and R1 (recovery). A guarantee
	// whose Under field is nil must hold under all faults in [Tolerated].
	Guarantees []labs.Guarantee
	// Available, if not nil, adds the guarantee A1. It returns the groups that an operation needs, or nil if A1 does not
	// cover the operation.
	Available func(*history.Op) []string
	// AvailableIn replaces Available if the groups that an operation needs depend on the other operations of the history.
	AvailableIn func(*history.History) func(*history.Op) []string
	// Pending returns a test for the operations that may fail because the protocol gives their work more time. A1 counts
	// them in the share of all requests, but not in the share of their type. Pending may be nil.
	Pending func(*history.History) func(*history.Op) bool
	// Covered names the operations that the availability guarantee A1 covers, for use in its statement: "requests", or
	// "transactions on one range".
	Covered string

	// Work lists what must succeed in a run before its safety means anything. It adds the guarantee F1.
	Work []Feature
	// Topic lists what only succeeds, under suitable faults, if the stage's topic is implemented. It adds F2.
	Topic []Feature

	Faults  []string // what --nemesis all picks from
	Clients int
	Rate    int // requests per second, over all clients
}

// Tolerated lists the faults under which the guarantees of a stage hold.
var Tolerated = []string{
	"partition", "slow", "reorder", "pause", "kill", "restart-all", "power-loss", "loss", "lost-reply", "duplicate", "clog", "clock",
	"client-crash",
}

const (
	warmUp   = 2 * time.Second
	recovery = 8 * time.Second // the length of the recovery phase

	longestOutage = time.Minute // a grade can afford only a few outages, and most of them interrupt nothing
)

// Labs returns one lab for each stage.
func (p Project) Labs() []labs.Lab {
	var all []labs.Lab
	for i, s := range p.Stages {
		all = append(all, s.lab(fmt.Sprintf("%s-stage-%d", p.Design, i+1)))
	}
	return all
}

func (s Stage) lab(name string) labs.Lab {
	large := s
	if s.WithCluster != nil && len(s.Cluster) == 1 && s.Cluster.Replicated() {
		group := s.Cluster[0]
		group.Members = []nodes.ID{"n1", "n2", "n3", "n4", "n5"}
		large = s.WithCluster(Cluster{group})
	}
	on := func(t nodes.Topology) Stage {
		if len(t.Members) > s.Cluster.size() {
			return large
		}
		return s
	}
	protocol := append([]labs.Endpoint{layoutEndpoint(s.Cluster.layout())}, s.Protocol...)
	system := nodes.System{
		Name: name, Bodies: []any{wire.Error{}},
		Greet: func(t nodes.Topology, _ nodes.ID) any { return on(t).Cluster.layout() },
	}
	for _, e := range protocol {
		system.Bodies = slices.Concat(system.Bodies, []any{e.Request}, e.Replies)
	}
	if s.Cluster.Replicated() {
		system.Bodies = append(system.Bodies, consensus.Bodies()...)
		system.Services = map[string]func() nodes.Node{
			consensus.Name: func() nodes.Node { return consensus.New(large.Cluster.layout().Groups) },
		}
	}
	return labs.Lab{
		Name: name, About: s.About, System: system, Protocol: protocol,
		Edition: 2,
		Topology: func(n int) (nodes.Topology, error) {
			switch t, least, most := s.Cluster.topology(), s.Cluster.size(), large.Cluster.size(); {
			case n == 0 || n == least:
				return t, nil
			case n == most:
				return large.Cluster.topology(), nil
			case least == most:
				return t, fmt.Errorf("%d nodes: the size of this stage is fixed at %d", n, least)
			default:
				return t, fmt.Errorf("%d nodes: this stage runs on %d or %d nodes", n, least, most)
			}
		},
		Ground: func(t nodes.Topology) nemesis.Ground {
			g := nemesis.Ground{Topology: t}
			for _, group := range on(t).Cluster {
				g.Groups = append(g.Groups, group.Members)
			}
			return g
		},
		Workload:       func(t nodes.Topology, r *rand.Rand) labs.Workload { return on(t).Workload(r) },
		Outcome:        s.outcome,
		Refusal:        func(in any, e wire.Error) history.Outcome { return s.outcome(in, e) },
		Writes:         func(op *history.Op) bool { return s.Writes == nil || len(s.Writes(op)) > 0 },
		Replies:        labs.ReplyRules{Served: s.served, CheckLate: true},
		ClientForms:    []string{nemesis.Conflict},
		FailureIsFinal: s.Deduplicated,
		Guarantees:     func(t nodes.Topology) []labs.Guarantee { return on(t).guarantees() },
		Faults:         s.faults(),
		Scale:          nemesis.Scale{Outage: longestOutage},
		Defaults:       labs.Defaults{Clients: s.Clients, Rate: s.Rate, WarmUp: warmUp, Calm: recovery, DiskModel: "strict"},
	}
}

// outcome returns the outcome of a request, given its reply.
func (s Stage) outcome(in, out any) history.Outcome {
	e, isError := out.(wire.Error)
	switch {
	case !isError && s.violation(in, out) != "":
		return history.Unknown
	case s.Rejected != nil && s.Rejected(in, out), isError && e.Code.Definite():
		return history.Failed
	case isError:
		return history.Unknown
	}
	return history.OK
}
