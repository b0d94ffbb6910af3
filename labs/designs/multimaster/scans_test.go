package multimaster

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/txn"
	"faultlab/internal/anomaly"
	mm "faultlab/nodes/designs/multimaster"
)

// appendTo returns an acknowledged append to a list of the range A1.
func appendTo(at time.Duration, list int, value int64) history.Op {
	return did(at, 1, program("c1", 1, mm.Op{F: mm.Append, Key: key("A1", listKind, list), Value: value}), seen(mm.Result{}))
}

// scanOf returns a scan of the range A1 that saw these appends.
func scanOf(at time.Duration, mark uint64, appends ...history.Op) history.Op {
	lists := map[string][]int64{}
	for _, op := range appends {
		step := steps(&op)[0]
		lists[step.Key] = append(lists[step.Key], step.Value)
	}
	var page []mm.Row
	for _, k := range slices.Sorted(maps.Keys(lists)) {
		page = append(page, mm.Row{Key: k, List: lists[k]})
	}
	scan := mm.Scan{Spans: []mm.Span{{From: "A1/l0", To: "A1/lz"}}, Limit: 1000}
	return did(at, 1, scan, mm.Scanned{Watermark: mark, Pages: [][]mm.Row{page}})
}

func scansOf(ops ...history.Op) *scans {
	for i := range ops {
		ops[i].Index = i
	}
	return newScans(&history.History{Ops: ops})
}

func TestLongForkAcrossTheWholeRunIsFound(t *testing.T) {
	early, late := appendTo(0, 1, 1), appendTo(time.Hour, 2, 2)
	s := scansOf(early, scanOf(second, 1, early), late, scanOf(time.Hour+second, 2, late))
	if r, _ := s.serializable(margins{}); r.Verdict != history.Fail || len(r.Ops) != 4 {
		t.Errorf("%v, operations %v: %s", r.Verdict, r.Ops, r.Reason)
	}
}

func TestDifferingSnapshotsCiteTheAppendThatOneLacks(t *testing.T) {
	a, b := appendTo(0, 1, 7), appendTo(second, 1, 9)
	r := scansOf(a, b, scanOf(2*second, 1, a, b), scanOf(3*second, 1, a)).sameAtWatermark()
	if r.Anomaly != anomaly.InconsistentSnapshot || !slices.Equal(r.Ops, []int{1, 2, 3}) {
		t.Errorf("%q, operations %v: %s", r.Anomaly, r.Ops, r.Reason)
	}
}

func TestGlimpsesOfAScanDoNotGrowWithTheRun(t *testing.T) {
	var ops []history.Op
	for n := range 500 {
		ops = append(ops, appendTo(time.Duration(n)*second, n+1, 1))
	}
	s := scansOf(slices.Insert(ops, 250, scanOf(249*second+9, 1, ops[:250]...), scanOf(249*second+19, 1, ops[:250]...))...)
	if r, looks := s.serializable(margins{}); r.Verdict != history.Pass || len(looks[251]) != 1 {
		t.Errorf("%v (%s); the second scan has %d glimpses", r.Verdict, r.Reason, len(looks[251]))
	}
}

// randomScans returns appends and scans. Most scans see a prefix of the appends, and some miss or foresee one append.
func randomScans(r *rand.Rand) []history.Op {
	var appends, ops []history.Op
	names := r.Perm(12)
	for i := range 2 + r.IntN(10) {
		op := appendTo(time.Duration(2*i)*second, names[i-r.IntN(2)*r.IntN(i+1)], int64(i+1))
		if r.IntN(8) == 0 {
			op.Outcome, op.Out = history.Unknown, nil
		}
		appends = append(appends, op)
	}
	for i, op := range appends {
		ops = append(ops, op)
		for range r.IntN(3) {
			mark := i + 1 - r.IntN(2)*r.IntN(i+2)
			saw := slices.Clone(appends[:mark])
			switch n := r.IntN(len(appends)); {
			case r.IntN(5) > 0:
			case n < mark:
				saw = slices.Delete(saw, n, n+1)
			default:
				saw = append(saw, appends[n])
			}
			scan := scanOf(time.Duration(2*i+1)*second, uint64(1+mark), saw...)
			if r.IntN(2) == 0 { // it reads only some lists
				span, page := &scan.In.(mm.Scan).Spans[0], &scan.Out.(mm.Scanned).Pages[0]
				span.From = key("A1", listKind, r.IntN(10))
				*page = slices.DeleteFunc(*page, func(row mm.Row) bool { return row.Key < span.From })
			}
			ops = append(ops, scan)
		}
	}
	return ops
}

// everyGlimpse gives each scan a read of every list in its span. It also reports whether scans at one watermark differ.
func everyGlimpse(s *scans) (looks [][]glimpse, differ bool) {
	looks, first := make([][]glimpse, len(s.h.Ops)), map[string][]int64{}
	for i := range s.h.Ops {
		pages(&s.h.Ops[i], func(from, to string, rows []mm.Row) {
			for _, k := range s.keys {
				if k < from || k >= to {
					continue
				}
				l, place := glimpse{Kind: txn.Read, Key: k}, fmt.Sprint(k, " ", watermark(s.h.Ops[i].Out))
				if n := slices.IndexFunc(rows, func(row mm.Row) bool { return row.Key == k }); n >= 0 {
					l.List = rows[n].List
				}
				before, known := first[place]
				differ = differ || known && !slices.Equal(before, l.List)
				looks[i], first[place] = append(looks[i], l), l.List
			}
		})
	}
	return looks, differ
}

func TestOmittedGlimpsesChangeNoVerdict(t *testing.T) {
	counts := map[string]int{}
	for seed := range uint64(1200) {
		s := scansOf(randomScans(rand.New(rand.NewPCG(seed, 66)))...)
		fails := func(looks [][]glimpse) bool {
			return txn.Check(s.txns(looks), txn.Options{Models: []string{"serializable"}, Brief: true}).Verdict == history.Fail
		}
		all, differ := everyGlimpse(s)
		want := fails(all)
		if got, _ := s.serializable(margins{}); want != (got.Verdict == history.Fail) {
			t.Fatalf("seed %d: %v (%s), but with all glimpses, failure is %t", seed, got.Verdict, got.Reason, want)
		}
		if got := s.sameAtWatermark(); differ != (got.Verdict == history.Fail) {
			t.Fatalf("seed %d: %v (%s), but with all glimpses, failure is %t", seed, got.Verdict, got.Reason, differ)
		}
		switch {
		case !want:
			counts["serializable"]++
		case counts["needs the past"] == 0 && !fails(s.glimpses(margins{future: time.Hour})):
			counts["needs the past"]++
		case counts["needs the future"] == 0 && !fails(s.glimpses(margins{past: time.Hour})):
			counts["needs the future"]++
		}
		if differ {
			counts["differs at a watermark"]++
		}
	}
	if len(counts) != 4 {
		t.Errorf("the generated histories do not cover all four cases: %v", counts)
	}
}
