package multimaster

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/anomaly"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	mm "faultlab/nodes/designs/multimaster"
)

const pageSize = 16

// analyse generates a query for an analytics replica: a scan of the lists of two ranges, or the total of a bank. A query that
// directly follows another goes to another region's replica, as do some others. Each query carries the session's watermark.
func (w *workload) analyse(c *labs.Client) labs.Request {
	d := w.debt(c.ID)
	var body any
	if c.Rand.IntN(3) == 0 {
		body = mm.Aggregate{Spans: spansOf(w.banks[c.Rand.IntN(len(w.banks))]), After: d.seen}
	} else {
		s := mm.Scan{Spans: make([]mm.Span, 0, 2), Limit: pageSize, After: d.seen}
		for range 2 {
			name := w.layout.Ranges[c.Rand.IntN(len(w.layout.Ranges))].Name
			p := w.lists[name]
			// Half of the scans start at a list in use, because lists that change reveal the most.
			from := key(name, listKind, 0)
			if c.Rand.IntN(2) == 0 {
				from = p.keys[c.Rand.IntN(len(p.keys))][0]
			}
			to := name + "/" + listKind + "z"
			if c.Rand.IntN(3) == 0 { // end at an existing list, which the span excludes
				to = max(from, p.keys[c.Rand.IntN(len(p.keys))][0])
			}
			s.Spans = append(s.Spans, mm.Span{From: from, To: to})
		}
		body = s
	}
	regions := w.regions
	first := slices.Index(regions, c.Region)
	if d.queried || c.Rand.IntN(8) == 0 {
		first += 1 + c.Rand.IntN(len(regions)-1)
	}
	d.queried = false
	to := make([]nodes.ID, 0, len(regions))
	for i := range regions {
		members := w.members[regions[(first+i)%len(regions)]]
		to = append(to, members[len(members)-1])
	}
	return labs.Request{Body: body, To: to, Wait: 330 * time.Millisecond, Deadline: time.Second}
}

// spansOf returns a single-key span for each key.
func spansOf(keys []string) (list []mm.Span) {
	for _, k := range keys {
		list = append(list, mm.Span{From: k, To: k + "\x00"})
	}
	return list
}

func isQuery(op *history.Op) bool {
	switch op.In.(type) {
	case mm.Scan, mm.Aggregate:
		return true
	}
	return false
}

// watermark returns the watermark in the reply to a query, or 0 if out is not such a reply.
func watermark(out any) uint64 {
	switch b := out.(type) {
	case mm.Scanned:
		return b.Watermark
	case mm.Aggregated:
		return b.Watermark
	}
	return 0
}

// pages calls f for each page of a successful scan. The page claims that rows holds all non-empty keys in [from, to).
func pages(op *history.Op, f func(from, to string, rows []mm.Row)) {
	s, is := op.In.(mm.Scan)
	a, ok := op.Out.(mm.Scanned)
	if !is || !ok || op.Outcome != history.OK || len(a.Pages) != len(s.Spans) {
		return
	}
	for i, rows := range a.Pages {
		to := s.Spans[i].To
		if s.Limit > 0 && len(rows) >= s.Limit {
			to = rows[len(rows)-1].Key + "\x00"
		}
		f(s.Spans[i].From, to, rows)
	}
}

// analytics judges O11.
func (j *judge) analytics(h *history.History) history.Result {
	scans := newScans(h)
	serial, looks := scans.serializable(margins{past: 10 * time.Second}) // longer than a usual partition, so one attempt suffices
	sessions := checker.Monotonic{AtLeast: 20, View: func(op *history.Op) (checker.Reading, bool) {
		if !isQuery(op) || judging.Unreceived(op) {
			return checker.Reading{}, false
		}
		client, _, _ := strings.Cut(op.Client, ".")
		return checker.Reading{Of: "the watermark seen by client " + client, Number: int64(watermark(op.Out))}, true
	}}
	r := judging.First{
		checker.Func(func(*history.History) history.Result { return scans.sameAtWatermark() }),
		checker.Func(func(*history.History) history.Result { return serial }),
		judging.Naming(anomaly.NonmonotonicRead, sessions.Check),
		checker.Func(bankTotals),
		checker.Func(func(h *history.History) history.Result { return j.fresh(h, looks) }),
		checker.Func(framed),
	}.Check(h)
	if r.Verdict == history.Pass {
		r = r.Summarized("%s read consistent snapshots", plural.Count(answeredQueries(h), "query"))
		r.Reason = r.Summary + " from the analytics replicas"
	}
	return r
}

func answeredQueries(h *history.History) (n int) {
	for i := range h.Ops {
		if isQuery(&h.Ops[i]) && h.Ops[i].Outcome == history.OK {
			n++
		}
	}
	return n
}

// bankTotals checks the aggregates over the accounts of a bank. Until the deposits are visible, a bank is empty.
func bankTotals(h *history.History) history.Result {
	totals := 0
	for i := range h.Ops {
		op := &h.Ops[i]
		q, is := op.In.(mm.Aggregate)
		a, answered := op.Out.(mm.Aggregated)
		if !is || !answered || a.Count == 0 && a.Sum == 0 {
			continue
		}
		totals++
		if want := deposit * int64(len(q.Spans)); a.Sum != want || a.Count < 1 || a.Count > len(q.Spans) {
			r := history.Refuted([]int{i},
				"node %s answered %s with a total of %d in %s, but the bank with account %s should hold %d in %s",
				op.Node, describe(op), a.Sum, plural.Count(a.Count, "account"), q.Spans[0].From, want, plural.Count(len(q.Spans), "account"))
			return judging.Against(h, r, transferOf(h, op, a.Sum-want, q.Spans)).As(anomaly.WrongTotal)
		}
	}
	r := history.Passed("analytics queries returned %s, all correct", plural.Count(totals, "bank total"))
	return judging.Enough(r, totals, 10, "queries returned the total of a bank")
}

