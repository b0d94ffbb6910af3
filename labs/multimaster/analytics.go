package multimaster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/checker/txn"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	mm "faultlab/nodes/multimaster"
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
		s := mm.Scan{Limit: pageSize, After: d.seen}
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
	regions := w.topology.Regions()
	first := slices.Index(regions, c.Region)
	if d.queried || c.Rand.IntN(8) == 0 {
		first += 1 + c.Rand.IntN(len(regions)-1)
	}
	d.queried = false
	var to []nodes.ID
	for i := range regions {
		members := w.topology.In(regions[(first+i)%len(regions)])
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
		if len(rows) >= s.Limit {
			to = rows[len(rows)-1].Key + "\x00"
		}
		f(s.Spans[i].From, to, rows)
	}
}

// analytics judges O11.
func (j *judge) analytics(h *history.History) history.Result {
	looks := glimpses(h)
	lists := &checker.Transactions{View: func(op *history.Op) ([]txn.Op, bool) {
		if !isQuery(op) {
			ops, ok := listView(op)
			return ops, ok && slices.ContainsFunc(ops, func(o txn.Op) bool { return o.Kind == txn.Append })
		}
		if len(looks[op.Index]) == 0 {
			return nil, false
		}
		ops := make([]txn.Op, len(looks[op.Index]))
		for i, l := range looks[op.Index] {
			ops[i] = txn.Op{Kind: txn.Read, Key: l.key, List: l.list}
		}
		return ops, true
	}}
	r := checker.All{
		checker.Isolation{Of: lists, Options: txn.Options{Models: []string{"serializable"}}},
		checker.Monotonic{AtLeast: 20, View: func(op *history.Op) (checker.Reading, bool) {
			client, _, _ := strings.Cut(op.Client, ".")
			return checker.Reading{Of: "the watermark seen by " + client, Number: int64(watermark(op.Out))}, isQuery(op)
		}},
		checker.Func(bankTotals),
		checker.Func(func(h *history.History) history.Result { return sameAtWatermark(h, looks) }),
		checker.Func(func(h *history.History) history.Result { return j.fresh(h, looks) }),
		checker.Func(framed),
	}.Check(h)
	if r.Verdict == history.Pass {
		r.Reason = fmt.Sprintf("%s read consistent snapshots from the analytics replicas",
			judging.Count(answeredQueries(h), "query"))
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
			return history.Refuted([]int{i}, "node %s answered %s with a total of %d in %s, but the bank with account %s should hold %d in %s",
				op.Node, describe(op), a.Sum, judging.Count(a.Count, "account"), q.Spans[0].From, want, judging.Count(len(q.Spans), "account"))
		}
	}
	r := history.Passed("analytics queries returned %s, all correct", judging.Count(totals, "bank total"))
	return judging.Enough(r, totals, 10, "queries returned the total of a bank")
}

