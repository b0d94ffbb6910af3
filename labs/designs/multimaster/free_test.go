package multimaster

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	mm "faultlab/nodes/designs/multimaster"
)

func freeTransactions(t *testing.T) (all [][]mm.Op) {
	w := newWorkload(tuned(t, nil), nil).(*workload)
	c := &labs.Client{ID: "c1", Region: "A", Rand: rand.New(rand.NewPCG(1, 1))}
	for range 20_000 {
		all = append(all, w.free(c))
	}
	return all
}

func TestFreeTransactionsStartWithEveryPairOfSteps(t *testing.T) {
	pairs := map[[2]stepKind]bool{}
	for _, ops := range freeTransactions(t) {
		if len(ops) > 1 {
			pairs[[2]stepKind{{ops[0].F, kindOf(ops[0].Key)}, {ops[1].F, kindOf(ops[1].Key)}}] = true
		}
	}
	for _, first := range stepKinds {
		for _, second := range stepKinds {
			if !pairs[[2]stepKind{first, second}] {
				t.Errorf("%v is never followed by %v", first, second)
			}
		}
	}
}

func TestAFreeTransactionChangesAllOfATableOrNothing(t *testing.T) {
	for _, ops := range freeTransactions(t) {
		changed := map[string][]int{}
		for _, s := range ops {
			if kind := kindOf(s.Key); (kind == rowKind || kind == tableKind) && s.F != mm.Read && s.F != mm.Find {
				journal, n := tableOf(s.Key)
				changed[journal] = append(changed[journal], n)
			}
		}
		for journal, rows := range changed {
			slices.Sort(rows)
			if len(slices.Compact(rows)) != 1+tableRows {
				t.Fatalf("%v changes only a part of table %s", ops, journal)
			}
		}
	}
}

func TestChecksJudgeAStepByTheEarlierStepsOfItsTransaction(t *testing.T) {
	const a, b, row1 = "A1/s1", "A1/s2", "A1/u1.1"
	read := func(key string) mm.Op { return mm.Op{F: mm.Read, Key: key} }
	write := func(key string, v int64) mm.Op { return mm.Op{F: mm.Write, Key: key, Value: v} }
	cas := func(key string, old int64) mm.Op { return mm.Op{F: mm.CAS, Key: key, Old: old, Value: 99} }
	transfer := func(amount int64) mm.Op { return mm.Op{F: mm.Transfer, Key: a, To: b, Value: amount} }
	none, five := mm.Result{}, mm.Result{Int: 5}
	differs := mm.TxnAborted{Cause: mm.CauseCAS, Key: a}
	lacks := mm.TxnAborted{Cause: mm.CauseFunds, Key: a}
	for _, c := range []struct {
		id, name     string
		ops          []mm.Op
		right, wrong any
	}{
		{"O1", "a transfer arrives", []mm.Op{transfer(3), read(b)}, seen(none, mm.Result{Int: 3}), seen(none, none)},
		{"O1", "a transfer leaves", []mm.Op{transfer(3), read(a)}, seen(none, mm.Result{Int: 2}), seen(none, five)},
		{"O1", "two transfers exceed the balance", []mm.Op{transfer(3), transfer(3)}, lacks, seen(none, none)},
		{"O1", "a compare fails on an own write", []mm.Op{write(a, 1), cas(a, 5)}, differs, seen(none, none)},
		{"O1", "a second compare fails", []mm.Op{cas(a, 5), cas(a, 5)}, differs, seen(none, none)},
		{
			"O1", "an append keeps the integer", []mm.Op{{F: mm.Append, Key: a, Value: 7}, read(a)},
			seen(none, mm.Result{List: []int64{7}, Int: 5}), seen(none, mm.Result{List: []int64{7}}),
		},
		{"O14", "a row is read", []mm.Op{read(row1)}, seen(five), seen(none)},
		{"O14", "a row is compared", []mm.Op{cas(row1, 4)}, mm.TxnAborted{Cause: mm.CauseCAS, Key: row1}, seen(none)},
		{"O16", "a compare holds after an own write", []mm.Op{write(a, 1), cas(a, 1)}, seen(none, none), differs},
		{"O16", "a compare holds after a transfer", []mm.Op{transfer(3), cas(a, 2)}, seen(none, none), differs},
		{"O16", "an own write covers a transfer", []mm.Op{write(a, 9), transfer(9)}, seen(none, none), lacks},
	} {
		for _, out := range []struct {
			reply any
			fails bool
		}{{c.right, false}, {c.wrong, true}} {
			h := &history.History{Ops: []history.Op{
				did(0, time.Millisecond, program("c1", 1, write(a, 5), write(row1, 5)), seen(none, none)),
				did(second, time.Millisecond, program("c1", 2, c.ops...), out.reply),
			}}
			for _, id := range []string{"O1", "O14", "O16"} {
				if r := judged(t, id, h); (r.Verdict == history.Fail) != out.fails && (id == c.id || !out.fails) {
					t.Errorf("%s, with the reply %+v: %s: %s: %s", c.name, out.reply, id, r.Verdict, r.Reason)
				}
			}
		}
	}
}

func TestAnotherClientsTransferExplainsAnAbort(t *testing.T) {
	const a = "A1/s1"
	abort := mm.TxnAborted{Cause: mm.CauseCAS, Key: a}
	for amount, want := range map[int64]history.Verdict{0: history.Fail, 1: history.Pass} {
		h := &history.History{Ops: []history.Op{
			did(0, 1, program("c1", 1, mm.Op{F: mm.Write, Key: a, Value: 5}), seen(mm.Result{})),
			did(second, 1, program("c2", 1, mm.Op{F: mm.Transfer, Key: a, To: "A1/s2", Value: amount}), nil),
			did(2*second, 1, program("c1", 2, mm.Op{F: mm.CAS, Key: a, Old: 5}), abort),
		}}
		if r := judged(t, "O16", h); r.Verdict != want {
			t.Errorf("after a transfer of %d: %s: %s", amount, r.Verdict, r.Reason)
		}
	}
}
