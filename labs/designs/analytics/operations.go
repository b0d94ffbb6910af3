package analytics

import (
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	a "faultlab/nodes/designs/analytics"
)

// operations lists the admin operations: those of every Raft group, plus close and rekey.
var operations = append(labs.Administered(a.Groups),
	labs.Operation{
		Kind: "ops", Name: "close", About: "close a region's aggregation window early",
		Aims: func(t nodes.Topology) (all []nemesis.Aim) {
			for _, name := range t.Regions() {
				all = append(all, nemesis.Aim{Group: name})
			}
			return all
		},
		Ask: func(t nodes.Topology, aim nemesis.Aim) []nodes.ID { return t.In(aim.Group) },
		Do:  func(aim nemesis.Aim) any { return a.Close{Region: aim.Group, Early: true, Lookup: true} },
	}, labs.Operation{
		Kind: "ops", Name: "rekey", About: "give a node a new encryption key; the node also keeps its old key",
		Aims: func(t nodes.Topology) (all []nemesis.Aim) {
			for _, id := range t.IDs() {
				all = append(all, nemesis.Aim{Group: string(id), Nodes: []nodes.ID{id}})
			}
			return all
		},
		Ask: func(_ nodes.Topology, aim nemesis.Aim) []nodes.ID { return aim.Nodes },
		Do:  func(nemesis.Aim) any { return a.Rekey{} },
	},
)
