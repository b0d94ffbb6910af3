// Package training is the lab of the training platform in nodes/designs/training. It defines the topology, the workload, the
// admin operations, the guarantees and the implementation checks. README.md explains the design, and REFERENCE.md lists
// the guarantees.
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
	"faultlab/nodes/designs/training"
)

//go:embed README.md
var readme string

//go:embed REFERENCE.md
var reference string

// Lab returns the training lab.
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
		Edition:  1,
		Outcome:  labs.ToldBut(isReadOnly),
		Writes:   func(op *history.Op) bool { return writeKinds(op) != nil },

		ClientForms:    []string{nemesis.Sticky, nemesis.Patient, nemesis.Retry},
		FailureIsFinal: true, // a Submit is deduplicated by its ID, and other requests are safe to repeat

		Operations: operations,
		Resolve:    labs.Leader,
		Guarantees: func(t nodes.Topology) []labs.Guarantee { return guarantees(t, o) },
		// Faults that a particular guarantee needs are listed separately, so that they are picked more often.
		Faults: append(slices.Clone(labs.SafetyFaults), "kill:zone:for=5s", "kill:zone:for=5500ms", "kill:zone:for=6s", "kill:zone:for=6500ms", "kill:zone:for=7s",
			"kill:zone:for=8s", "kill:zone:for=9s",
			"kill:one:for=6s", "kill:one:for=7s", "partition:region", "ops:resize", "duplicate:late"),
		Defaults: labs.Defaults{Clients: 9, Rate: 40, WarmUp: 4 * time.Second, Calm: 14 * time.Second},

		RandomKnobs: true,
	})
}

// topology returns three racks, each with a coordinator, a store and four workers. The coordinators form one zone and
// the stores another, so kill:zone can kill all coordinators or all stores.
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

// ground returns the fault targets. It treats the three stores as a group too, because a checkpoint survives the loss of
// only one of them.
func ground(t nodes.Topology) nemesis.Ground {
	g := labs.Grouped(t, training.Groups(t))
	g.Groups, g.First = append(g.Groups, training.PerRack(t, 1)), map[string]string{"kill": "one"}
	return g
}

func isWorker(id string) bool { return id[0] >= 'x' }

// isReadOnly reports whether a NotNow reply marks a request as failed. Resize and Save are included although they have
// an effect, because no check assumes that a failed Resize or Save had none.
func isReadOnly(in any) bool {
	switch in.(type) {
	case training.Submit:
		return false
	}
	return true
}
