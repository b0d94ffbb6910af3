package queue

import (
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/internal/crashtext"
)

// A placement is the rule that assigns a region's groups to its nodes. Both rules agree if no region has more than three
// nodes. The rule is configured, so that a node with an empty disk finds the same groups as its peers.
type placement int

const (
	packed placement = iota // four groups, which overlap on the first six nodes; clusters of earlier releases have it
	spread                  // one group per three nodes, and at least four, which overlap as little as possible
)

var placementKnob = func() nodes.Knob {
	k := nodes.ChoiceKnob("placement", []string{packed: "packed", spread: "spread"},
		"assignment of Raft groups to nodes in regions of more than three nodes")
	k.Fixed = true // nodes would otherwise abandon a group's records, and others would form an empty group of the same name
	return k
}()

// groupVoters is the number of voters in a region's group.
const groupVoters = 3

func placementOf(t nodes.Topology) placement { return placement(placementKnob.Int(t)) }

// groups returns the number of groups per region. It is equal in all regions, because mirrors pair groups by number.
func (p placement) groups(t nodes.Topology) int {
	n := GroupsPerRegion
	if p == spread {
		for _, region := range t.Regions() {
			n = max(n, len(t.In(region))/groupVoters)
		}
	}
	return n
}

// voters returns the voters of a region's group at index i. The first voter is the initial leader.
func (p placement) voters(members []nodes.ID, i int) (voters []nodes.ID) {
	first := i
	if p == spread && len(members) > groupVoters {
		first = groupVoters * i
		if len(members)%groupVoters == 0 {
			first += first / len(members) // each pass over the nodes would otherwise pick the same leaders
		}
	}
	for k := range min(groupVoters, len(members)) {
		voters = append(voters, members[(first+k)%len(members)])
	}
	return voters
}

// checkOldPlacement stops a node with the wrong placement on a disk of release 1.3. That release recorded only a spread
// placement, in a log of its own.
func checkOldPlacement(env nodes.Env) {
	if env.Boot() != nodes.Restart || placementOf(env.Topology()) == spread {
		return
	}
	if stored, _, _, _ := env.Disk().Log("placement").Read(); len(stored) > 0 {
		panic(crashtext.Refusal("placement is fixed for the life of a cluster: " +
			"this node's disk has spread, but the node was started with packed"))
	}
}

func (n *node) votesIn(env nodes.Env, group string) bool {
	g := n.layout.Group(group)
	return g != nil && slices.Contains(g.Voters, env.ID())
}
