package multimaster

import (
	"testing"

	"faultlab/checker/history"
	mm "faultlab/nodes/multimaster"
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
