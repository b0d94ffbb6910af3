// Package analytics is the lab of the private analytics system in nodes/designs/analytics: its topology, the reports of 3000
// users, the consumers' queries, and its guarantees and implementation checks P1 to P15, A1 to A4, R1, R2 and R4.
// README.md explains the design, and REFERENCE.md lists the guarantees.
package analytics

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
	a "faultlab/nodes/designs/analytics"
)

//go:embed README.md
var readme string

//go:embed REFERENCE.md
var reference string

// Lab returns the private-analytics lab.
func Lab() labs.Lab {
	return standard.WithProtocol(protocolIntro, protocol(), labs.Lab{
		Name: "private-analytics",
		About: "differentially private analytics across three regions, " +
			"with privacy budgets and secret-shared reports",
		Guide:    readme + "\n" + reference,
		System:   a.System(),
		Topology: topology,
		Ground:   func(t nodes.Topology) nemesis.Ground { return budgetNodes.Ground(t, a.Groups(t), 12) },
		Workload: newWorkload,
		Edition:  2,
		Outcome:  labs.ToldBut(isReadOnly),
		Writes:   func(op *history.Op) bool { return writeKinds(op) != nil },

		ClientForms:    []string{nemesis.Sticky, nemesis.Patient, nemesis.Retry},
		FailureIsFinal: true, // each upload and query has an ID, and is counted or charged at most once

		Operations: operations,
		Resolve:    budgetNodes.Resolve,
		Guarantees: guarantees,
		Audits:     []labs.Audit{saved()},
		// The extra entries make the scenarios of particular guarantees, such as A2 and A3, more frequent.
		Faults: append(slices.Clone(labs.SafetyFaults), "partition:region", "partition:region:for=8s", "partition:region:for=9s", "partition:region:for=10s",
			"kill:role:for=7s", "kill:role:for=8s", "kill:role:for=9s", "kill:role:for=10s", "kill:role:for=11s", "kill:role:for=12s", "kill:role:for=13s",
			"ops:close", "ops:rekey", "duplicate:late"),
		Defaults: labs.Defaults{Clients: 18, Rate: 30, WarmUp: 4 * time.Second, Calm: 14 * time.Second},

		RandomKnobs: true,
	})
}

// topology returns three regions with three nodes each. It fails unless n is 9, or 0 for the default.
func topology(n int) (nodes.Topology, error) {
	if n != 0 && n != 9 {
		return nodes.Topology{}, errors.New("private-analytics needs exactly 9 nodes: " +
			"reports are secret-shared among the 3 nodes of each of 3 regions")
	}
	return labs.ThreeRegions("private-analytics", 9)
}

// budgetNodes is the role of the nodes that hold the privacy budgets, one in each region. Most faults that target a
// role hit these three nodes together.
var budgetNodes = labs.Crew{Role: "all of budget", Has: func(id nodes.ID) bool { return hasBudget(string(id)) }}

func hasBudget(id string) bool { return id[1:] == "1" }

func isReadOnly(in any) bool {
	switch in.(type) {
	case a.Dashboard, a.Keys, a.Proof, a.Search:
		return true
	}
	return false
}
