// Package recommender is the lab of the recommender system in nodes/recommender: its topology, 600 users whose tastes
// the nodes learn only from clicks, its admin operations, and its guarantees and implementation checks S1 to S17, A1 to
// A4, R1 and R2. README.md explains the design, and REFERENCE.md lists the guarantees.
package recommender

import (
	_ "embed"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/standard"
	"faultlab/nemesis"
	"faultlab/nodes"
	r "faultlab/nodes/recommender"
)

//go:embed README.md
var readme string

//go:embed REFERENCE.md
var reference string

// Lab returns the lab.
func Lab() labs.Lab {
	return standard.WithProtocol("", protocol(), labs.Lab{
		Name:     "recommender",
		About:    "a recommender platform that trains one model across three regions without moving their events",
		Guide:    readme + "\n" + reference,
		System:   r.System(),
		Topology: func(n int) (nodes.Topology, error) { return labs.ThreeRegions("recommender", n) },
		Ground:   ground,
		Workload: newWorkload,
		Edition:  2, // in 0, a retried experiment could be refused although it had started; 2 judges R1 by kind
		Outcome:  labs.ToldBut(isReadOnly),
		Writes:   func(op *history.Op) bool { return writeKinds(op) != nil },

		ClientForms:    []string{nemesis.Sticky, nemesis.Patient, nemesis.Retry},
		FailureIsFinal: true, // what changes something has a session and a number, under which it is done once

		Operations: operations,
		Resolve:    resolve,
		Guarantees: guarantees,
		// What some promises speak of has turns of its own.
		Faults: append(slices.Clone(labs.SafetyFaults), "partition:region", "partition:region:for=9s", "partition:region:for=10s", "kill:role:for=8s", "kill:role:for=9s", "kill:role:for=10s",
			"kill:one", "ops:train", "ops:rollback", "ops:rollback:for=3s", "duplicate:late"),
		Defaults: labs.Defaults{Clients: 18, Rate: 120, WarmUp: 3 * time.Second, Calm: 13 * time.Second},

		RandomKnobs: true,
	})
}

// core is all nodes of the registry. Most of what strikes at a role takes all of them.
var core = labs.Crew{Role: "all registry nodes", Has: func(id nodes.ID) bool { return id[1:] == "1" }}

// trainer is the role of whoever trains a model now.
const trainer = "trainer"

func ground(t nodes.Topology) nemesis.Ground {
	g := core.Ground(t, r.Groups(t), 6)
	g.Moments = []string{trainer}
	return g
}

// resolve finds who has a role now.
func resolve(h *history.History, role string) []nodes.ID {
	if role != trainer {
		return core.Resolve(h, role)
	}
	for i := len(h.Events) - 1; i >= 0; i-- {
		if b, ok := h.Events[i].Event.(r.Recorded); ok && b.Job != nil {
			if b.Proof != nil || b.Job.Offered != "" {
				return nil
			}
			return []nodes.ID{b.Job.Trainer}
		}
	}
	return nil
}

// isReadOnly says that a request changes nothing.
func isReadOnly(in any) bool {
	switch in.(type) {
	case r.Recommend, r.Log, r.Report:
		return true
	}
	return false
}
