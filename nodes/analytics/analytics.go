// Package analytics counts what people do, with differential privacy against each consumer.
//
// Each region has a group of consensus that keeps what its people did (region.go), its part of each answer and a Merkle log of them
// (trail.go). One more group over all regions has what each consumer has spent (budget.go). Any node takes events, without the
// names of their users (node.go), and has questions answered (ask.go). What is shared no single node can read: clients split it
// (shares.go), pairs of nodes verify it and add it up (pairing.go), as the leader of the region asks them to (count.go). All that
// leaves a region has noise (noise.go). What was answered lies in warehouses (warehouse.go), and an auditor can have disks searched
// (search.go). A node looks for its own mistakes in invariants.go.
package analytics

import (
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// budgetGroup is the name of the group that has what consumers have spent.
const budgetGroup = "budget"

// Groups are one in each region, and one over all of them.
func Groups(t nodes.Topology) (all []replicated.Group) {
	over := replicated.Group{Name: budgetGroup}
	for _, name := range t.Regions() {
		members := t.In(name)
		all = append(all, replicated.Group{Name: name, Voters: members})
		over.Voters = append(over.Voters, members[0])
	}
	return append(all, over)
}

// System is the whole of it, with its known mistakes.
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

		DigestEvery: 4, // few requests are asked of a region

		Requests: []any{Batch{}, Secret{}, Announce{}, Pay{}, Count{}, Pair{}, Close{}, Keys{}, Proof{}},
		Bodies: []any{
			Events{}, Shared{}, Taken{}, KeysOk{}, Ask{}, Answer{}, Dashboard{}, Answers{}, Proven{}, Rekey{}, Search{}, Found{},
			Paid{}, Part{}, Verify{}, Prepared{}, Added{}, Pull{}, Pulled{}, Counts{}, Closed{},
		},
		Bugs:   bugs,
		Probes: probes,
		Beside: func(bug string, n *replicated.Node) nodes.Node { return &node{bug: bug, n: n} },

		Describe: description,
	})
}
