package queue

import (
	"fmt"
	"slices"

	"faultlab/nodes"
)

// A placement is the rule that assigns a region's groups to its nodes. Both rules agree if no region has more than three
// nodes. The rule is configured, not stored, so that a node with an empty disk finds the same groups as its peers.
type placement int

const (
	packed placement = iota // four groups, which overlap on the first six nodes; clusters of earlier releases have it
	spread                  // one group per three nodes, and at least four, which overlap as little as possible
)

var placementKnob = nodes.ChoiceKnob("placement", []string{packed: "packed", spread: "spread"},
	"assignment of Raft groups to nodes in regions of more than three nodes, fixed for the life of a cluster")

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

// checkPlacement stops a node whose disk holds a group that only the other placement assigns to it. The node would
// otherwise abandon that group's records.
func (n *node) checkPlacement(env nodes.Env) {
	t := env.Topology()
	other := packed + spread - placementOf(t)
	for i := range other.groups(t) {
		group := name(n.region, i+1)
		if n.votesIn(env, group) || !slices.Contains(other.voters(t.In(n.region), i), env.ID()) {
			continue
		}
		if snapshot, _, records, _ := env.Disk().Log(group).Read(); len(snapshot)+len(records) > 0 {
			panic(fmt.Sprintf("queue: this disk holds group %s of a cluster with placement=%s, which cannot be changed",
				group, placementKnob.Format(int64(other))))
		}
	}
}

func (n *node) votesIn(env nodes.Env, group string) bool {
	g := n.layout.Group(group)
	return g != nil && slices.Contains(g.Voters, env.ID())
}
