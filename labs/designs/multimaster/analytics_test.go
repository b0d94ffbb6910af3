package multimaster

import (
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/anomaly"
	mm "faultlab/nodes/designs/multimaster"
)

func TestAnalyticsReplicaMayBeEmptyUntilItReachedAllRanges(t *testing.T) {
	down := history.Window{Kind: "kill", Took: true, Down: []string{"b3"}, Start: 9 * time.Second, End: 10 * time.Second}
	cut := func(from, to time.Duration) history.Window {
		return history.Window{Kind: "partition", Took: true, Start: from * time.Second, End: to * time.Second}
	}
	for _, c := range []struct {
		name    string
		windows []history.Window
		empty   bool
	}{
		{"it has had its time", []history.Window{down}, false},
		{"a cut began before it had", []history.Window{down, cut(11, 19)}, true},
		{"that was healed in time", []history.Window{down, cut(11, 15)}, false},
		{"a cut began after it had", []history.Window{down, cut(14, 19)}, false},
		{"a restart at the start of the cut", []history.Window{{Down: down.Down, Start: 20 * time.Second, End: 21 * time.Second}}, true},
		{"a restart after the cut", []history.Window{{Down: down.Down, Start: 30 * time.Second, End: 31 * time.Second}}, false},
		{"nobody was down", []history.Window{cut(11, 19)}, false},
	} {
		if got := newJudge(tuned(t, nil)).emptied(&history.History{Windows: c.windows}, cut(20, 30)); got != c.empty {
			t.Errorf("%s: emptied returns %t, want %t", c.name, got, c.empty)
		}
	}
}

func TestAStaleQueryIsExcusedByAStallOfTheMachine(t *testing.T) {
	write := did(second, 1, program("c1", 1, mm.Op{F: mm.Append, Key: "A1/l1", Value: 1}), seen(mm.Result{}))
	scan := mm.Scan{Spans: []mm.Span{{From: "A1/l0", To: "A1/lz"}}, Limit: pageSize}
	h := &history.History{Ops: []history.Op{write, did(12*second, 1, scan, mm.Scanned{Pages: [][]mm.Row{{}}})}}
	if r := judged(t, "O11", h); r.Verdict != history.Fail {
		t.Errorf("without a stall: %v: %s", r.Verdict, r.Reason)
	}
	h.Stalls = []history.Stall{{Start: healed + second, End: healed + 11*second}}
	if r := judged(t, "O11", h); !r.Doubt {
		t.Errorf("after a stall: %s", r.Reason)
	}
}

func TestAggregateMustShowFullBankTotal(t *testing.T) {
	bank := []string{"A1/a1", "A2/a1"}
	fund := program("c1", 1, mm.Op{F: mm.Write, Key: bank[0], Value: deposit}, mm.Op{F: mm.Write, Key: bank[1], Value: deposit})
	for _, c := range []struct {
		after time.Duration
		count int
		sum   int64
		fails bool
	}{
		{5 * second, 2, 2 * deposit, false}, {second, 0, 0, false},
		{5 * second, 0, 0, true}, {second, 2, deposit, true}, {second, 0, 2 * deposit, true}, {second, 3, 2 * deposit, true},
	} {
		h := &history.History{Ops: []history.Op{
			did(0, 1, fund, seen(mm.Result{}, mm.Result{})),
			did(c.after, 1, mm.Aggregate{Spans: spansOf(bank)}, mm.Aggregated{Watermark: 1, Count: c.count, Sum: c.sum}),
		}}
		if r := judged(t, "O11", h); r.Verdict == history.Fail != c.fails {
			t.Errorf("%+v: %v: %s", c, r.Verdict, r.Reason)
		}
	}
}

func TestWrongTotalCitesTheTransferOfTheMissingAmount(t *testing.T) {
	bank := []string{"A1/a1", "A2/a1"}
	transfer := func(at time.Duration, amount int64) history.Op {
		return did(at, 1, program("c1",
			1, mm.Op{F: mm.Transfer, Key: bank[0], To: bank[1], Value: amount}), seen(mm.Result{}))
	}
	query := did(2*second, 1, mm.Aggregate{Spans: spansOf(bank)}, mm.Aggregated{Count: 2, Sum: 2*deposit - 7})
	h := &history.History{Ops: []history.Op{transfer(0, 7), transfer(second, 9), query}}
	for i := range h.Ops {
		h.Ops[i].Index = i
	}
	if r := bankTotals(h); r.Anomaly != anomaly.WrongTotal || !slices.Equal(r.Ops, []int{0, 2}) {
		t.Errorf("%q, operations %v: %s", r.Anomaly, r.Ops, r.Reason)
	}
}
