package multimaster

import (
	"iter"
	"maps"
	"math"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/txn"
	"faultlab/internal/anomaly"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	mm "faultlab/nodes/designs/multimaster"
)

// This file checks that scans read consistent snapshots.
//
// A scan reads every list in its spans: it sees that the lists of the whole future are empty, and that many old lists are
// complete. Such reads only add dependencies that lead far forward in time. They are omitted, which keeps the work linear and
// the graph small, and [txn.Report.Latest] then proves that no cycle runs through them. If that proof fails, the check is
// repeated with wider margins.

// scans holds the facts about a history's lists that the checks of its scans need.
type scans struct {
	h         *history.History
	writers   []txn.Txn // the transactions that append
	keys      []string  // all lists that a client appended to, sorted
	lists     []scanned // by position in keys
	snapshots map[uint64]*snapshot
}

// A scanned describes one list.
type scanned struct {
	first   time.Duration // the call of its first append
	older   int           // the next list whose first append is earlier, or the number of lists
	longest []int64       // the longest content that a scan saw
	order   txn.Order     // Writers are positions in scans.writers
}

// A snapshot describes the scans at one watermark.
type snapshot struct {
	horizon time.Duration // they had returned by then, and they saw no list whose first append is later
	last    int           // the position of the last scan
}

// margins say which reads of scans are omitted.
type margins struct {
	future time.Duration // of empty lists whose first append is more than this after the snapshot's horizon
	past   time.Duration // of complete lists whose last append is more than this before another one that the scan saw
}

// A glimpse is a scan's read of one list, which may be empty.
type glimpse = txn.Op

func newScans(h *history.History) *scans {
	s := &scans{h: h, snapshots: map[uint64]*snapshot{}}
	lists := map[string]*scanned{}
	for i := range h.Ops {
		op := &h.Ops[i]
		if !slices.ContainsFunc(steps(op), func(step mm.Op) bool { return step.F == mm.Append }) {
			continue
		}
		ops, _ := listView(op)
		s.writers = append(s.writers, asTxn(op, ops))
		for _, o := range ops {
			if l := lists[o.Key]; o.Kind == txn.Append && (l == nil || op.Call < l.first) {
				lists[o.Key] = &scanned{first: op.Call}
			}
		}
	}
	for i := range h.Ops {
		op := &h.Ops[i]
		pages(op, func(_, _ string, rows []mm.Row) {
			at := s.snapshots[watermark(op.Out)]
			if at == nil {
				at = &snapshot{}
				s.snapshots[watermark(op.Out)] = at
			}
			at.horizon, at.last = max(at.horizon, op.Return), i
			for _, row := range rows {
				if l := lists[row.Key]; l != nil {
					at.horizon = max(at.horizon, l.first)
					if len(row.List) > len(l.longest) {
						l.longest = row.List
					}
				}
			}
		})
	}
	s.keys, s.lists = slices.Sorted(maps.Keys(lists)), make([]scanned, len(lists))
	all := txn.Txn{Outcome: history.OK} // it stands for all scans when the orders are inferred
	for i, key := range slices.Backward(s.keys) {
		l := lists[key]
		for l.older = i + 1; l.older < len(lists) && s.lists[l.older].first >= l.first; {
			l.older = s.lists[l.older].older
		}
		s.lists[i] = *l
		all.Ops = append(all.Ops, glimpse{Kind: txn.Read, Key: key, List: l.longest})
	}
	for _, order := range txn.Orders(append(s.writers, all)) {
		if i, found := slices.BinarySearch(s.keys, order.Key); found {
			s.lists[i].order = order
		}
	}
	return s
}

func asTxn(op *history.Op, ops []txn.Op) txn.Txn {
	return txn.Txn{Index: op.Index, Client: op.Client, Ops: ops, Call: op.Call, Return: op.Return, Outcome: op.Outcome}
}

// seen yields the position and the content of each list that a scan read, except for lists that start more than future after
// the snapshot's horizon. It relies on the order of rows, which [framed] checks.
func (s *scans) seen(op *history.Op, future time.Duration) iter.Seq2[int, []int64] {
	return func(yield func(int, []int64) bool) {
		more := true
		pages(op, func(from, to string, rows []mm.Row) {
			horizon := s.snapshots[watermark(op.Out)].horizon + future
			at, _ := slices.BinarySearch(s.keys, from)
			end, _ := slices.BinarySearch(s.keys, to)
			for more && at < end {
				if s.lists[at].first > horizon {
					at = s.lists[at].older
					continue
				}
				for len(rows) > 0 && rows[0].Key < s.keys[at] {
					rows = rows[1:]
				}
				var list []int64
				if len(rows) > 0 && rows[0].Key == s.keys[at] {
					list, rows = rows[0].List, rows[1:]
				}
				more = yield(at, list)
				at++
			}
		})
	}
}

// written returns the call of the append that gave a list the length n, or math.MinInt64 if there is no such append.
func (s *scans) written(list, n int) time.Duration {
	if writers := s.lists[list].order.Writers; 0 < n && n <= len(writers) && writers[n-1] >= 0 {
		return s.writers[writers[n-1]].Call
	}
	return math.MinInt64
}

