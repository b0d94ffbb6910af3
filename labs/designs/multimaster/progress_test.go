package multimaster

import (
	"testing"
	"time"

	"faultlab/checker/history"
	mm "faultlab/nodes/designs/multimaster"
	"faultlab/nodes/wire"
)

// The requests end at the router a1, after a full wait at a2 and at a3.
func TestRemoteWriteIsDueOnlyIfARouterHadTimeForIt(t *testing.T) {
	for _, c := range []struct {
		key, down string
		fails     bool
	}{{"W1/l1", "a3", false}, {"W1/l1", "b3", true}, {"A1/l1", "a3", true}} {
		h := &history.History{Windows: []history.Window{{Kind: "kill", Took: true, End: healed, Nodes: []string{c.down}}}}
		for at := -6 * second; at < -2*second; at += second / 10 {
			op := did(at, second, program("c1", 1, mm.Op{F: mm.Append, Key: c.key}), nil)
			op.Node = "a1"
			h.Ops = append(h.Ops, op)
		}
		if r := judged(t, "A7", h); r.Verdict == history.Fail != c.fails {
			t.Errorf("%+v: %v: %s", c, r.Verdict, r.Reason)
		}
	}
}

func TestReorderingExcusesOnlyRemoteTimeouts(t *testing.T) {
	for _, c := range []struct {
		key, fault string
		fails      bool
	}{{"C1/l1", "reorder", false}, {"A1/l1", "reorder", true}, {"C1/l1", "duplicate", true}} {
		h := &history.History{Windows: []history.Window{{Kind: c.fault, Took: true, End: healed}}}
		for at := -8 * second; at < -2*second; at += second / 50 {
			op := did(at, second, program("c1", 1, mm.Op{F: mm.Append, Key: c.key}), nil)
			op.Phase = history.Safety
			h.Ops = append(h.Ops, op)
		}
		if r := judged(t, "A1", h); r.Verdict == history.Fail != c.fails {
			t.Errorf("%+v: %v: %s", c, r.Verdict, r.Reason)
		}
	}
}

func TestOnlyFencesMayBeUnsupported(t *testing.T) {
	unsupported := wire.Error{Code: wire.NotSupported}
	for _, c := range []struct {
		in, out any
		fails   bool
	}{
		{mm.Fence{Range: "A1"}, unsupported, false},
		{mm.Fence{Range: "A1"}, nil, true},
		{program("c1", 1, mm.Op{F: mm.Append, Key: "A1/l1"}), unsupported, true},
	} {
		h := &history.History{}
		for at := -6 * second; at < -2*second; at += second / 10 {
			op := did(at, second, c.in, c.out)
			op.Node = "a1"
			h.Ops = append(h.Ops, op)
		}
		if r := judged(t, "A7", h); r.Verdict == history.Fail != c.fails {
			t.Errorf("%+v: %v: %s", c, r.Verdict, r.Reason)
		}
	}
}

func TestOnlyARivalExcusesFrequentAborts(t *testing.T) {
	write := func(key string) mm.Op { return mm.Op{F: mm.Append, Key: key} }
	for otherKey, excused := range map[string]int{"A1/l1": 75, "A1/l2": 0} {
		h := &history.History{}
		for i := range time.Duration(250) {
			var out any = mm.TxnOK{}
			at := i*second/10 - 9*second
			if i%10 < 3 {
				out = mm.TxnAborted{Cause: mm.CauseConflict}
				h.Ops = append(h.Ops, did(at, 1, program("c2", 1, write(otherKey), write("A2/l1")), mm.TxnOK{}))
			}
			h.Ops = append(h.Ops, did(at, 1, program("c1", 1, write("A1/l1")), out))
		}
		if r := judged(t, "A7", h); (r.Verdict == history.Fail) != (excused == 0) || r.Exempt[noRival.Name] != excused {
			t.Errorf("others write %s: %v: %s; exempt %v", otherKey, r.Verdict, r.Reason, r.Exempt)
		}
	}
}

func TestFailedCongestedTransactionsAreExemptAndNotDone(t *testing.T) {
	across := program("c1", 1, mm.Op{F: mm.Read, Key: "A1/l1"}, mm.Op{F: mm.Read, Key: "B1/l1"})
	h := &history.History{}
	for i := range time.Duration(300) {
		h.Ops = append(h.Ops, did(i*second/30, 1, across, mm.TxnOK{}), did(i*second/30, second, across, nil))
	}
	if r := judged(t, "A7", h); r.Verdict != history.Pass || r.Evidence["done"] != 300 || r.Exempt[survivesCongestion.Name] != 300 {
		t.Errorf("%v: %s; exempt %v", r.Verdict, r.Reason, r.Exempt)
	}
}
