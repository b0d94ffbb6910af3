// Package multicloud is the lab of the multi-cloud control plane in nodes/designs/multicloud. It defines the topology, the
// workload, the admin operations, the providers' faults, the guarantees and the implementation checks. README.md
// describes the design, and REFERENCE.md lists the guarantees.
package multicloud

import (
	_ "embed"
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/standard"
	"faultlab/nemesis"
	"faultlab/nodes"
	p "faultlab/nodes/designs/multicloud"
)

//go:embed README.md
var readme string

//go:embed REFERENCE.md
var reference string

// Lab returns the multi-cloud lab.
func Lab() labs.Lab {
	return standard.WithProtocol("", protocol(), labs.Lab{
		Name:     "multi-cloud",
		About:    "one control plane over AWS, Azure and GCP: idempotent creates, failover and a spending limit",
		Guide:    readme + "\n" + reference,
		System:   p.System(),
		Topology: topology,
		Ground:   ground,
		Workload: newWorkload,
		Edition:  1,
		Outcome:  labs.ToldBut(looks),
		Writes:   func(op *history.Op) bool { return writeKinds(op) != nil },

		ClientForms:    []string{nemesis.Sticky, nemesis.Patient, nemesis.Retry},
		FailureIsFinal: true, // creates and updates are deduplicated by id, and other requests are idempotent

		Operations: operations,
		Resolve:    most.Resolve,
		Guarantees: guarantees,
		// Faults that a particular guarantee needs are picked more often, and last long enough to exercise it.
		Faults: slices.Concat(labs.SafetyFaults, []string{"ops:quota", "ops:throttle", "ops:stray"},
			turns(5, "partition:region", 10500*time.Millisecond), turns(4, "kill:region", 10500*time.Millisecond), turns(8, "kill:role", 6500*time.Millisecond),
			turns(3, "ops:outage", 6*time.Second), turns(15, "ops:evacuate", 8500*time.Millisecond)),
		Defaults: labs.Defaults{Clients: 12, Rate: 40, WarmUp: 5 * time.Second, Calm: 32 * time.Second},

		RandomKnobs: true,
	})
}

// turns returns n specs of the same fault, so that the nemesis picks that fault n times as often. The nemesis would
// merge identical specs, so each spec lasts 100 ms longer than the previous one.
func turns(n int, fault string, lasts time.Duration) (specs []string) {
	for i := range n {
		specs = append(specs, fmt.Sprintf("%s:for=%v", fault, lasts+time.Duration(i)*100*time.Millisecond))
	}
	return specs
}

// topology returns three regions, one per cloud. Each has a control node and a provider.
func topology(n int) (t nodes.Topology, err error) {
	if n != 0 && n != 6 {
		return t, fmt.Errorf("multi-cloud cannot be built with %d nodes: it needs exactly 6, "+
			"a control node and a provider in each of 3 clouds", n)
	}
	t.RoundTrips = []nodes.RoundTrip{
		{A: "aws", B: "azure", Time: 10 * time.Millisecond},
		{A: "azure", B: "gcp", Time: 20 * time.Millisecond},
		{A: "aws", B: "gcp", Time: 30 * time.Millisecond},
	}
	for i, id := range []nodes.ID{"ka", "kz", "kg"} {
		cloud := p.Clouds[i]
		t.Members = append(t.Members, nodes.Member{ID: id, Region: cloud, Zone: cloud + "-control"}, nodes.Member{ID: nodes.ID(cloud), Region: cloud, Zone: cloud})
	}
	return t, nil
}

// most is a fault target that consists of two of the three control nodes. Without them, the third cannot commit any
// change.
var most = labs.Crew{Role: "most control nodes", Has: func(id nodes.ID) bool { return id == "ka" || id == "kz" }}

// ground returns the fault targets. Each provider forms a group with a single member, so that no fault destroys its
// data. This models a real provider, which does not lose its disks. A fault that targets a role usually picks the role
// named "most control nodes", which consists of two of the three control nodes.
func ground(t nodes.Topology) nemesis.Ground {
	g := most.Ground(t, p.Groups(t), 4)
	for _, cloud := range p.Clouds {
		g.Groups = append(g.Groups, []nodes.ID{nodes.ID(cloud)})
	}
	return g
}

func looks(in any) bool {
	switch in.(type) {
	case p.Get, p.Bill:
		return true
	}
	return false
}
