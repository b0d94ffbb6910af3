package queue

import (
	"fmt"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/internal/crashtext"
	"faultlab/nodes/internal/nodelog"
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

// checkOldPlacement stops a node whose groups differ from those of a disk of release 1.3, which has no record of the fixed
// knobs. That release stored the voters of a spread cluster in a log of their own, and nothing for a packed cluster.
func (n *node) checkOldPlacement(env nodes.Env) {
	t := env.Topology()
	read := func(log string) []byte {
		snapshot, _, _, _ := env.Disk().Log(log).Read()
		return snapshot
	}
	large := slices.ContainsFunc(n.layout.Regions, func(region string) bool { return len(t.In(region)) > groupVoters })
	if env.Boot() != nodes.Restart || !large || read(nodelog.Name) != nil {
		return
	}
	var given []byte
	if placementOf(t) == spread {
		for _, g := range n.layout.Groups {
			given = fmt.Appendln(given, g.Name, g.Voters)
		}
	}
	used := func(g Group) bool { return read(g.Name) != nil }
	switch stored := read("placement"); {
	case slices.Equal(stored, given):
	case len(stored) > 0:
		panic(crashtext.Refusal(fmt.Sprintf("this node's disk needs placement=spread, and the nodes that give these groups: %q", stored)))
	case slices.ContainsFunc(n.layout.Groups, used):
		panic(crashtext.Refusal("this node's disk needs placement=packed; if the node crashed during its first start, empty the disk"))
	}
}

func (n *node) votesIn(env nodes.Env, group string) bool {
	g := n.layout.Group(group)
	return g != nil && slices.Contains(g.Voters, env.ID())
}
