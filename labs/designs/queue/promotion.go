package queue

import (
	"slices"

	"faultlab/checker/history"
	"faultlab/internal/anomaly"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
	q "faultlab/nodes/designs/queue"
)

// This file judges that a planned promotion leaves no tail, and that the reply to a promotion is true (Q26, Q44,
// Q45).

// planned judges Q26. If the serving region was reachable, all records that it acknowledged must be on the lineage, however
// far the mirrors were behind. At any time, a promoted region that has the whole previous lineage must continue it.
func (j *judge) planned(h *history.History) history.Result {
	f := j.facts(h)
	followed, lossless := 0, map[string][]promotion{}
	for _, home := range j.regions {
		list := f.promotions[home]
		for i, p := range list {
			recovered := !f.inferred && p.at > h.Healed+max(j.failover, j.PromotionTimeout)
			if recovered && !j.seized(h, p) || p.ends != nil && j.reachable(h, home, i) {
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
				r := refute(h, []int{i},
					"got offset %d of shard %s, but the planned failover to region %s at %s left that record out, "+
						"although the old region was reachable",
					last, out.Shard, p.Region, p.at)
				lost = lost.Or(f.afterFailover(r, out.Shard).Late(p.earliest-j.TakeoverTimeout-j.failover, p.at, gatewayWait))
			}
		}
	}
	if followed+sent == 0 {
		return f.unexercised("no keyspace had a planned failover from a reachable region, and none failed over twice")
	}
	return lost.Or(history.Passed("%s continued the shards of the previous failover, and planned failovers kept %s",
		plural.Count(followed, "failover"), plural.Count(sent, "send")).
		Summarized("%s kept by planned failovers", plural.Count(sent, "send")))
}

// promotionsDone judges, for Q26, the reply Done to a promotion. The region must have served the keyspace at some time during
// the request. Each promotion that the directory records as lossless must have kept every acknowledged record, even if no
// client is still waiting for it.
func (j *judge) promotionsDone(h *history.History) history.Result {
	f := j.facts(h)
	leftOut := f.leftOut()
	for i := range h.Events {
		if b, is := h.Events[i].Event.(q.Lossless); is {
			if send, lost := leftOut[keyspaceGeneration{b.Home, b.Generation}]; lost {
				return refute(h, []int{send}, "was left out by failover %d of keyspace %s, which node %s recorded as "+
					"lossless at %s", b.Generation, b.Home, h.Events[i].Node, h.Events[i].At)
			}
		}
	}
	for op := range judging.AllOps(h) {
		if in, _, done := donePromotion(op); done && f.servingDuring(in, op) == nil {
			region, _ := f.served(in.Home, op.Call)
			return refuteOp(op, nil, "to move keyspace %s to region %s got done, but region %s served it",
				in.Home, in.To, region).As(anomaly.NoEffect)
		}
	}
	return history.Skipped("no reply to a failover request was wrong")
}

// promotionIn returns an operation's request for a promotion. A PromoteNow counts as a forced Promote.
func promotionIn(op *history.Op) (in q.Promote, ok bool) {
	if now, is := op.In.(q.PromoteNow); is {
		return q.Promote{Home: now.Home, To: now.To, Force: true}, true
	}
	in, ok = op.In.(q.Promote)
	return in, ok
}

// donePromotion returns the request and the reply of a promotion that got Done.
func donePromotion(op *history.Op) (in q.Promote, out q.Done, ok bool) {
	in, ok = promotionIn(op)
	out, done := op.Out.(q.Done)
	return in, out, ok && done
}

