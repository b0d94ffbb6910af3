package queue

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strconv"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/anomaly"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	q "faultlab/nodes/designs/queue"
)

// This file judges the fate of acknowledged records in a promotion (Q13, Q14).

// final returns the last two reports that a region gave in the final phase. Either may be nil.
func (f *facts) final(home, region string) (last, other *report) {
	list := f.reports[home][region]
	for i := len(list) - 1; i >= 0; i-- {
		switch r := &list[i]; {
		case f.h.Ops[r.op].Phase != history.Final:
		case last == nil:
			last = r
		case other == nil:
			other = r
		}
	}
	return last, other
}

// lastListing returns the last report on a keyspace that lists a record in a tail, or -1.
func (f *facts) lastListing(home string, n id) int {
	for i := range slices.Backward(f.h.Ops) {
		out, _ := f.h.Ops[i].Out.(q.Reported)
		for _, t := range out.Tail {
			has := func(r q.Record) bool { return n == id{r.Producer, r.Number} }
			if f.h.Ops[i].In == any(q.Report{Home: home}) && slices.ContainsFunc(t.Records, has) {
				return i
			}
		}
	}
	return -1
}

// vain reports whether a region failed at least muteTimes requests for its final report on a keyspace, and answered none.
func (f *facts) vain(home, region string) bool {
	asked := 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if op.Phase == history.Final && op.Region == region && op.In == any(q.Report{Home: home}) {
			if asked++; op.Outcome == history.OK {
				return false
			}
		}
	}
	return asked >= muteTimes
}

// unanswered returns the violation that a region gave no final report. It cites the last request.
func (f *facts) unanswered(home, region string) history.Result {
	r := history.Refuted(nil, "after recovery, region %s answered no request to list the records of "+
		"keyspace %s that a failover left out", region, home).As(anomaly.NoReply)
	for i := range slices.Backward(f.h.Ops) {
		if op := &f.h.Ops[i]; op.Region == region && op.In == any(q.Report{Home: home}) {
			return judging.Against(f.h, r, op)
		}
	}
	return r
}

// reported returns the records of a keyspace that any region lists in its tail, and whether each is marked as resent. If a
// region gave no final report, it returns that region as missing.
func (j *judge) reported(f *facts, home string) (tail map[id]bool, missing string) {
	tail = map[id]bool{}
	for _, region := range j.regions {
		last, _ := f.final(home, region)
		if last == nil {
			return nil, region
		}
		for _, t := range last.out.Tail {
			for k, r := range t.Records {
				name := id{r.Producer, r.Number}
				tail[name] = tail[name] || slices.Contains(t.Resent, k)
			}
		}
	}
	return tail, ""
}

// fenced judges Q13:
//
//   - All nodes report the same for each promotion.
//   - A node that knows of a promotion acknowledges nothing beyond the declared offsets under an older generation.
//   - Every record acknowledged beyond the declared offsets is in a report.
func (j *judge) fenced(h *history.History) history.Result {
	f := j.facts(h)
	learnt := map[string]map[string][]promotion{} // by node and keyspace: when it learned of each promotion
	promotions := 0
	for i := range h.Events {
		e := &h.Events[i]
		switch b := e.Event.(type) {
		case q.Promoted:
			for _, p := range f.promotions[b.Home] {
				if p.Generation == b.Generation && (p.Region != b.Region || !reflect.DeepEqual(p.Declared, b.Declared)) {
					return refute(h, nil,
						"nodes disagree on failover %d of keyspace %s: at %s, node %s reports new region %s with final shard offsets %s, "+
							"but other nodes report region %s with final shard offsets %s",
						b.Generation, b.Home, e.At, e.Node, b.Region, endsNotIn(b.Declared, p.Declared), p.Region,
						endsNotIn(p.Declared, b.Declared)).
						As(anomaly.ConflictingOwners)
				}
			}
		case q.Learnt:
			if learnt[e.Node] == nil {
				learnt[e.Node] = map[string][]promotion{}
			}
			intact := judging.FaultFree{Of: judging.LosesData, Only: func(w history.Window) bool { return slices.Contains(w.Nodes, e.Node) }}
			knew := func(p promotion) bool { return p.Generation >= b.Generation && intact.Between(h, p.at, e.At) }
			if slices.ContainsFunc(learnt[e.Node][b.Home], knew) {
				return refute(h, nil,
					"node %s learned of failover %d of keyspace %s a second time at %s, so it had forgotten the failover",
					e.Node, b.Generation, b.Home, e.At).As(anomaly.ConflictingOwners)
			}
			learnt[e.Node][b.Home] = append(learnt[e.Node][b.Home], promotion{Generation: b.Generation, at: e.At})
		}
	}
	for _, list := range f.promotions {
		promotions += len(list)
	}
	if promotions == 0 {
		return f.unexercised("no keyspace failed over to another region")
	}
	tails := map[string]map[id]bool{}
	beyond := 0
	for i := range h.Ops {
		op := &h.Ops[i]
		out, ok := op.Out.(q.SendOK)
		in, _ := op.In.(q.Send)
		if !ok || f.canonical(out.Shard, out.Seq+uint64(len(in.Values))-1) {
			continue
		}
		beyond += len(in.Values)
		home := homeOf(out.Shard)
		for _, l := range learnt[op.Node][home] {
			if l.at < op.Call && f.excludes(l.Generation, out.Shard, out.Seq+uint64(len(in.Values))-1) {
				r := refute(h, []int{i},
					"got offset %d of shard %s from node %s, which had known since %s that failover %d excludes that offset",
					out.Seq, out.Shard, op.Node, l.at, l.Generation)
				return f.afterFailover(r, out.Shard).As(anomaly.UnfencedWrite)
			}
		}
		if tails[home] == nil {
			tail, missing := j.reported(f, home)
			if missing != "" && f.vain(home, missing) {
				return f.unanswered(home, missing)
			}
			if missing != "" {
				return history.Doubted("at the end of the run, region %s did not list the records of keyspace %s that "+
					"a failover left out", missing, home)
			}
			tails[home] = tail
		}
		for k := range in.Values {
			if _, listed := tails[home][id{in.Producer, in.Number + uint64(k)}]; !listed && !f.canonical(out.Shard, out.Seq+uint64(k)) {
				r := citing(refute(h, []int{i},
					"got offset %d of shard %s, which a failover left out, but the final reports do not list that record",
					out.Seq+uint64(k), out.Shard), f.finalReport(out.Shard))
				r = f.withLastListing(r, home, id{in.Producer, in.Number + uint64(k)})
				return f.afterFailover(r, out.Shard).As(anomaly.UnreportedLoss)
			}
		}
	}
	r := history.Passed("nodes agree on %s, and the old regions reported %s left out of the log",
		plural.Count(promotions, "region failover"), plural.Count(beyond, "acknowledged record")).
		Summarized("%s agreed on", plural.Count(promotions, "failover"))
	r.Evidence = map[string]any{"promotions": promotions, "tail": beyond}
	return r
}

