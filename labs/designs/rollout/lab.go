// Package rollout is the lab of the rollout system in nodes/designs/rollout: its topology, the requests of users and operators,
// and its guarantees and implementation checks V1 to V17, A1 to A3, R1, R2 and R4. README.md describes the design, and
// REFERENCE.md lists the guarantees.
package rollout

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
	r "faultlab/nodes/designs/rollout"
)

//go:embed README.md
var readme string

//go:embed REFERENCE.md
var reference string

// Lab returns the lab of the rollout system.
func Lab() labs.Lab {
	return standard.WithProtocol("", protocol(), labs.Lab{
		Name:     "rollout",
		About:    "zero-downtime deployment to three regions: shadow traffic, canaries and rollback",
		Guide:    readme + "\n" + reference,
		System:   r.System(),
		Topology: topology,
		Ground:   ground,
		Workload: newWorkload,
		Edition:  1,
		Outcome:  outcome,
		Writes:   isControl,

		ClientForms:    []string{nemesis.Sticky, nemesis.Patient, nemesis.Retry},
		FailureIsFinal: true, // a change is applied at most once per id, and a user's request changes nothing

		Operations: operations,
		Resolve:    crew.Resolve,
		Guarantees: guarantees,
		// The added faults give extra weight to the scenarios that most guarantees need: isolated regions, bad
		// releases, rollbacks, and the loss of all controllers at once.
		Faults: append(slices.Clone(labs.SafetyFaults), "partition:region", "partition:region:for=7s",
			"partition:region:for=10s", "ops:bad-release", "ops:rollback",
			"kill:role:for=8s", "power-loss:role:for=6s", "duplicate:late"),
		Defaults: labs.Defaults{Clients: 18, Rate: 600, Most: 2500, WarmUp: 5 * time.Second, Calm: 15 * time.Second},

		RandomKnobs: true,
	})
}

// topology returns three regions, each with one controller and at least four servers. The servers of each pool are
// spread over two zones.
func topology(n int) (nodes.Topology, error) {
	if n == 0 {
		n = 15
	}
	if n < 15 || n%6 != 3 {
		return nodes.Topology{}, fmt.Errorf("rollout cannot be built with %d nodes: each of its 3 regions needs a "+
			"controller and two equal pools of at least 2 servers; use 15, 21, 27 and so on", n)
	}
	t := nodes.Topology{RoundTrips: []nodes.RoundTrip{
		{A: "A", B: "B", Time: 40 * time.Millisecond},
		{A: "B", B: "C", Time: 80 * time.Millisecond},
		{A: "A", B: "C", Time: 120 * time.Millisecond},
	}}
	for _, region := range []string{"A", "B", "C"} {
		low := strings.ToLower(region)
		t.Members = append(t.Members, nodes.Member{ID: nodes.ID("k" + low), Region: region, Zone: region + "1"})
		for i := range n/3 - 1 {
			t.Members = append(t.Members, nodes.Member{ID: nodes.ID(fmt.Sprint(low, i+1)), Region: region, Zone: fmt.Sprint(region, i%2+1)})
		}
	}
	return t, nil
}

// crew is the role that consists of all controllers. Most faults that target a role pick this one, and so affect all
// controllers at once.
var crew = labs.Crew{Role: "all controllers", Has: func(id nodes.ID) bool { return controls(string(id)) }}

func ground(t nodes.Topology) nemesis.Ground { return crew.Ground(t, r.Groups(t), 2) }

func controls(id string) bool { return strings.HasPrefix(id, "k") }

// outcome classifies a reply. A user's request or a Compare changes nothing, so NotNow means that it failed. For an
// operator's change, NotNow stays unknown, because an earlier attempt may have been applied.
func outcome(in, out any) history.Outcome {
	if _, asks := in.(r.Ask); asks {
		if _, answered := out.(r.Answer); !answered {
			return history.Failed
		}
	}
	return labs.ToldBut(isCompare)(in, out)
}

func isCompare(in any) bool {
	_, compares := in.(r.Compare)
	return compares
}

// isControl reports whether an operation is addressed to the controllers. Write-triggered faults treat every such
// operation as a write, even if it is a read. Real writes alone would trigger too rarely, because they happen only
// every few seconds.
func isControl(op *history.Op) bool {
	_, byUser := op.In.(r.Ask)
	return !byUser
}
