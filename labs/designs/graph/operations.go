package graph

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/designs/graph"
)

// operations lists the admin operations: those that every Raft group has, and the graph's own.
var operations = append(labs.Administered(graph.Groups),
	labs.Operation{
		Kind: "ops", Name: "move", About: "move a community of vertices to another shard", Takes: 5 * time.Second,
		Aims: func(nodes.Topology) (all []nemesis.Aim) {
			for c := range graph.Communities {
				for _, shard := range graph.Shards {
					all = append(all, nemesis.Aim{Group: fmt.Sprint(c, " to ", shard)})
				}
			}
			return all
		},
		Ask: coordinator,
		Do: func(a nemesis.Aim) any {
			c, to, _ := strings.Cut(a.Group, " to ")
			n, _ := strconv.Atoi(c)
			return graph.Move{Community: n, To: to}
		},
	}, labs.Operation{
		Kind: "ops", Name: "checkpoint", About: "checkpoint the running job at the start of its next superstep",
		Takes: 3 * time.Second,
		Aims:  func(nodes.Topology) []nemesis.Aim { return []nemesis.Aim{{Group: graph.Jobs}} },
		Ask:   coordinator,
		Do:    func(nemesis.Aim) any { return graph.Checkpoint{} },
	},
)

func coordinator(t nodes.Topology, _ nemesis.Aim) []nodes.ID {
	all := graph.Groups(t)
	return all[len(all)-1].Voters
}
