// Package graph is the lab of the graph engine in nodes/designs/graph: its topology, its workload, its admin operations, and its
// guarantees and implementation checks B1 to B20, A1 to A3, R1, R2 and R4. README.md explains the design, and
// REFERENCE.md lists the guarantees.
package graph

import (
	_ "embed"
	"errors"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/standard"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/designs/graph"
)

//go:embed README.md
var readme string

//go:embed REFERENCE.md
var reference string

// Lab returns the lab of the graph engine.
func Lab() labs.Lab {
	return standard.WithProtocol(protocolIntro, protocol(), labs.Lab{
		Name:     "graph",
		About:    "a graph database sharded by community: Pregel-style jobs on consistent snapshots",
		Guide:    readme + "\n" + reference,
		System:   graph.System(),
		Topology: topology,
		Ground:   func(t nodes.Topology) nemesis.Ground { return coordinators.Ground(t, graph.Groups(t), 7) },
		Workload: newWorkload,
		Edition:  2,
		Outcome:  labs.ToldBut(isReadOnly),
		Writes:   func(op *history.Op) bool { return writeKinds(op) != nil },

		ClientForms:    []string{nemesis.Sticky, nemesis.Patient, nemesis.Retry},
		FailureIsFinal: true, // writes and jobs are deduplicated by id, and queries change nothing

		Operations: operations,
		Resolve:    coordinators.Resolve,
		Guarantees: guarantees,
		// The extra entries make the faults that some guarantees need more frequent.
		Faults: append(slices.Clone(labs.SafetyFaults), "partition:region", "partition:region:for=9s", "kill:leader", "kill:leader",
			"kill:role:for=9s", "kill:role:for=11s", "kill:role:for=13s", "kill:role:for=13s", "power-loss:role:for=9s",
			"pause:leader", "ops:move", "ops:move", "duplicate:late"),
		Defaults: labs.Defaults{Clients: 18, Rate: 70, WarmUp: 4 * time.Second, Calm: 13 * time.Second},

		RandomKnobs: true,
	})
}

func topology(n int) (nodes.Topology, error) {
	if n != 0 && n != 9 {
		return nodes.Topology{}, errors.New("graph needs exactly 9 nodes: 3 in each of 3 regions")
	}
	return labs.ThreeRegions("graph", 9)
}

// coordinators is the role of the three nodes of S, the coordinator's Raft group. Half of the faults that are aimed at a
// role target this one.
var coordinators = labs.Crew{Role: "all of S", Has: func(id nodes.ID) bool { return id[1:] == "3" }}

// isReadOnly reports whether a request changes no state.
func isReadOnly(in any) bool {
	switch in.(type) {
	case graph.Near, graph.Result:
		return true
	}
	return false
}
