package settlement

import (
	"fmt"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	s "faultlab/nodes/designs/settlement"
)

func scaling() *labs.Scaling {
	t, _ := topology(0) // the default size is valid
	shards := s.NewLayout(t).Shards
	return &labs.Scaling{
		Unit: "shard", MaxShards: len(shards), Spans: true,
		Clients: 2048, RampUp: time.Second, Time: time.Second,
		About: "The load uses EU1, EU2, US1 and AP1 in that order. Each has its own router, and its own six ledger " +
			"nodes in three regions. A payment issues one euro cent to the client's account, and counts once it is posted.",
		Bottleneck: "Each shard is limited by its leader's CPU, which receives the acknowledgements of five followers.",
		Topology:   func(n int) nodes.Topology { return scaledTopology(shards[:n]) },
		Client: func(shard, i int) (nodes.ID, func(uint64, int) any) {
			home := shards[shard]
			return scaledRouter(home), func(number uint64, other int) any {
				return s.Pay{
					Client: fmt.Sprint(home.Name, "/c", i), Key: fmt.Sprint(number), Amount: 1,
					From: home.Name + "/@issue/EUR", To: fmt.Sprint(shards[other].Name, "/c", shard, "-", i, "/EUR"),
				}
			}
		},
		Outcome: func(in, out any) history.Outcome {
			switch paid, ok := out.(s.Paid); {
			case !ok || paid.State == s.Posted:
				return outcome(in, out)
			case paid.State == s.Accepted:
				return history.Unknown
			}
			return history.Failed
		},
	}
}

// scaledTopology returns the default topology, with six further ledger nodes for each shard but the first.
func scaledTopology(shards []*s.Shard) nodes.Topology {
	t, _ := topology(0) // the default size is valid
	for _, shard := range shards[1:] {
		for _, m := range ledgerNodes {
			m.ID = nodes.ID("shard-"+strings.ToLower(shard.Name)+"-") + m.ID
			t.Members = append(t.Members, m)
		}
		router := nodes.Member{ID: scaledRouter(shard), Region: shard.Region, Zone: "edge-" + strings.ToLower(shard.Region)}
		if _, exists := t.Member(router.ID); !exists {
			t.Members = append(t.Members, router)
		}
	}
	return t
}

// scaledRouter returns the router of a shard's clients. The first shard of a region uses the region's default router.
func scaledRouter(shard *s.Shard) nodes.ID {
	return nodes.ID("router-" + strings.ToLower(strings.TrimSuffix(shard.Name, "1")))
}
