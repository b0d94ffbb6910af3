package multimaster

import (
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	mm "faultlab/nodes/designs/multimaster"
)

func TestOverloadExcusesOnlyContendedKeys(t *testing.T) {
	read := func(key string) mm.Op { return mm.Op{F: mm.Read, Key: key} }
	for _, c := range []struct {
		rate     int    // of cross-region transactions on A1/l1
		unserved string // the key whose reads time out
		fails    bool
	}{
		{3 * crossRegionRate, "A1/l1", false}, {3 * crossRegionRate, "A1/l2", true}, {crossRegionRate, "A1/l1", true},
	} {
		h := &history.History{}
		for at := -10 * second; at < 15*second; at += second / time.Duration(c.rate) {
			h.Ops = append(h.Ops,
				did(at, 1, program("c1", 1, read("A1/l1"), read("B1/l1")), mm.TxnOK{}),
				did(at, 1, program("c2", 1, mm.Op{F: mm.Append, Key: "A1/l3"}), mm.TxnOK{}),
				did(at, second, program("c3", 1, read(c.unserved)), nil))
		}
		for _, id := range []string{"A1", "A7", "R1", "O15", "O24", "O27"} {
			r := judged(t, id, h)
			if r.Verdict == history.Fail != c.fails || r.Verdict == history.Pass && !strings.Contains(r.Reason, "the load exceeded") {
				t.Errorf("%+v: %s is %v: %s", c, id, r.Verdict, r.Reason)
			}
		}
	}
}

func TestSomeCrossRegionTransactionsMustCommitUnderOverload(t *testing.T) {
	across := program("c1", 1, mm.Op{F: mm.Read, Key: "A1/l1"}, mm.Op{F: mm.Read, Key: "B1/l1"})
	h := &history.History{}
	for at := time.Duration(0); at < 15*second; at += second / (3 * crossRegionRate) {
		h.Ops = append(h.Ops, did(at, 1, across, mm.TxnAborted{Cause: mm.CauseConflict}),
			did(at, 1, program("c2", 1, mm.Op{F: mm.Append, Key: "A1/l3"}), mm.TxnOK{}))
	}
	if r := judged(t, "A7", h); r.Verdict != history.Fail {
		t.Errorf("%v: %s", r.Verdict, r.Reason)
	}
}