// excludes reports whether a promotion up to the given generation left an offset out of the log. A promotion may leave
// out offsets that an earlier one declared, if its region had not mirrored them yet.
func (f *facts) excludes(generation uint64, s q.Shard, seq uint64) bool {
	return slices.ContainsFunc(f.promotions[homeOf(s)], func(p promotion) bool {
		return generationOf(s) < p.Generation && p.Generation <= generation && p.ends[s] < seq
	})
}

// endsNotIn lists the declared ends that another declaration does not have.
func endsNotIn(ends, others []q.Cursor) string {
	var list []string
	for _, c := range ends {
		if !slices.Contains(others, c) {
			list = append(list, fmt.Sprintf("%s:%d", c.Shard, c.Seq))
		}
	}
	return cmp.Or(judging.List(list), "that are otherwise the same")
}

// conserved judges Q14. Each acknowledged record is in the log or in a report, and in both only if the report marks it as
// resent. A repeated report is identical.
func (j *judge) conserved(h *history.History) history.Result {
	f := j.facts(h)
	listed := 0
	for _, home := range j.regions {
		for _, region := range j.regions {
			last, other := f.final(home, region)
			if last != nil && other != nil && !f.repeats(home, other, last) {
				return refute(h, []int{other.op, last.op},
					"for keyspace %s returned a report that differs from the one that region %s gave just before",
					home, region).As(anomaly.WrongReply)
			}
			if last == nil && f.vain(home, region) {
				return f.unanswered(home, region)
			}
			if other == nil {
				return history.Doubted("at the end of the run, region %s answered fewer than two requests to list the "+
					"records of keyspace %s that a failover left out", region, home)
			}
		}
		tail, _ := j.reported(f, home)
		listed += len(tail)
		names := make([]id, 0, len(tail))
		for name := range tail {
			names = append(names, name)
		}
		slices.SortFunc(names, func(a, b id) int { return cmp.Or(cmp.Compare(a.producer, b.producer), cmp.Compare(a.number, b.number)) })
		for _, at := range names {
			n := f.names[at]
			switch {
			case n == nil:
				return citing(history.Refuted(nil, "the final report on keyspace %s lists record %s, which no client sent", home, at),
					f.lastListing(home, at)).As(anomaly.WrongReply)
			case n.placed && !tail[at] && !n.expired: // the tail may hold a second copy of an expired send
				return citing(refute(h, []int{n.op}, "put record %s at %s, but the final report lists it as missing from the log",
					name(at.producer, at.number), n.at), f.firstShowing(at), f.lastListing(home, at)).
					As(anomaly.WrongReply)
			case !n.placed && tail[at]:
				return citing(refute(h, []int{n.op},
					"contains record %s, which the final report on keyspace %s lists as resent, but no client found that record in the log",
					name(at.producer, at.number), home), f.lastListing(home, at)).As(anomaly.WrongReply)
			}
		}
		for i := range h.Ops {
			out, ok := h.Ops[i].Out.(q.SendOK)
			in, _ := h.Ops[i].In.(q.Send)
			if !ok || in.Home != home {
				continue
			}
			for k := range in.Values {
				if f.of(f.values[i][k]).placed {
					continue
				}
				if _, listed := tail[id{in.Producer, in.Number + uint64(k)}]; !listed {
					r := citing(refute(h, []int{i},
						"for key %s was acknowledged at offset %d of shard %s, but after recovery that record is neither in the log nor in a final report",
						in.Key, out.Seq+uint64(k), out.Shard), f.finalReport(out.Shard))
					r = f.withLastListing(r, home, id{in.Producer, in.Number + uint64(k)})
					return f.afterFailover(r, out.Shard).As(anomaly.UnreportedLoss)
				}
			}
		}
	}
	r := history.Passed("every acknowledged record is in the log, or among %s reported as left out by a failover",
		plural.Count(listed, "record")).
		Summarized("%s left out, all reported", plural.Count(listed, "record"))
	r.Evidence = map[string]any{"reported": listed}
	return r
}

