package settlement

import (
	"testing"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	s "faultlab/nodes/designs/settlement"
)

func TestBuiltInNodeMustSignItsHeads(t *testing.T) {
	op := history.Op{In: s.GetHead{Shard: "EU1"}, Out: s.Head{Shard: "EU1"}, Outcome: history.OK}
	j, f := factsOf(t, []history.Op{op})
	judged(t, j.answersFit(f), "")
	f.h.Events = []history.Event{{Node: "l1", Event: s.Digest{}}}
	judged(t, j.answersFit(f), "names no node")
}

func TestBalancesAtTheBaseMustNotBeOmitted(t *testing.T) {
	legs := []ledger.Leg{{Account: "EU1/@due.US1/EUR", Amount: 5}, {Account: "EU1/@suspense/EUR", Amount: -5}}
	planted := ledger.Entry{Shard: "EU1", Kind: "planted", Item: "x", Legs: legs}
	all := []s.SavedBalance{{Account: legs[0].Account, Posted: 5}, {Account: legs[1].Account, Posted: -5}}
	for _, balances := range [][]s.SavedBalance{all, nil} {
		op := history.Op{Out: s.Entries{Shard: "EU1", First: 1, Base: 1, Balances: balances}}
		_, f := factsOf(t, []history.Op{op}, planted)
		if r, bad := f.wrongOpening(); bad != (balances == nil) {
			t.Errorf("with the balances %v, the violation is %q", balances, r.Reason)
		}
	}
}
