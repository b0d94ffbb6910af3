package cdn

import (
	"fmt"
	"time"

	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/designs/cdn"
)

const (
	purgeAll, resize = "purge-all", "resize" // forms of the fault ops

	drawn   = 20        // number of distinct purge-all requests that the nemesis can pick from
	smaller = 128 << 10 // capacity of a resized edge's disk tier, in bytes
)

// operations lists the admin operations: those of every Raft group, plus purge-all, drain and resize.
var operations = append(labs.Administered(cdn.Groups),
	labs.Operation{
		Kind: "ops", Name: purgeAll, About: "all objects are purged from all caches", Takes: 4 * time.Second,
		Aims: func(nodes.Topology) (all []nemesis.Aim) {
			for i := range drawn {
				all = append(all, nemesis.Aim{Group: fmt.Sprint("purge ", i+1)})
			}
			return all
		},
		Ask: func(t nodes.Topology, _ nemesis.Aim) []nodes.ID { return cdn.At(t, 0) },
		Do:  func(a nemesis.Aim) any { return cdn.Purge{ID: "admin " + a.Group, All: true} },
	}, labs.Operation{
		Kind: "ops", Name: "drain", About: "a regional cache rejects fetches, so edge caches use the next one",
		Aims: each(2), Ask: itself,
		Do:   func(nemesis.Aim) any { return cdn.Drain{} },
		Undo: func(nemesis.Aim) any { return cdn.Drain{Off: true} },
	}, labs.Operation{
		Kind: "ops", Name: resize, About: "an edge's disk cache shrinks to 1/8 of its size, and is later restored",
		Aims: each(0), Ask: itself,
		Do:   func(nemesis.Aim) any { return cdn.Resize{Size: smaller} },
		Undo: func(nemesis.Aim) any { return cdn.Resize{Size: cdn.EdgeDisk} },
	},
)

func each(place int) func(nodes.Topology) []nemesis.Aim {
	return func(t nodes.Topology) (all []nemesis.Aim) {
		for _, id := range cdn.At(t, place) {
			all = append(all, nemesis.Aim{Group: string(id), Nodes: []nodes.ID{id}})
		}
		return all
	}
}

func itself(_ nodes.Topology, a nemesis.Aim) []nodes.ID { return a.Nodes }