// lossesAreReported judges Q44. If Done lacks Lossy, the promotion that made the region serve must have kept every
// acknowledged record. The directory confirms a report, so a report knows every promotion before its request.
func (j *judge) lossesAreReported(h *history.History) history.Result {
	f := j.facts(h)
	leftOut, replies := f.leftOut(), 0
	kept := func(g keyspaceGeneration) bool { _, lost := leftOut[g]; return !lost }
	for op := range judging.AllOps(h) {
		if out, is := op.Out.(q.Reported); is && op.Outcome == history.OK {
			replies++
			home := op.In.(q.Report).Home
			if least := f.generation(home, op.Call); out.Generation < least {
				return refuteOp(op, nil, "shows %s of keyspace %s, but there had been %d",
					plural.Count(out.Generation, "failover"), home, least).As(anomaly.WrongReply)
			}
		}
		in, out, done := donePromotion(op)
		if !done {
			continue
		}
		replies++
		if serving := f.servingDuring(in, op); serving != nil && !out.Lossy && !slices.ContainsFunc(serving, kept) {
			send := leftOut[serving[0]]
			return refuteOp(op, []int{send}, "to move keyspace %s to region %s got done without lossy, but left out %s",
				in.Home, in.To, cite(&h.Ops[send])).As(anomaly.LossyFailover)
		}
	}
	if replies == 0 {
		return judging.Missing(h, "no failover request got done, and no report was requested")
	}
	return history.Passed("%s to failover and report requests hid no failover or loss", plural.Count(replies, "reply")).
		Summarized("%s hid no loss", plural.Count(replies, "reply"))
}

// lossesAreForced judges Q45. A promotion that left out an acknowledged record must have had a request with Force.
func (j *judge) lossesAreForced(h *history.History) history.Result {
	f := j.facts(h)
	leftOut, promotions := f.leftOut(), 0
	for _, home := range j.regions {
		for _, p := range f.promotions[home] {
			promotions++
			forces := func(r request) bool { return r.force && r.may(home, p.Region) && f.inTimeFor(r, p) }
			send, lost := leftOut[keyspaceGeneration{home, p.Generation}]
			if lost && !slices.ContainsFunc(f.promotionRequests(), forces) {
				r := refute(h, []int{send}, "was acknowledged, but the failover to region %s at %s left it out, "+
					"although no request forced that failover", p.Region, p.at)
				return f.afterFailover(r, h.Ops[send].Out.(q.SendOK).Shard).As(anomaly.LossyFailover)
			}
		}
	}
	if promotions == 0 {
		return f.unexercised("no keyspace had a failover")
	}
	return history.Passed("%s left out no acknowledged record without force", plural.Count(promotions, "failover")).
		Summarized("%s, no unforced loss", plural.Count(promotions, "failover"))
}

// generationsAreTrue judges, for Q26, the number of promotions and the serving region in replies. A description may
// predate a promotion, because a region answers it alone.
func (j *judge) generationsAreTrue(h *history.History) history.Result {
	f := j.facts(h)
	if f.inferred {
		return history.Skipped("the failovers are known only from the replies")
	}
	for i := range h.Ops {
		op := &h.Ops[i]
		var home string
		var shown uint64
		switch out := op.Out.(type) {
		case q.Described:
			home, shown = op.In.(q.Describe).Home, out.Generation
			if region := f.servedIn(home, shown); region != "" && region != out.Served {
				return refute(h, []int{i}, "shows that region %s serves keyspace %s after %s, but that is region %s",
					out.Served, home, plural.Count(shown, "failover"), region)
			}
		case q.Records:
			if _, reads := op.In.(q.Read); reads && !f.mayHold(op, out) {
				return refute(h, []int{i}, "for shard %s got a reply with copy set to %t, which was never true of "+
					"region %s", out.Shard, out.Copy, op.Region)
			}
			continue
		case q.Reported:
			home, shown = op.In.(q.Report).Home, out.Generation
		default:
			continue
		}
		if most := f.generation(home, op.Return+gatewayWait); shown > most { // an event may be late
			return refute(h, []int{i}, "shows %s of keyspace %s, but there had been %d",
				plural.Count(shown, "failover"), home, most)
		}
	}
	return history.Skipped("no reply had a wrong number of failovers")
}

