// Package lakehouse is the lab of the lakehouse in nodes/designs/lakehouse: its topology, its workload, its admin operations,
// and its guarantees and implementation checks T1 to T17, A1 to A3, R1, R2 and R4. README.md explains the design, and
// REFERENCE.md lists the guarantees.
package lakehouse

import (
	_ "embed"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/standard"
	"faultlab/nemesis"
	"faultlab/nodes"
	l "faultlab/nodes/designs/lakehouse"
)

//go:embed README.md
var readme string

//go:embed REFERENCE.md
var reference string

// Lab returns the lab of the lakehouse.
func Lab() labs.Lab {
	return standard.WithProtocol(protocolIntro, protocol(), labs.Lab{
		Name: "lakehouse",
		About: "tables on object stores for SQL and machine learning, " +
			"with immutable snapshots and multi-table commits",
		Guide:    readme + "\n" + reference,
		System:   l.System(),
		Topology: topology,
		Ground:   ground,
		Workload: newWorkload,
		Edition:  2,
		Outcome:  labs.ToldBut(isReadOnly),
		Writes:   func(op *history.Op) bool { return writeKinds(op) != nil },

		ClientForms:    []string{nemesis.Sticky, nemesis.Patient, nemesis.Retry},
		FailureIsFinal: true, // appends and deletes are applied at most once per id, and other requests change nothing

		Operations: operations,
		Resolve:    catalog.Resolve,
		Guarantees: guarantees,
		// The added faults give extra weight to the scenarios that particular guarantees need.
		Faults: append(slices.Clone(labs.SafetyFaults), "partition:region:for=11s", "partition:region:for=12s", "partition:region:for=13s", "partition:region:for=14s",
			"kill:role:for=8s", "kill:role:for=9s", "ops:compact", "ops:expire", "ops:sweep", "ops:cool", "ops:warm", "duplicate:late"),
		Defaults: labs.Defaults{Clients: 12, Rate: 15, Most: 30, WarmUp: 4 * time.Second, Calm: cleanUp + 16*time.Second},

		RandomKnobs: true,
	})
}

// topology returns 12 nodes: a catalog node, two stores and an engine in each of three regions.
func topology(n int) (t nodes.Topology, err error) {
	if n != 0 && n != 12 {
		return t, errors.New("lakehouse needs exactly 12 nodes: a catalog node, " +
			"2 object stores and a query engine in each of 3 regions")
	}
	t.RoundTrips = []nodes.RoundTrip{
		{A: "A", B: "B", Time: 40 * time.Millisecond},
		{A: "B", B: "C", Time: 80 * time.Millisecond},
		{A: "A", B: "C", Time: 120 * time.Millisecond},
	}
	for _, region := range []string{"A", "B", "C"} {
		for i, name := range []string{"k%s", "o%s1", "o%s2", "e%s"} {
			id := nodes.ID(fmt.Sprintf(name, strings.ToLower(region)))
			t.Members = append(t.Members, nodes.Member{ID: id, Region: region, Zone: fmt.Sprint(region, i+1)})
		}
	}
	return t, nil
}

// catalog is the role that consists of all catalog nodes. Most faults that target a role pick this one, and so affect
// all of its nodes at once.
var catalog = labs.Crew{Role: "the whole catalog", Has: func(id nodes.ID) bool { return id[0] == 'k' }}

// ground returns the fault targets. The three stores that replicate the same objects form a group, which tolerates the
// loss of one store.
func ground(t nodes.Topology) nemesis.Ground {
	g := catalog.Ground(t, l.Groups(t), 2)
	stores := l.Stores(t)
	g.Groups = append(g.Groups, stores[:3], stores[3:])
	return g
}

func isReadOnly(in any) bool {
	switch in.(type) {
	case l.SQL, l.Train, l.List:
		return true
	}
	return false
}
