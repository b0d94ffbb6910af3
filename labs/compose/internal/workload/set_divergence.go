package workload

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
)

// explainDivergence replaces the evidence of a violation if the nodes disagree at the end of the run about an
// acknowledged value. The checker cites the last reads of such a value, but the cause precedes the first read without it.
func explainDivergence(h *history.History, r history.Result) history.Result {
	readsOf := map[string][]*history.Op{}
	for i := range h.Ops {
		if op := &h.Ops[i]; op.Outcome == history.OK && readOrWrite(op.In) == reads {
			readsOf[op.Node] = append(readsOf[op.Node], op)
		}
	}
	nodes := slices.Sorted(maps.Keys(readsOf))
	for i := range h.Ops {
		write := &h.Ops[i]
		in, isAdd := write.In.(add)
		if !isAdd || write.Outcome != history.OK {
			continue
		}
		var have []string
		var without []*history.Op
		for _, node := range nodes {
			all := readsOf[node]
			if returns(all[len(all)-1], in.Value) {
				have = append(have, node)
			} else if without == nil {
				without = lastReadsWithout(all, write)
			}
		}
		if len(have) > 0 && len(without) > 1 {
			first := without[0]
			r.Ops, r.Times = []int{write.Index, first.Index}, []time.Duration{write.Return, first.Call}
			r.Reason = fmt.Sprintf("add(%d) was acknowledged at %s, but %s lacks the value in all of its %d reads from %s on, "+
				"while the last read of %s has it", in.Value, judging.Seconds(write.Return), first.Node, len(without),
				judging.Seconds(first.Call), strings.Join(have, " and of "))
			break
		}
	}
	return r
}

// lastReadsWithout returns the longest suffix of reads that started after an add and lack its value.
func lastReadsWithout(reads []*history.Op, write *history.Op) []*history.Op {
	from := len(reads)
	for from > 0 && write.Before(reads[from-1]) && !returns(reads[from-1], write.In.(add).Value) {
		from--
	}
	if from == len(reads) {
		return nil
	}
	return reads[from:]
}

func returns(read *history.Op, value int64) bool {
	out, _ := read.Out.(elements)
	_, has := slices.BinarySearch(out.Values, value)
	return has
}
