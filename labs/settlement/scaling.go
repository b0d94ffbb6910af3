package settlement

import (
	"fmt"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	s "faultlab/nodes/settlement"
)

func scaling() *labs.Scaling {
	t, _ := topology(0) // the default size is valid
	shards := s.NewLayout(t).Shards
	return &labs.Scaling{
		Unit: "shard", MaxShards: len(shards), Spans: true,
		Clients: 256, RampUp: time.Second, Time: 1500 * time.Millisecond,
		About: "The cluster is fixed, and the load uses EU1, EU2, US1 and AP1 in that order. A payment issues one euro " +
			"cent to the client's account, and counts once it is posted.",
		Bottleneck: "Clients wait for at least two round trips between regions per payment. " +
			"Every ledger node stores every shard, so more nodes would add no capacity.",
		Topology: func(int) nodes.Topology { return t },
		Client: func(shard, i int) (nodes.ID, func(uint64, int) any) {
			home := shards[shard]
			return nodes.ID("router-" + strings.ToLower(home.Region)), func(number uint64, other int) any {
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