// listKeys returns the sorted keys of all lists that a client appended to.
func listKeys(h *history.History) []string {
	var keys []string
	for i := range h.Ops {
		for _, step := range steps(&h.Ops[i]) {
			if step.F == mm.Append {
				keys = append(keys, step.Key)
			}
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// A glimpse is the content of a list as a scan saw it. The list may be empty.
type glimpse struct {
	key  string
	list []int64
}

// glimpses returns, by operation index, the content that each scan saw of the lists in listKeys.
func glimpses(h *history.History) [][]glimpse {
	keys, looks := listKeys(h), make([][]glimpse, len(h.Ops))
	for i := range h.Ops {
		pages(&h.Ops[i], func(from, to string, rows []mm.Row) {
			at, _ := slices.BinarySearch(keys, from)
			end, _ := slices.BinarySearch(keys, to)
			looks[i] = slices.Grow(looks[i], max(0, end-at))
			for ; at < end; at++ {
				var list []int64
				if i, found := slices.BinarySearchFunc(rows, keys[at], func(r mm.Row, k string) int { return strings.Compare(r.Key, k) }); found {
					list = rows[i].List
				}
				looks[i] = append(looks[i], glimpse{keys[at], list})
			}
		})
	}
	return looks
}

// sameAtWatermark checks that all queries at one watermark saw the same content of a list.
func sameAtWatermark(h *history.History, looks [][]glimpse) history.Result {
	type place struct {
		key  string
		mark uint64
	}
	type sight struct {
		list []int64
		op   int
	}
	seen := map[place]sight{}
	twice := 0
	for i := range h.Ops {
		op := &h.Ops[i]
		for _, l := range looks[i] {
			p := place{l.key, watermark(op.Out)}
			before, known := seen[p]
			switch {
			case !known:
				seen[p] = sight{l.list, i}
			case !slices.Equal(before.list, l.list):
				return history.Refuted([]int{before.op, op.Index}, "%s read key %s as %v, but %s read it as %v at the same watermark, %d",
					describe(&h.Ops[before.op]), l.key, before.list, describe(op), l.list, p.mark)
			default:
				twice++
			}
		}
	}
	return history.Passed("%s of a list at the same snapshot returned the same values",
		judging.Count(twice, "repeated read"))
}

// fresh checks that a query in fault-free time shows every write that was acknowledged long enough before it.
func (j *judge) fresh(h *history.History, looks [][]glimpse) history.Result {
	type write struct {
		op    *history.Op
		value int64
	}
	acks := map[string][]write{} // appends to lists, and deposits
	for i := range h.Ops {
		op := &h.Ops[i]
		for _, step := range steps(op) {
			if op.Outcome == history.OK && (step.F == mm.Append || step.F == mm.Write && kindOf(step.Key) == accountKind) {
				acks[step.Key] = append(acks[step.Key], write{op, step.Value})
			}
		}
	}
	judged := 0
	for i := range h.Ops {
		op := &h.Ops[i]
		if watermark(op.Out) == 0 || !faultFree.During(h, op) {
			continue
		}
		seen := looks[i]
		q, is := op.In.(mm.Aggregate)
		if a, _ := op.Out.(mm.Aggregated); is && a.Count == 0 {
			seen = []glimpse{{key: q.Spans[0].From}}
		}
		for _, l := range seen {
			for _, w := range acks[l.key] {
				if w.op.Return+j.stale < op.Call && !slices.Contains(l.list, w.value) {
					return history.Refuted([]int{w.op.Index, op.Index},
						"node %s answered %s without the value %d of key %s, which was acknowledged at %s. "+
							"No fault was active, so the replica may lag by at most %s",
						op.Node, describe(op), w.value, l.key, judging.Seconds(w.op.Return), judging.Seconds(j.stale))
				}
			}
			judged++
		}
	}
	return history.Passed("%s in analytics replies lagged by at most %s",
		judging.Count(judged, "list"), judging.Limit(j.stale))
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
			return history.Refuted([]int{i}, "node %s answered %s with %s", op.Node, describe(op), fmt.Sprintf(format, args...))
		}
		if len(out.Pages) != len(scan.Spans) {
			return wrong("%s for %s", judging.Count(len(out.Pages), "page"), judging.Count(len(scan.Spans), "span"))
		}
		for k, s := range scan.Spans {
			last := ""
			for n, row := range out.Pages[k] {
				switch {
				case row.Key < s.From || s.To != "" && row.Key >= s.To:
					return wrong("the key %s, which is outside the span from %s to %s", row.Key, s.From, s.To)
				case row.Key <= last:
					return wrong("the key %s after %s, which is out of order", row.Key, last)
				case n >= scan.Limit:
					return wrong("%s, but the limit was %d", judging.Count(len(out.Pages[k]), "row"), scan.Limit)
				case row.Int != 0: // scans cover only lists
					return wrong("the integer %d at key %s, which no client wrote", row.Int, row.Key)
				}
				last = row.Key
				seen++
			}
		}
	}
	return history.Passed("analytics queries returned %s, all within the requested key spans", judging.Count(seen, "row"))
}
