package queue

import (
	"fmt"
	"math"
	"strings"
	"time"

	"faultlab/labs"
	"faultlab/labs/internal/standard"
	"faultlab/nodes"
	q "faultlab/nodes/designs/queue"
)

func scaling() *labs.Scaling {
	const splitKnob = "split-rate"
	return &labs.Scaling{
		Unit: "shard", MaxShards: 2 * q.GroupsPerRegion,
		Clients: 512, RampUp: 800 * time.Millisecond, Time: time.Second,
		About: "Each region has three nodes per shard, and placement=spread. A send to region A has one record of " +
			"100 bytes. Automatic splits are off.",
		Bottleneck: "Each shard is limited by its leader's CPU, which receives every send.",
		Topology: func(shards int) nodes.Topology {
			t, _ := topology(9 * shards) // the size and the knob are valid
			t, _ = q.System().Tuned(t, map[string]string{"placement": "spread"})
			t.Knobs[splitKnob] = math.MaxInt32
			return t
		},
		Prepare: func(shards int) (splits []any) {
			for _, s := range q.First("A")[:max(shards-q.GroupsPerRegion, 0)] {
				splits = append(splits, q.Split{Range: s.Range})
			}
			return splits
		},
		Client: func(shard, i int) (nodes.ID, func(uint64, int) any) {
			return standard.ScaledNode(shard, i), scalingSends(shard, i)
		},
		Mirrors: []nodes.ID{"b1", "c1"}, MirrorQuery: q.Describe{Home: "A"},
		Mirrored: func(reply any) (records int) {
			for _, s := range reply.(q.Described).Shards {
				records += int(s.End)
			}
			return records
		},
		SplitKnob: splitKnob,
		HotClient: func(i int) (nodes.ID, func(uint64, int) any) {
			half := i / 2 % 2
			return standard.ScaledNode(i%2, i), scalingSends(half*q.GroupsPerRegion, i)
		},
		AfterSplit: func(reply any) bool { return reply.(q.SendOK).Shard.Epoch > 1 },
	}
}

// scalingSends returns the generator of requests for client i of a shard.
func scalingSends(shard, i int) func(uint64, int) any {
	producer := fmt.Sprint("p", shard, "-", i)
	key := scalingKey(shard, producer)
	values := []string{strings.Repeat("x", 100)}
	return func(number uint64, _ int) any {
		return q.Send{Home: "A", Key: key, Producer: producer, Number: number, Values: values}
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