// tailsAreTrue judges, for Q26, the offsets in a report. They are consecutive, a failover has left them out, and each
// record that was acknowledged in that shard has its acknowledged offset.
func (j *judge) tailsAreTrue(h *history.History) history.Result {
	f := j.facts(h)
	served := map[q.Shard]bool{}
	for _, e := range f.turns {
		if b, is := e.Event.(q.Serves); is {
			served[b.Shard] = true
		}
	}
	for i := range h.Ops {
		out, _ := h.Ops[i].Out.(q.Reported)
		for _, t := range out.Tail {
			for k, r := range t.Records {
				at, record := place{t.Shard, r.Seq}, name(r.Producer, r.Number)
				kept := !f.inferred && (!served[t.Shard] || f.canonical(t.Shard, r.Seq))
				if kept || r.Seq != t.Records[0].Seq+uint64(k) {
					return refute(h, []int{i}, "lists record %s at %s, but no failover left it out there", record, at)
				}
				n := f.names[id{r.Producer, r.Number}]
				if n == nil || n.expired { // an expired send may be in the shard twice
					continue
				}
				ack, _ := h.Ops[n.op].Out.(q.SendOK)
				if seq := ack.Seq + r.Number - h.Ops[n.op].In.(q.Send).Number; ack.Shard == t.Shard && seq != r.Seq {
					return refute(h, []int{n.op, i}, "lists record %s at %s, but it got offset %d", record, at, seq)
				}
			}
		}
	}
	return history.Skipped("no report had a wrong offset")
}

// mayHold reports whether the region of a read had the role that its reply claims, in some generation since the shard's.
func (f *facts) mayHold(read *history.Op, out q.Records) bool {
	home := homeOf(out.Shard)
	for g := generationOf(out.Shard); g <= f.generation(home, read.Return+gatewayWait); g++ {
		if mirrors := f.servedIn(home, g) != read.Region; mirrors == out.Copy {
			return true
		}
	}
	return false
}

// A keyspaceGeneration names a keyspace after a number of promotions.
type keyspaceGeneration struct {
	home   string
	number uint64
}

// servingDuring returns the generations in which the requested region served the keyspace during an operation. Nodes report
// a promotion after it has committed, and a gateway reports it before it replies.
func (f *facts) servingDuring(in q.Promote, op *history.Op) (all []keyspaceGeneration) {
	if f.inferred {
		return f.mayHaveServed(in, op)
	}
	if region, _ := f.served(in.Home, op.Call); region == in.To {
		all = append(all, keyspaceGeneration{in.Home, f.generation(in.Home, op.Call)})
	}
	for _, p := range f.promotions[in.Home] {
		if p.Region == in.To && op.Call < p.at && p.earliest <= op.Return+gatewayWait { // an event may arrive after the reply
			all = append(all, keyspaceGeneration{in.Home, p.Generation})
		}
	}
	return all
}

// leftOut returns, for each generation whose promotion left out acknowledged sends, the index of one such send.
func (f *facts) leftOut() map[keyspaceGeneration]int {
	ends, sends := map[keyspaceGeneration]map[q.Shard]uint64{}, map[keyspaceGeneration]int{}
	for home, list := range f.promotions {
		for _, p := range list {
			ends[keyspaceGeneration{home, p.Generation}] = p.ends
		}
	}
	for i := range f.h.Ops {
		out, ok := f.h.Ops[i].Out.(q.SendOK)
		if !ok {
			continue
		}
		in := f.h.Ops[i].In.(q.Send)
		next := keyspaceGeneration{in.Home, generationOf(out.Shard) + 1}
		if declared := ends[next]; declared != nil && declared[out.Shard] < out.Seq+uint64(len(in.Values))-1 {
			sends[next] = i
		}
	}
	return sends
}

// reachable reports whether a keyspace's promotion with index i was planned, and whether one node of the old region could
// answer every node of the new region from the first request on.
func (j *judge) reachable(h *history.History, home string, i int) bool {
	f := j.facts(h)
	p := f.promotions[home][i]
	old := f.servedIn(home, p.Generation-1)
	asked, now := j.firstRequest(h, home, i)
	return asked >= 0 && !now && j.inTouch(h, old, p.Region, period{asked, p.at})
}

// inTouch reports whether one node of a region could answer every node of another region throughout a period.
func (j *judge) inTouch(h *history.History, region, other string, p period) bool {
	return slices.ContainsFunc(j.topology.In(region), func(id nodes.ID) bool {
		only := func(w history.Window) bool { return hides(w, string(id), other) }
		intact := judging.FaultFree{
			Of: judging.Harmful &^ judging.HitsClients, Only: only, Grace: j.failover, Rejoin: judging.Recovery,
		}
		return intact.Between(h, p.from, p.until)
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
