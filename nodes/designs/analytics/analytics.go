// Package analytics counts user events, with a differential privacy guarantee against each consumer of the results.
//
// Each region has a consensus group that stores its users' events (region.go), its part of each answer, and a Merkle log of
// those parts (trail.go). One more group, across all regions, tracks the privacy budget that each consumer has spent
// (budget.go). Any node accepts events, without their users' names (node.go), and queries (query.go).
//
// No single node can read a secret-shared report. Clients split it into shares (shares.go), and pairs of nodes verify and
// aggregate the shares (pairing.go) at the request of the region's leader (count.go). Noise is added to all data that leaves a
// region (noise.go). Answers are stored in warehouses (warehouse.go), and an auditor can request a search of the disks
// (search.go). invariants.go checks a node's invariants.
package analytics

import (
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// budgetGroup is the name of the Raft group that tracks the consumers' privacy budgets.
const budgetGroup = "budget"

// Groups returns one Raft group for each region, and the budget group, which consists of the first node of each region.
func Groups(t nodes.Topology) (all []replicated.Group) {
	over := replicated.Group{Name: budgetGroup}
	for _, name := range t.Regions() {
		members := t.In(name)
		all = append(all, replicated.Group{Name: name, Voters: members})
		over.Voters = append(over.Voters, members[0])
	}
	return append(all, over)
}

// System returns the private analytics system, including its known bugs.
func System() nodes.System {
	return replicated.System(replicated.Design{
		Name:   "private-analytics",
		Groups: Groups,
		New: func(bug string, g replicated.Group) replicated.State {
			if g.Name == budgetGroup {
				return &budget{bug: bug, Spent: map[string]int{}, Known: map[string]bill{}}
			}
			return newRegion(bug, g.Name)
		},
		Group: func(request any) string {
			switch b := request.(type) {
			case Keys:
				return b.Region
			case Proof:
				return b.Region
			case Close:
				return b.Region
			}
			return ""
		},
		Leader: func(message any) string {
			if b, ok := message.(Added); ok {
				return b.Region
			}
			return ""
		},

		DigestEvery: 4, // a region's log gets few entries

		Requests: []any{Batch{}, Secret{}, Announce{}, Pay{}, Count{}, Pair{}, Close{}, Keys{}, Proof{}},
		Bodies: []any{
			Events{}, Shared{}, Taken{}, KeysOk{}, Ask{}, Answer{}, Dashboard{}, Answers{}, Proven{}, Rekey{}, Search{}, Found{},
			Paid{}, Part{}, Verify{}, Prepared{}, Added{}, Pull{}, Pulled{}, Counts{}, Closed{},
		},
		Bugs:   bugs,
		Probes: probes,
		Beside: func(bug string, n *replicated.Node) nodes.Node { return &node{bug: bug, n: n} },

		Validate: validate,
		Describe: description,

		DetectsLostDisk: true,
	})
}
