// Package graph is the lab of the graph engine in nodes/graph: its topology, its workload, its admin operations, and
// its guarantees and implementation checks B1 to B20, A1 to A3, R1 and R2. README.md explains the design, and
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
	"faultlab/nodes/graph"
)

//go:embed README.md
var readme string

//go:embed REFERENCE.md
var reference string

// Lab returns the lab.
func Lab() labs.Lab {
	return standard.WithProtocol(protocolIntro, protocol(), labs.Lab{
		Name:     "graph",
		About:    "a graph database sharded by community: Pregel-style jobs on consistent snapshots",
		Guide:    readme + "\n" + reference,
		System:   graph.System(),
		Topology: topology,
		Ground:   func(t nodes.Topology) nemesis.Ground { return coordinators.Ground(t, graph.Groups(t), 7) },
		Workload: newWorkload,
		// Edition 1 resolves unknown writes, drops more vertices and samples more of each result.
		Edition: 2, // 2 judges R1 by kind
		Outcome: labs.ToldBut(isReadOnly),
		Writes:  func(op *history.Op) bool { return writeKinds(op) != nil },

		ClientForms:    []string{nemesis.Sticky, nemesis.Patient, nemesis.Retry},
		FailureIsFinal: true, // a write and a job have an id, under which they are done once; the others change nothing

		Operations: operations,
		Resolve:    coordinators.Resolve,
		Guarantees: guarantees,
		// What some promises speak of has turns of its own.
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

// coordinators are the members of S. Half of what strikes at a role takes all of them.
var coordinators = labs.Crew{Role: "all of S", Has: func(id nodes.ID) bool { return id[1:] == "3" }}

// isReadOnly says that a request changes nothing.
func isReadOnly(in any) bool {
	switch in.(type) {
	case graph.Near, graph.Result:
		return true
	}
	return false
}
