package queue

import (
	"fmt"
	"slices"

	"faultlab/nodes"
)

// A placement is the rule that assigns a region's groups to its nodes. Both rules agree if no region has more than three
// nodes. The rule is configured, so that a node with an empty disk finds the same groups as its peers.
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

// placementLog names the log in which each node of a spread cluster records the voters of all groups.
const placementLog = "placement"

// checkPlacement stops a node whose groups differ from those of its first boot. Otherwise nodes would abandon a group's
// records, and others would form an empty group of the same name. A used disk without a record is of a packed cluster.
func (n *node) checkPlacement(env nodes.Env) {
	t := env.Topology()
	if !slices.ContainsFunc(n.layout.Regions, func(region string) bool { return len(t.In(region)) > groupVoters }) {
		return
	}
	var want []byte
	if placementOf(t) == spread {
		for _, g := range n.layout.Groups {
			want = fmt.Appendln(want, g.Name, g.Voters)
		}
	}
	log := env.Disk().Log(placementLog)
	switch stored, _, _, damage := log.Read(); {
	case slices.Equal(stored, want):
	case len(stored) > 0:
		panic(fmt.Sprintf("queue: this disk needs placement=spread and the nodes that give these groups: %q", stored))
	case damage == nil && env.Boot() == nodes.Restart:
		panic("queue: this disk needs placement=packed; if the node crashed during its first start, empty the disk")
	default:
		log.Snapshot(0, want)
		env.Disk().Sync()
	}
}

func (n *node) votesIn(env nodes.Env, group string) bool {
	g := n.layout.Group(group)
	return g != nil && slices.Contains(g.Voters, env.ID())
}
