// Package training is the lab of the training platform in nodes/training: its topology, its workload, its admin
// operations, and its guarantees and implementation checks G1 to G25, A1 to A3, R1 and R2. README.md explains the
// design, and REFERENCE.md lists the guarantees.
package training

import (
	_ "embed"
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/standard"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/training"
)

//go:embed README.md
var readme string

//go:embed REFERENCE.md
var reference string

// Lab returns the lab.
func Lab() labs.Lab {
	o := &oracle{jobs: map[task]*process{}}
	return standard.WithProtocol("", protocol(), labs.Lab{
		Name:     "training",
		About:    "distributed model training on workers that join and fail, with bit-identical results",
		Guide:    readme + "\n" + reference,
		System:   training.System(),
		Topology: topology,
		Ground:   ground,
		Workload: newWorkload,
		Edition:  1, // 1 judges R1 by kind
		Outcome:  labs.ToldBut(isReadOnly),
		Writes:   func(op *history.Op) bool { return writeKinds(op) != nil },

		ClientForms:    []string{nemesis.Sticky, nemesis.Patient, nemesis.Retry},
		FailureIsFinal: true, // a job has an ID, under which it is one; all else changes nothing

		Operations: operations,
		Resolve:    labs.Leader,
		Guarantees: func(t nodes.Topology) []labs.Guarantee { return guarantees(t, o) },
		// What some promises speak of has turns of its own.
		Faults: append(slices.Clone(labs.SafetyFaults), "kill:zone:for=5s", "kill:zone:for=5500ms", "kill:zone:for=6s", "kill:zone:for=6500ms", "kill:zone:for=7s",
			"kill:zone:for=8s", "kill:zone:for=9s",
			"kill:one:for=6s", "kill:one:for=7s", "partition:region", "ops:resize", "duplicate:late"),
		Defaults: labs.Defaults{Clients: 9, Rate: 40, WarmUp: 4 * time.Second, Calm: 14 * time.Second},

		RandomKnobs: true,
	})
}

// topology is a coordinator, a store and four workers in each rack. Coordinators share a zone, and so do stores.
func topology(n int) (nodes.Topology, error) {
	if n != 0 && n != 18 {
		return nodes.Topology{}, fmt.Errorf("training cannot run on %d nodes; it needs exactly 18: a coordinator, "+
			"a storage node and 4 workers in each of 3 racks", n)
	}
	t := nodes.Topology{}
	racks := []string{"X", "Y", "Z"}
	for i, rack := range racks {
		for _, other := range racks[:i] {
			t.RoundTrips = append(t.RoundTrips, nodes.RoundTrip{A: other, B: rack, Time: time.Millisecond})
		}
		low := strings.ToLower(rack)
		t.Members = append(t.Members, nodes.Member{ID: nodes.ID("k" + low), Region: rack, Zone: "coordinators"}, nodes.Member{ID: nodes.ID("s" + low), Region: rack, Zone: "stores"})
		for n := range 4 {
			t.Members = append(t.Members, nodes.Member{ID: nodes.ID(fmt.Sprint(low, n+1)), Region: rack, Zone: "rack " + rack})
		}
	}
	return t, nil
}

// ground has the stores as a group too: of three that hold a checkpoint, one may be lost. So kill:zone takes all coordinators, or
// all stores.
func ground(t nodes.Topology) nemesis.Ground {
	g := labs.Grouped(t, training.Groups(t))
	g.Groups, g.First = append(g.Groups, training.PerRack(t, 1)), map[string]string{"kill": "one"}
	return g
}

func isWorker(id string) bool { return id[0] >= 'x' }

func isReadOnly(in any) bool {
	switch in.(type) {
	case training.Submit:
		return false
	}
	return true
}
