// Package storestages has the stages of the course project that leads to the multi-master design.
//
// All stages share one workload of list-append transactions. A range is stored by the group of the same name. The last
// stage adds a range that moves between the groups.
package storestages

import (
	"math/rand/v2"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/project"
)

// movable is the name of the key range that moves between groups. It starts in group A, in epoch 1.
const movable = "M"

// Project returns the stages.
func Project() project.Project {
	single := stage("One node executes whole transactions exactly once, and survives crashes.", project.OneNode(), mix{})
	single.Faults = []string{"kill", "power-loss", "pause", "lost-reply", "client-crash"}
	single.Clients, single.Rate, single.AvailableIn = 6, 50, nil

	replicated := stage("Three nodes replicate one range, and a majority serves it.", project.Groups("east"), mix{})
	replicated.Clients, replicated.Rate = 12, 30

	ranges := stage("Two groups store one range each, and any node routes requests to them.",
		project.Groups("east", "east"), mix{remote: 50})
	ranges.Clients = 36 // most of them wait for a timeout while a group is unreachable

	across := stage("Transactions across ranges commit atomically, even if their coordinator crashes.",
		project.Groups("east", "east"), mix{remote: 20, across: 35, shared: 15, sharedKeys: 4, insist: true})
	across.Guarantees = append(across.Guarantees, noLockLeft(across.Cluster))

	regions := stage("Two regions serve their own ranges locally, and a range moves between them.",
		project.Groups("east", "west"), mix{remote: 15, across: 12, shared: 5, sharedKeys: 8, movable: 35})
	regions.Guarantees = append(regions.Guarantees, noLockLeft(regions.Cluster), localLatency(regions.Cluster))
	regions.Protocol = append(regions.Protocol, moveEndpoint())

	return project.Project{Design: "multi-master", Stages: []project.Stage{single, replicated, ranges, across, regions}}
}

// stage returns a stage with the protocol and the guarantees that all stages have.
func stage(about string, cluster project.Cluster, m mix) project.Stage {
	work, topic := features(cluster, m)
	return project.Stage{
		Work: work, Topic: topic,
		WithCluster: func(c project.Cluster) project.Stage { return stage(about, c, m) },
		About:       about, Cluster: cluster, Protocol: []labs.Endpoint{txnEndpoint()},
		Workload:  func(*rand.Rand) labs.Workload { return newWorkload(cluster, m) },
		Malformed: malformed, Rejected: rejected, Unearned: unfounded, Writes: writeKinds, Deduplicated: true,
		Guarantees: safety(), ConditionalWrites: true,
		AvailableIn: func(h *history.History) func(*history.Op) []string {
			return placementOf(h).needs
		},
		Covered: "transactions",
		Faults:  slices.Clone(project.Tolerated),
		Clients: 24, Rate: 36,
	}
}

// writeKinds names the kind of a write. Each kind must be acknowledged again after a fault.
func writeKinds(op *history.Op) []string {
	t, isTxn := op.In.(Txn)
	switch {
	case !isTxn:
		return []string{"moves"}
	case t.appends():
		return []string{"transactions on " + strings.Join(t.ranges(), " and ")}
	}
	return nil
}
