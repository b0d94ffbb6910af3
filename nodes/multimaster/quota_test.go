package multimaster

import (
	"testing"
	"time"
)

func TestQuotaRefusesOnlyRequestsThatAddData(t *testing.T) {
	w := tunedWorld(t, System(), "", 1, map[string]int64{"quota-bytes": 10_000})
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
	w.complete(MoveRange{"A1", "C1"}, Lead{"B1", "b1"})
	w.expect("a1", w.txn(appends(4, "B1/l")...), TxnOK{})
	if list := w.read("A1/l")[0].List; len(list) != 1 {
		t.Errorf("the list is %v", list)
	}
}
