package txn

import (
	"fmt"
	"strings"
	"testing"

	"faultlab/checker/history"
)

// Each transaction reads the append of the one before it, and the last one misses an append of the first.
func TestTheReasonOfALongCycleReachesTheStaleRead(t *testing.T) {
	for n, summary := range map[int]string{8: "", 40: "T11 comes before T39 through 28 more dependencies"} {
		txns := make([]Txn, n)
		for i := range txns {
			txns[i] = Txn{Index: i, Outcome: history.OK, Ops: []Op{{Kind: Append, Key: fmt.Sprint("k", i), Value: 1}}}
			if i > 0 {
				txns[i].Ops = append(txns[i].Ops, Op{Kind: Read, Key: fmt.Sprint("k", i-1), List: []int64{1}})
			}
		}
		txns[n-1].Ops = append(txns[n-1].Ops, Op{Kind: Read, Key: "k0"})
		got := Check(txns, Options{Models: []string{"serializable"}}).Anomalies["G-single-item"][0].Reason
		stale := fmt.Sprintf("T%d read k0=[] without 1, which T0 appended", n-1)
		if !strings.HasSuffix(got, summary+"; "+stale) || strings.Count(got, ";") != min(n-1, maxEdgesSaid) {
			t.Errorf("%d transactions: %s", n, got)
		}
	}
}

func TestAForcedOrderOfWritesIsExplained(t *testing.T) {
	write := func(key string, v int64) Op { return Op{Kind: Write, Key: key, Value: v} }
	read := func(key string, v int64) Op { return Op{Kind: Read, Key: key, Value: v} }
	txns := []Txn{
		{Index: 0, Outcome: history.OK, Ops: []Op{write("x", 1), write("y", 3)}},
		{Index: 1, Outcome: history.OK, Ops: []Op{write("x", 2), write("y", 4)}},
		{Index: 2, Outcome: history.OK, Ops: []Op{read("x", 1), read("y", 4)}},
	}
	got := Check(txns, Options{Models: []string{"read-atomic"}}).Anomalies["fractured-read"][0].Reason
	for _, want := range []string{
		"T0 wrote 3 to y and comes before T2, and T2 read T1's 4 from y, so 3 must have been written before 4",
		"T1 wrote 2 to x and comes before T2, and T2 read T0's 1 from x, so 2 must have been written before 1",
		"no order satisfies all of these",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%q lacks %q", got, want)
		}
	}
}
