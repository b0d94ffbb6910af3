// Package recommender is the lab of the recommender system in nodes/designs/recommender. It defines the topology, the admin
// operations, the guarantees and the implementation checks. Its workload has 594 users, whose tastes the nodes can learn
// only from clicks. README.md explains the design, and REFERENCE.md lists the guarantees.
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
	r "faultlab/nodes/designs/recommender"
)

//go:embed README.md
var readme string

//go:embed REFERENCE.md
var reference string

// Lab returns the recommender lab.
func Lab() labs.Lab {
	return standard.WithProtocol("", protocol(), labs.Lab{
		Name:     "recommender",
		About:    "a recommender platform that trains one model across three regions without moving their events",
		Guide:    readme + "\n" + reference,
		System:   r.System(),
		Topology: func(n int) (nodes.Topology, error) { return labs.ThreeRegions("recommender", n) },
		Ground:   ground,
		Workload: newWorkload,
		Edition:  2,
		Outcome:  labs.ToldBut(isReadOnly),
		Writes:   func(op *history.Op) bool { return writeKinds(op) != nil },

		ClientForms:    []string{nemesis.Sticky, nemesis.Patient, nemesis.Retry},
		FailureIsFinal: true, // every write is deduplicated by its session and number

		Operations: operations,
		Resolve:    resolve,
		Guarantees: guarantees,
		// Faults that a particular guarantee needs are listed separately, so that they are picked more often.
		Faults: append(slices.Clone(labs.SafetyFaults), "partition:region", "partition:region:for=9s", "partition:region:for=10s", "kill:role:for=8s", "kill:role:for=9s", "kill:role:for=10s",
			"kill:one", "ops:train", "ops:rollback", "ops:rollback:for=3s", "duplicate:late"),
		Defaults: labs.Defaults{Clients: 18, Rate: 120, WarmUp: 3 * time.Second, Calm: 13 * time.Second},

		RandomKnobs: true,
	})
}

// core is the role of all nodes of the registry. Most faults that target a role get this one.
var core = labs.Crew{Role: "all registry nodes", Has: func(id nodes.ID) bool { return id[1:] == "1" }}

// trainer is the role of the node that runs the current training job.
const trainer = "trainer"

func ground(t nodes.Topology) nemesis.Ground {
	g := core.Ground(t, r.Groups(t), 6)
	g.Moments = []string{trainer}
	return g
}

// resolve returns the nodes that currently have the given role, according to the history. No node has the trainer role
// between jobs, or while an uploaded model is being validated.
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

// isReadOnly reports whether a request changes no state.
func isReadOnly(in any) bool {
	switch in.(type) {
	case r.Recommend, r.Log, r.Report:
		return true
	}
	return false
}
