package multimaster

import (
	"fmt"
	"math"
	"time"

	"faultlab/labs"
	"faultlab/labs/internal/standard"
	"faultlab/nodes"
	mm "faultlab/nodes/designs/multimaster"
)

func scaling() *labs.Scaling {
	const splitKnob = "split-threshold"
	return &labs.Scaling{
		Unit: "range", MaxShards: 16, Spans: true,
		Clients: 64, RampUp: 100 * time.Millisecond, Time: 300 * time.Millisecond,
		About: "Region A has three nodes per range. A transaction writes one key in one or two ranges, and no two " +
			"clients share a key. Automatic splits are off.",
		Bottleneck: "Each range is limited by its leader's CPU. A transaction on two ranges needs " +
			"five log entries instead of one.",
		Topology: func(ranges int) nodes.Topology {
			return standard.ScaledRegions(ranges, map[string]int64{splitKnob: math.MaxInt32})
		},
		Client: func(own, i int) (nodes.ID, func(uint64, int) any) {
			return standard.ScaledNode(own, i), scalingWrites(own, i)
		},
		SplitKnob: splitKnob,
		HotClient: func(i int) (nodes.ID, func(uint64, int) any) {
			return standard.ScaledNode(i%2, i), scalingWrites(0, i)
		},
		AfterSplit: func(reply any) bool { return reply.(mm.TxnOK).Results[0].Epoch > 0 },
	}
}

// scalingWrites returns the generator of requests for client i of a range.
func scalingWrites(own, i int) func(number uint64, other int) any {
	session := fmt.Sprint("s", own, "-", i)
	write := func(r int, value uint64) mm.Op {
		return mm.Op{F: mm.Write, Key: fmt.Sprint("A", r+1, "/", session), Value: int64(value)}
	}
	return func(number uint64, other int) any {
		ops := []mm.Op{write(own, number)}
		if other != own {
			ops = append(ops, write(other, number))
		}
		return mm.Txn{Session: session, Number: number, Ops: ops}
	}
}
