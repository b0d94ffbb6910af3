// Package controlplane is the lab of the data centre control plane in nodes/designs/controlplane: its topology, its workload, its
// admin operations, and its guarantees and implementation checks H1 to H23, A1 to A9, R1, R2 and R4. README.md describes
// the design, and REFERENCE.md lists the guarantees.
package controlplane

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
	p "faultlab/nodes/designs/controlplane"
)

//go:embed README.md
var readme string

//go:embed REFERENCE.md
var reference string

// Lab returns the lab of the control plane.
func Lab() labs.Lab {
	return standard.WithProtocol("", protocol(), labs.Lab{
		Name:     "control-plane",
		About:    "a data centre control plane: placement, autoscaling, failure prediction and repair, with guardrails",
		Guide:    readme + "\n" + reference,
		System:   p.System(),
		Topology: topology,
		Ground:   ground,
		Workload: newWorkload,
		Edition:  2,
		Outcome:  labs.ToldBut(looks),
		Writes:   func(op *history.Op) bool { return writeKinds(op) != nil },

		ClientForms:    []string{nemesis.Sticky, nemesis.Patient, nemesis.Retry},
		FailureIsFinal: true, // wants and stores are deduplicated by ID, and a call changes nothing

		Operations: operations,
		Resolve:    resolve,
		Guarantees: guarantees,
		// The extra entries make the faults that most guarantees need more frequent.
		Faults: append(slices.Clone(labs.SafetyFaults), "kill:role:for=11s", "kill:role:for=7s", "kill:role:for=6s", "kill:role:for=5500ms",
			"pause:role:for=7s", "pause:role:for=6s", "pause:role:for=5500ms", "power-loss:role:for=6s", "power-loss:role:for=5500ms",
			"partition:region:for=5s", "partition:region:for=6s", "partition:region:for=7s", "ops:wear:for=12s", "ops:wear:for=13s", "ops:mute:for=6s", "ops:mute:for=7s",
			"ops:mute:for=9s", "duplicate:late"),
		Defaults: labs.Defaults{Clients: 18, Rate: 150, Most: 250, WarmUp: 5 * time.Second, Calm: 15 * time.Second},

		RandomKnobs: true,
	})
}

const (
	inControl = 3 // controllers per region
	cell      = 4 // machines per cell; a cell tolerates the loss of one
)

var regions = []string{"A", "B", "C"}

// topology returns a cluster of n nodes, or of 21 if n is 0. Each region has three controllers and a multiple of four
// machines. The controllers of a region share a zone, and each rack is a zone.
func topology(n int) (nodes.Topology, error) {
	if n == 0 {
		n = 21
	}
	if n < 21 || n%12 != 9 {
		return nodes.Topology{}, fmt.Errorf("control-plane cannot be built with %d nodes: "+
			"each of its 3 regions needs 3 controllers and a multiple of 4 machines; use 21, 33, 45 and so on", n)
	}
	t := nodes.Topology{RoundTrips: []nodes.RoundTrip{
		{A: "A", B: "B", Time: 40 * time.Millisecond},
		{A: "B", B: "C", Time: 80 * time.Millisecond},
		{A: "A", B: "C", Time: 120 * time.Millisecond},
	}}
	for _, region := range regions {
		low := strings.ToLower(region)
		for i := range inControl {
			t.Members = append(t.Members, nodes.Member{ID: nodes.ID(fmt.Sprint(low, i+1)), Region: region, Zone: region + "0"})
		}
		for i := range n/3 - inControl {
			t.Members = append(t.Members, nodes.Member{ID: nodes.ID(fmt.Sprint(low, "m", i+1)), Region: region, Zone: fmt.Sprint(region, i%2+1)})
		}
	}
	return t, nil
}

// ground returns the targets of faults. Machines form cells of four, and each volume is stored within one cell. Each
// cell is listed as a group, like a Raft group, because a volume tolerates the loss of only one machine of its cell.
func ground(t nodes.Topology) nemesis.Ground {
	g := labs.Grouped(t, groups(t))
	l := layoutOf(t)
	for _, region := range l.Regions {
		g.Groups = slices.AppendSeq(g.Groups, slices.Chunk(l.Machines[region], cell))
	}
	g.Roles = append(g.Roles, roles(l)...)
	g.First = map[string]string{"partition": "region", "kill": "one"}
	return g
}

// looks reports whether a request is read-only. Calls count as read-only.
func looks(in any) bool {
	switch in.(type) {
	case p.Call, p.Read, p.Fleet, p.Why:
		return true
	}
	return false
}
