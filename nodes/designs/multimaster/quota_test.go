package multimaster

import (
	"fmt"
	"runtime"
	"slices"
	"testing"
	"time"

	"faultlab/nodes/internal/limits"
	"faultlab/nodes/replicated"
	"faultlab/nodes/wire"
)

// quotaWorld returns a cluster whose nodes have room for about 1,000 keys.
func quotaWorld(t *testing.T) *world {
	return tunedWorld(t, System(), "", 1, map[string]int64{"quota-bytes": 200_000})
}

func TestQuotaRefusesOnlyRequestsThatAddData(t *testing.T) {
	w := quotaWorld(t)
	w.complete(MoveRange{"A1", "B1"})
	fill := w.txn(append(writes(0, 1000, 1), appends(1, "A1/l")...)...)
	w.expect("a1", fill, TxnOK{})
	for range 2 {
		for _, request := range []any{
			w.txn(writes(1000, 1, 1)...), w.txn(appends(2, "A1/l")...), Txn{"new", 1, writes(0, 1, 2)},
			MoveRange{"C1", "B1"},
		} {
			if reply := w.call("c1", request); !exceedsQuota(reply) {
				t.Errorf("%+v got %#v", request, reply)
			}
		}
		w.expect("a1", fill, TxnOK{})
		w.expect("a1", w.txn(writes(0, 1, 3)...), TxnOK{})
		w.expect("a1", w.txn(Op{F: Read, Key: "A1/l"}, Op{F: Read, Key: "C1/l"}), TxnOK{})
		w.restart(w.top.In("B")...)
		w.run(3 * time.Second)
	}
	w.expect("a1", w.txn(appends(3, "A1/l", "C1/l")...), CauseLimit)
	w.complete(Split{numbered(500)}, MoveRange{"A1", "C1"}, Lead{"B1", "b1"})
	w.expect("a1", w.txn(appends(4, "B1/l")...), TxnOK{})
	if list := w.read("A1/l")[0].List; len(list) != 1 {
		t.Errorf("the list is %v", list)
	}
}

func TestQuotaRefusalAfterUnansweredAttemptIsIndefinite(t *testing.T) {
	reply, _ := (&way{txn: &Txn{}}).Heard(nil, replicated.NotNow{Why: replicated.QuotaExceeded}, true)
	if reply != (wire.Error{Code: wire.Timeout, Text: replicated.QuotaExceeded}) {
		t.Errorf("got %#v", reply)
	}
}

func TestQuotaLimitsSessionsOfReadsAcrossRanges(t *testing.T) {
	w := quotaWorld(t)
	w.expect("a1", w.txn(slices.Repeat(appends(1, "A1/l"), 2000)...), TxnOK{})
	reads := []Op{{F: Read, Key: "A1/l"}, {F: Read, Key: "A2/l"}}
	var last any
	for session := range 20 {
		last = w.call("a1", Txn{fmt.Sprint(session), 1, reads})
	}
	if size := w.store("a1").group("A1").Bytes(); size > 220_000 || !exceedsQuota(last) {
		t.Errorf("the group holds %d bytes, and the last read got a %T", size, last)
	}
	w.expect("a1", Txn{"0", 2, reads}, TxnOK{})
	w.expect("a1", Txn{"new", 1, reads[:1]}, TxnOK{})
}

func TestNodeFullOfKeysServesReadsInNewSessions(t *testing.T) {
	w := quotaWorld(t)
	w.expect("a1", w.txn(writes(0, manyKeys, 1)...), TxnOK{})
	for range repliesKept + 1 { // until the large reply is dropped
		w.expect("a1", w.txn(writes(0, 1, 1)...), TxnOK{})
	}
	w.expect("a1", Txn{"new", 1, []Op{{F: Read, Key: "A1/l"}, {F: Read, Key: "A2/l"}}}, TxnOK{})
}

func TestQuotaIgnoresAnalyticsReplica(t *testing.T) {
	w := quotaWorld(t)
	w.expect("a1", w.txn(writes(0, stepsMax, 1)...), TxnOK{})
	w.run(2 * time.Second)
	w.complete(Lead{"C1", "c3"})
	w.expect("c1", w.txn(appends(1, "C1/l")...), TxnOK{})
}

func TestQuotaRefusesMoveThatDoesNotFit(t *testing.T) {
	w := quotaWorld(t)
	w.expect("a1", w.txn(writes(0, manyKeys, 1)...), TxnOK{})
	if reply := w.call("a1", MoveRange{"A1", "B1"}); !exceedsQuota(reply) {
		t.Errorf("got %#v", reply)
	}
}

func TestQuotaCountsAboutTheLiveHeap(t *testing.T) {
	heap := func() int {
		var stats runtime.MemStats
		runtime.GC()
		runtime.GC() // pools survive one collection
		runtime.ReadMemStats(&stats)
		return int(stats.HeapAlloc)
	}
	const items = 50_000
	m := newReplica(newPaper())
	measure := func(what string, add func(i int)) (each int) {
		heapBefore, before := heap(), m.bytes()
		for i := range items {
			add(i)
		}
		live, counted := (heap()-heapBefore)/items, (m.bytes()-before)/items
		t.Logf("a %s counts %d bytes, and takes %d", what, counted, live)
		if 2*live > 3*counted || 2*counted > 3*live {
			t.Error("the sizes differ by more than half")
		}
		return counted
	}
	key := measure("key", func(i int) { m.store.put(numbered(i), &cell{value: int64(1 + i*7919%items)}) })
	measure("session", func(i int) { m.session(numbered(i)).Answer.reply = &Reply{Results: make([]Result, 4)} })
	if 2*1_000_000*key > limits.Quota.Int(topology(3, 1)) {
		t.Error("the default quota does not let 1,000,000 keys move between two groups of a node")
	}
}