// glimpses returns, by position in the history, the reads of each scan that the margins keep. The first read of a complete
// list is always kept, because it may be the only evidence of the list's order.
func (s *scans) glimpses(m margins) [][]glimpse {
	looks := make([][]glimpse, len(s.h.Ops))
	shown := make([]bool, len(s.lists))
	type sight struct {
		at   int
		list []int64
	}
	var sights []sight
	var kept []glimpse
	for i := range s.h.Ops {
		sights, kept = sights[:0], kept[:0]
		newest := time.Duration(math.MinInt64)
		for at, list := range s.seen(&s.h.Ops[i], m.future) {
			sights = append(sights, sight{at, list})
			newest = max(newest, s.written(at, len(list)))
		}
		for _, x := range sights {
			order := &s.lists[x.at].order
			complete := len(x.list) > 0 && len(order.Unread) == 0 && slices.Equal(x.list, order.Values)
			if !complete || !shown[x.at] || s.written(x.at, len(x.list))+m.past >= newest {
				kept = append(kept, glimpse{Kind: txn.Read, Key: s.keys[x.at], List: x.list})
			}
			shown[x.at] = shown[x.at] || complete
		}
		looks[i] = append(looks[i], kept...)
	}
	return looks
}

// txns returns the writers and the scans in the order of the history.
func (s *scans) txns(looks [][]glimpse) []txn.Txn {
	n := len(s.writers)
	for i := range looks {
		n += min(1, len(looks[i]))
	}
	txns, writers := make([]txn.Txn, 0, n), s.writers
	for i := range s.h.Ops {
		if op := &s.h.Ops[i]; len(looks[i]) > 0 {
			txns = append(txns, asTxn(op, looks[i]))
		} else if len(writers) > 0 && writers[0].Index == op.Index {
			txns, writers = append(txns, writers[0]), writers[1:]
		}
	}
	return txns
}

// serializable checks that the scans and the writers have a serial order, starting with the margins m. It also returns the
// glimpses that it used. It does not classify the anomalies that serializability allows, such as every run's stale reads.
func (s *scans) serializable(m margins) (history.Result, [][]glimpse) {
	looks := s.glimpses(m)
	txns := s.txns(looks)
	report := txn.Check(txns, txn.Options{Models: []string{"serializable"}, Brief: true})
	var needed margins
	for i, latest := range report.Latest {
		if t := &txns[i]; len(looks[t.Index]) > 0 {
			needed.future = max(needed.future, max(latest, t.Return)-t.Return)
		} else {
			needed.past = max(needed.past, max(latest, t.Call)-t.Call)
		}
	}
	if needed.future > m.future || needed.past > m.past {
		return s.serializable(margins{max(m.future, 2*needed.future), max(m.past, 2*needed.past)})
	}
	committed := 0
	for i := range txns {
		if txns[i].Outcome == history.OK {
			committed++
		}
	}
	r := report.Result()
	r.Evidence = map[string]any{"committed": committed}
	switch {
	case r.Verdict == history.Fail:
		r.Picture = report.Picture
		r.Evidence["anomalies"], r.Evidence["holds"], r.Evidence["broken"] = report.Counts, report.Holds, report.Broken
	case committed < 50:
		r = judging.Enough(r, committed, 50, "transactions committed")
	}
	return r, looks
}

// sameAtWatermark checks that all scans at one watermark saw the same content of a list. The lists beyond the horizon were
// empty for all of them.
func (s *scans) sameAtWatermark() history.Result {
	type sight struct {
		list []int64
		op   int
	}
	open := map[uint64]map[int]sight{} // by watermark and list, until the last scan at the watermark
	var spare map[int]sight
	twice := 0
	for i := range s.h.Ops {
		op := &s.h.Ops[i]
		mark := watermark(op.Out)
		if s.snapshots[mark] == nil {
			continue
		}
		sights := open[mark]
		if sights == nil {
			sights, spare = spare, nil
			if sights == nil {
				sights = make(map[int]sight, 8*pageSize)
			}
			open[mark] = sights
		}
		for at, list := range s.seen(op, 0) {
			switch before, known := sights[at]; {
			case !known:
				sights[at] = sight{list, i}
			case !slices.Equal(before.list, list):
				r := history.Refuted([]int{before.op, op.Index},
					"%s and %s read key %s at the same watermark, %d, but differ: %s",
					describe(&s.h.Ops[before.op]), describe(op), s.keys[at], mark, judging.Difference(before.list, list))
				return judging.Against(s.h, r, s.unsharedAppend(s.keys[at], before.list, list)).As(anomaly.InconsistentSnapshot)
			default:
				twice++
			}
		}
		if i >= s.snapshots[mark].last {
			delete(open, mark)
			clear(sights)
			spare = sights
		}
	}
	return history.Passed("%s of a list at the same snapshot returned the same values",
		plural.Count(twice, "repeated read"))
}

// unsharedAppend returns the first transaction that appended a value to a key which only one of two reads has, or nil.
func (s *scans) unsharedAppend(key string, first, second []int64) *history.Op {
	unshared := func(o txn.Op) bool {
		return o.Kind == txn.Append && o.Key == key && slices.Contains(first, o.Value) != slices.Contains(second, o.Value)
	}
	for _, t := range s.writers {
		if slices.ContainsFunc(t.Ops, unshared) {
			return &s.h.Ops[t.Index]
		}
	}
	return nil
}
