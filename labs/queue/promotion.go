package queue

import (
	"slices"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
	q "faultlab/nodes/queue"
)

// This file judges that a planned promotion leaves no tail (Q26).

// planned judges Q26. If the serving region was reachable, all records that it acknowledged must be on the lineage, however
// far the mirrors were behind. At any time, a promoted region that has the whole previous lineage must continue it.
func (j *judge) planned(h *history.History) history.Result {
	f := j.facts(h)
	followed, lossless := 0, map[string][]promotion{}
	for _, home := range j.regions {
		list := f.promotions[home]
		for i, p := range list {
			recovered := p.at > h.Healed+max(j.failover, j.PromotionTimeout)
			if recovered && !j.seized(h, p) || j.reachable(h, home, i) {
				lossless[home] = append(lossless[home], p)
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
		for _, p := range lossless[in.Home] {
			if generationOf(out.Shard)+1 != p.Generation {
				continue
			}
			sent++
			if last := out.Seq + uint64(len(in.Values)) - 1; p.ends[out.Shard] < last {
				// A failover stops waiting for a region that does not answer in time, and a starved region may not.
				lost = lost.Or(refute(h, []int{i},
					"got offset %d of shard %s, but the planned failover to region %s at %s left that record out, "+
						"although the old region was reachable",
					last, out.Shard, p.Region, p.at).Late(p.at-j.TakeoverTimeout-j.failover, p.at, gatewayWait))
			}
		}
	}
	if followed+sent == 0 {
		return judging.Missing(h, "no keyspace had a planned failover from a reachable region, and none failed over twice")
	}
	return lost.Or(history.Passed("%s continued the shards of the previous failover, and planned failovers kept %s",
		judging.Count(followed, "failover"), judging.Count(sent, "send")))
}

// reachable reports whether a keyspace's promotion with index i was planned, and whether one node of the old region could
// answer every node of the new region from the first request on.
func (j *judge) reachable(h *history.History, home string, i int) bool {
	f := j.facts(h)
	p, old := f.promotions[home][i], home
	if i > 0 {
		old = f.promotions[home][i-1].Region
	}
	asked, forced := j.firstRequest(h, home, i)
	return asked >= 0 && !forced && slices.ContainsFunc(j.topology.In(old), func(id nodes.ID) bool {
		only := func(w history.Window) bool { return hides(w, string(id), p.Region) }
		intact := judging.FaultFree{
			Of: judging.Harmful &^ judging.HitsClients, Only: only, Grace: j.failover, Rejoin: judging.Recovery,
		}
		return intact.Between(h, asked, p.at)
	})
}

// hides reports whether a fault may keep a node from answering the nodes of a region.
func hides(w history.Window, node, region string) bool {
	links := slices.Concat(w.Cuts, w.Hurts)
	switch {
	case w.Kind+":"+w.Form == nemesis.ManualRequest:
		return false
	case len(links)+len(w.Down) == 0:
		return len(w.Nodes) == 0 || slices.Contains(w.Nodes, node)
	}
	return slices.Contains(w.Down, node) || slices.ContainsFunc(links, func(l history.Link) bool {
		return l.From == node && labs.RegionOf(l.To) == region || l.To == node && labs.RegionOf(l.From) == region
	})
}

// seized reports whether a promotion may have resulted from a PromoteNow.
func (j *judge) seized(h *history.History, p promotion) bool {
	return slices.ContainsFunc(h.Ops, func(op history.Op) bool {
		return op.In == any(q.PromoteNow{Home: p.Home, To: p.Region}) && op.Call < p.at && p.at < op.Return+j.movesFor()
	})
}
