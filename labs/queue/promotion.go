package queue

import (
	"slices"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	q "faultlab/nodes/queue"
)

// This file judges that a planned promotion leaves no tail (Q26).

// planned judges Q26. After recovery the serving region is reachable, so all records that it acknowledged must be on the
// lineage. At any time, a promoted region that has the whole previous lineage must continue it.
func (j *judge) planned(h *history.History) history.Result {
	f := j.facts(h)
	followed, calm := 0, map[string][]promotion{}
	for _, home := range j.regions {
		list := f.promotions[home]
		for i, p := range list {
			if p.at > h.Healed+max(j.failover, j.PromotionTimeout) && !j.seized(h, p) {
				calm[home] = append(calm[home], p)
			}
			if i == 0 || list[i-1].Generation+1 != p.Generation || len(list[i-1].Declared) == 0 {
				continue
			}
			was := list[i-1]
			if slices.ContainsFunc(was.Declared, func(c q.Cursor) bool { return p.ends[c.Shard] < c.Seq }) {
				continue // the region lacked part of the previous lineage
			}
			followed++
			if !slices.ContainsFunc(p.Declared, func(c q.Cursor) bool { return generationOf(c.Shard) == was.Generation }) {
				return refute(h, nil,
					"failover %d of keyspace %s, to region %s at %s, kept all records up to failover %d, but none "+
						"of the shards which that failover created",
					p.Generation, home, p.Region, p.at, was.Generation)
			}
		}
	}
	sent := 0
	var lost history.Result
	for i := range h.Ops {
		op := &h.Ops[i]
		out, ok := op.Out.(q.SendOK)
		if !ok {
			continue
		}
		in := op.In.(q.Send)
		for _, p := range calm[in.Home] {
			if generationOf(out.Shard)+1 != p.Generation {
				continue
			}
			sent++
			if last := out.Seq + uint64(len(in.Values)) - 1; p.ends[out.Shard] < last {
				// A failover stops waiting for a region that does not answer in time, and a starved region may not.
				// The mirrors may also still have the backlog of an earlier stall.
				lost = lost.Or(refute(h, []int{i},
					"got offset %d of shard %s, but the planned failover to region %s at %s left that record out, "+
						"%s after the last fault",
					last, out.Shard, p.Region, p.at, p.at-h.Healed).Late(p.at-j.PromotionTimeout-j.failover, p.at, gatewayWait))
			}
		}
	}
	if followed+sent == 0 {
		return judging.Missing(h, "no keyspace failed over to another region after recovery, and none failed over "+
			"twice")
	}
	return lost.Or(history.Passed("%s continued the shards of the previous failover, and planned failovers kept %s",
		judging.Count(followed, "failover"), judging.Count(sent, "send")))
}

// seized reports whether a promotion may have resulted from a PromoteNow.
func (j *judge) seized(h *history.History, p promotion) bool {
	return slices.ContainsFunc(h.Ops, func(op history.Op) bool {
		return op.In == any(q.PromoteNow{Home: p.Home, To: p.Region}) && op.Call < p.at && p.at < op.Return+j.movesFor()
	})
}
