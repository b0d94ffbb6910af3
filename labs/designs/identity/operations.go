package identity

import (
	"fmt"

	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/designs/identity"
)

const drawn = 5 // number of distinct rotation ids per group that the nemesis picks from

// operations lists the admin operations: those of every Raft group, and key rotation.
var operations = append(labs.Administered(identity.Groups), labs.Operation{
	Kind: "ops", Name: "rotate", About: "rotate the signing key of an organisation or of the authority",
	Takes: askedIn + 2*slack,
	Aims: func(t nodes.Topology) (all []nemesis.Aim) {
		for _, g := range identity.Groups(t) {
			for i := range drawn {
				all = append(all, nemesis.Aim{Group: fmt.Sprint(g.Name, " ", i+1), Nodes: g.Voters[:1]})
			}
		}
		return all
	},
	Ask: func(t nodes.Topology, a nemesis.Aim) []nodes.ID {
		for _, g := range identity.Groups(t) {
			if g.Name == groupOf(a) {
				return g.Voters
			}
		}
		return t.IDs()
	},
	Do: func(a nemesis.Aim) any { return identity.Rotate{Org: groupOf(a), ID: a.Group} },
})

func groupOf(a nemesis.Aim) (name string) {
	fmt.Sscan(a.Group, &name)
	return name
}
