// Package cdn is the lab of the content network in nodes/designs/cdn: its topology, its workload, and its guarantees and
// implementation checks N1 to N16, A1 to A3, R1, R2 and R4. README.md describes the design, and REFERENCE.md lists the
// guarantees.
package cdn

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
	"faultlab/nodes/designs/cdn"
)

//go:embed README.md
var readme string

//go:embed REFERENCE.md
var reference string

// Lab returns the cdn lab.
func Lab() labs.Lab {
	return standard.WithProtocol(protocolIntro, protocol(), labs.Lab{
		Name: "cdn",
		About: "a content delivery network with two cache tiers: linearizable reads under leases, " +
			"and reliable purges",
		Guide:    readme + "\n" + reference,
		System:   cdn.System(),
		Topology: topology,
		Ground:   ground,
		Workload: newWorkload,
		Edition:  3,
		Outcome:  labs.ToldBut(gets),
		Writes:   func(op *history.Op) bool { return writeKinds(op) != nil },

		ClientForms:    []string{nemesis.Sticky, nemesis.Patient, nemesis.Retry},
		FailureIsFinal: true, // a publish or a purge takes effect at most once for its ID; a get changes nothing

		Operations: operations,
		Resolve:    core.Resolve,
		Guarantees: guarantees,
		// The extra entries make the scenarios of particular guarantees, such as A2 and A3, more frequent.
		Faults: append(slices.Clone(labs.SafetyFaults), "partition:region", "partition:region:for=14s", "partition:region:for=12s", "partition:one-node",
			"kill:role:for=8s", "kill:role:for=9s", "kill:role:for=10s", "kill:role:for=11s",
			"power-loss:role:for=7s", "power-loss:role:for=8s", "power-loss:role:for=9s", "ops:purge-all", "ops:drain", "ops:resize",
			"duplicate:late"),
		Defaults: labs.Defaults{Clients: testersEnd, Rate: 283, WarmUp: 4 * time.Second, Calm: 13 * time.Second},

		RandomKnobs: true,
	})
}

// topology returns three regions, each with two edges, a regional cache and an origin node. It fails unless n is 12, or
// 0 for the default.
func topology(n int) (nodes.Topology, error) {
	if n != 0 && n != 12 {
		return nodes.Topology{}, errors.New("cdn needs exactly 12 nodes: 2 edge caches, " +
			"a regional cache and an origin node in each of 3 regions")
	}
	return labs.ThreeRegions("cdn", 12)
}

// core is the role of all origin nodes. Most faults that target a role hit these three nodes together.
var core = labs.Crew{Role: "all core nodes", Has: func(id nodes.ID) bool { return isCore(string(id)) }}

func ground(t nodes.Topology) nemesis.Ground { return core.Ground(t, cdn.Groups(t), 4) }

func isCore(id string) bool { return id[1:] == "4" }

func gets(in any) bool {
	_, yes := in.(cdn.Get)
	return yes
}
