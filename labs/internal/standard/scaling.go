package standard

import (
	"fmt"

	"faultlab/labs"
	"faultlab/nodes"
)

// ScaledRegions returns the default of [labs.ThreeRegions], but with three nodes in region A for each shard.
func ScaledRegions(shards int, knobs map[string]int64) nodes.Topology {
	t, _ := labs.ThreeRegions("", 0) // the default size is valid
	t.Knobs = knobs
	for shard := 1; shard < shards; shard++ {
		for i := range 3 {
			t.Members = append(t.Members, nodes.Member{ID: ScaledNode(shard, i), Region: "A", Zone: fmt.Sprint("A", i+1)})
		}
	}
	return t
}

// ScaledNode returns node i modulo 3 of the nodes that [ScaledRegions] has for a shard.
func ScaledNode(shard, i int) nodes.ID { return nodes.ID(fmt.Sprint("a", 3*shard+i%3+1)) }
