package queue

import (
	"fmt"
	"math"
	"strings"
	"time"

	"faultlab/labs"
	"faultlab/labs/internal/standard"
	"faultlab/nodes"
	q "faultlab/nodes/queue"
)

func scaling() *labs.Scaling {
	return &labs.Scaling{
		Unit: "shard", MaxShards: 2 * q.GroupsPerRegion,
		Clients: 256, RampUp: 200 * time.Millisecond, Time: 500 * time.Millisecond,
		About: "Region A has three nodes per shard. A send has one record of 100 bytes. Automatic splits are off.",
		Bottleneck: "A region has four Raft groups, whatever its size. They use its first six nodes, and further " +
			"shards share the four leaders.",
		Topology: func(shards int) nodes.Topology {
			return standard.ScaledRegions(shards, map[string]int64{"split-rate": math.MaxInt32})
		},
		Prepare: func(shards int) (splits []any) {
			for _, s := range q.First("A")[:max(shards-q.GroupsPerRegion, 0)] {
				splits = append(splits, q.Split{Range: s.Range})
			}
			return splits
		},
		Client: func(shard, i int) (nodes.ID, func(uint64, int) any) {
			producer := fmt.Sprint("p", shard, "-", i)
			key := scalingKey(shard, producer)
			values := []string{strings.Repeat("x", 100)}
			return standard.ScaledNode(shard, i), func(number uint64, _ int) any {
				return q.Send{Home: "A", Key: key, Producer: producer, Number: number, Values: values}
			}
		},
	}
}

// scalingKey returns a key in the lower half of an initial shard for shards 0 to 3, and in the upper half for 4 to 7.
func scalingKey(shard int, prefix string) string {
	const groups = q.GroupsPerRegion
	for i := 0; ; i++ {
		key := fmt.Sprint(prefix, "-", i)
		if int(q.HashOf(key))*2*groups>>16 == shard%groups*2+shard/groups {
			return key
		}
	}
}