// fresh checks that a query in fault-free time shows every write that was acknowledged long enough before it.
func (j *judge) fresh(h *history.History, looks [][]glimpse) (result history.Result) {
	var tally exempt.Tally
	defer tally.AddTo(&result)
	type write struct {
		op    *history.Op
		value int64
	}
	acks := map[string][]write{} // appends to lists, and deposits
	for i := range h.Ops {
		op := &h.Ops[i]
		for _, step := range steps(op) {
			if op.Outcome == history.OK && fills(step) {
				acks[step.Key] = append(acks[step.Key], write{op, step.Value})
			}
		}
	}
	judged, queries := 0, 0
	var late history.Result
	for i, op := range undisturbed(h) {
		if !isQuery(op) || op.Outcome != history.OK {
			continue
		}
		queries++
		seen := looks[i]
		q, is := op.In.(mm.Aggregate)
		if a, _ := op.Out.(mm.Aggregated); is && a.Count == 0 && len(q.Spans) > 0 {
			seen = []glimpse{{Key: q.Spans[0].From}}
		}
		for _, l := range seen {
			for n, w := range acks[l.Key] {
				near := l.List[min(max(n-2, 0), len(l.List)):] // appends take effect almost in call order
				if w.op.Return+j.stale < op.Call && !slices.Contains(near, w.value) && !slices.Contains(l.List, w.value) {
					late = late.Or(history.Refuted([]int{w.op.Index, op.Index},
						"node %s answered %s without the value %d of key %s, which was acknowledged at %s. "+
							"No fault was active, so the replica may lag by at most %s",
						op.Node, describe(op), w.value, l.Key, judging.Seconds(w.op.Return), judging.Seconds(j.stale)).
						As(anomaly.StaleRead).
						Late(w.op.Return, op.Call, op.Call-w.op.Return-j.stale))
					break
				}
			}
			judged++
		}
	}
	tally.Cases(recoveredReplica, answeredQueries(h)-queries)
	return late.Or(history.Passed("%s in analytics replies lagged by at most %s",
		plural.Count(judged, "list"), judging.Limit(j.stale)))
}

// undisturbed yields the operations that ran in fault-free time, with their positions.
func undisturbed(h *history.History) iter.Seq2[int, *history.Op] {
	const stretch = 1024 // operations that are compared with the same few windows
	return func(yield func(int, *history.Op) bool) {
		for first := 0; first < len(h.Ops); first += stretch {
			ops := h.Ops[first:min(first+stretch, len(h.Ops))]
			from, to := history.Endless, time.Duration(0)
			for i := range ops {
				from, to = min(from, ops[i].Call), max(to, ops[i].Return)
			}
			near := &history.History{}
			for i := range h.Windows {
				if !faultFree.Between(&history.History{Windows: h.Windows[i : i+1]}, from, to) {
					near.Windows = append(near.Windows, h.Windows[i])
				}
			}
			for i := range ops {
				if faultFree.During(near, &ops[i]) && !yield(first+i, &ops[i]) {
					return
				}
			}
		}
	}
}

// emptied reports whether an analytics replica may lack a copy of some range during a cut. A replica keeps nothing on disk,
// so after a restart it needs the staleness bound to catch up. Time in which links are cut or slow does not count.
func (j *judge) emptied(h *history.History, cut history.Window) bool {
	var whole time.Duration // when all replicas have caught up
	byStart := func(a, b history.Window) int { return cmp.Compare(a.Start, b.Start) }
	for _, w := range slices.SortedStableFunc(slices.Values(h.Windows), byStart) {
		hinders := w.Start < whole && w.Took && (judging.Cuts | judging.Delays).Has(w.Kind)
		if w.Start < cut.End && (len(w.Down) > 0 || hinders) {
			whole = max(whole, w.End+j.stale)
		}
	}
	return cut.Start < whole
}

// framed checks that each page of a scan holds only keys of its span, in order, and no more than the limit.
func framed(h *history.History) history.Result {
	seen := 0
	for i := range h.Ops {
		op := &h.Ops[i]
		scan, is := op.In.(mm.Scan)
		out, answered := op.Out.(mm.Scanned)
		if !is || !answered {
			continue
		}
		wrong := func(format string, args ...any) history.Result {
			return history.Refuted([]int{i}, "node %s answered %s with %s",
				op.Node, describe(op), fmt.Sprintf(format, args...)).
				As(anomaly.WrongReply)
		}
		if len(out.Pages) != len(scan.Spans) {
			return wrong("%s for %s", plural.Count(len(out.Pages), "page"), plural.Count(len(scan.Spans), "span"))
		}
		for k, s := range scan.Spans {
			last := ""
			for n, row := range out.Pages[k] {
				switch {
				case row.Key < s.From || s.To != "" && row.Key >= s.To:
					return wrong("the key %s, which is outside the span from %s to %s", row.Key, s.From, s.To)
				case row.Key <= last:
					return wrong("the key %s after %s, which is out of order", row.Key, last)
				case scan.Limit > 0 && n >= scan.Limit:
					return wrong("%s, but the limit was %d", plural.Count(len(out.Pages[k]), "row"), scan.Limit)
				case row.Int != 0: // scans cover only lists
					return wrong("the integer %d at key %s, which no client wrote", row.Int, row.Key)
				}
				last = row.Key
				seen++
			}
		}
	}
	return history.Passed("analytics queries returned %s, all within the requested key spans", plural.Count(seen, "row"))
}