// repeats reports whether a report equals an earlier one. After a promotion in between, it must only keep the earlier tails.
func (f *facts) repeats(home string, earlier, later *report) bool {
	promoted := earlier.out.Generation < later.out.Generation && later.out.Generation <= f.generation(home, f.h.End)
	if !promoted {
		return reflect.DeepEqual(earlier.out, later.out)
	}
	return !slices.ContainsFunc(earlier.out.Tail, func(was q.Tail) bool {
		return !slices.ContainsFunc(later.out.Tail, func(t q.Tail) bool { return slices.Equal(t.Records, was.Records) })
	})
}

// alike judges that all regions describe each shard identically in the final phase.
func (j *judge) alike(h *history.History) history.Result {
	f := j.facts(h)
	return checker.Convergence{AtLeast: 2 * q.GroupsPerRegion, View: func(op *history.Op) []checker.Copy {
		return lastly(op, func(s q.Shard) bool { return f.corrupted(op, s) })
	}}.Check(h)
}

// lastly returns the state of each shard in a region's final description, omitting those for which but returns true. An open
// shard may have grown through a late send since another region was asked, so its copies are compared only at equal length.
func lastly(op *history.Op, but func(q.Shard) bool) (copies []checker.Copy) {
	d, ok := op.Out.(q.Described)
	if !ok || op.Phase != history.Final {
		return nil
	}
	copies, who := make([]checker.Copy, 0, len(d.Shards)), "region "+op.Region
	for _, s := range d.Shards {
		if but(s.Shard) {
			continue
		}
		of := s.Shard.String()
		if !s.Sealed {
			of = of + " up to offset " + strconv.FormatUint(s.End, 10)
		}
		copies = append(copies, checker.Copy{
			Of: of, Who: who, State: plural.Count(s.End, "record") + " with checksum " + strconv.FormatUint(s.Sum, 16),
		})
	}
	return copies
}

// everywhere judges that no region lacks a shard in the final phase, when no fault is active. Every shard that the serving
// region describes must be in the other regions' descriptions, with at least as many records, once the lag bound has passed.
func (j *judge) everywhere(h *history.History) history.Result {
	type said struct {
		op int
		q.Described
	}
	told := map[string][]said{} // by keyspace: the serving region's descriptions, in time order
	var others []said
	for i := range h.Ops {
		op := &h.Ops[i]
		out, ok := op.Out.(q.Described)
		switch {
		case !ok || op.Phase != history.Final:
		case out.Region == out.Served:
			home := op.In.(q.Describe).Home
			told[home] = append(told[home], said{i, out})
		case op.Call >= h.Healed+j.failover+j.lagBound || len(h.Windows) == 0:
			others = append(others, said{i, out})
		}
	}
	var late history.Result
	for _, o := range others {
		op := &h.Ops[o.op]
		var all *said // the serving region's last description that is old enough
		for i := range told[op.In.(q.Describe).Home] {
			if s := &told[op.In.(q.Describe).Home][i]; h.Ops[s.op].Return+j.lagBound <= op.Call && s.Generation == o.Generation {
				all = s
			}
		}
		if all == nil {
			continue
		}
		listed := h.Ops[all.op].Return
		for _, s := range all.Shards {
			i := slices.IndexFunc(o.Shards, func(c q.State) bool { return c.Shard == s.Shard })
			switch {
			case i < 0:
				late = late.Or(refute(h, []int{all.op, o.op},
					"shows no mirror of shard %s in region %s, %s after the serving region listed that shard",
					s.Shard, o.Region, op.Call-listed).Late(listed, op.Return, op.Call-listed-j.lagBound))
			case o.Shards[i].End < s.End:
				late = late.Or(refute(h, []int{all.op, o.op},
					"shows that region %s's mirror of shard %s ends at offset %d, %s after the shard had reached offset %d",
					o.Region, s.Shard, o.Shards[i].End, op.Call-listed, s.End).Late(listed, op.Return, op.Call-listed-j.lagBound))
			}
		}
	}
	return late.Or(history.Passed("no mirror was missing or incomplete"))
}
