package multimaster

import (
	"testing"

	"faultlab/checker/history"
	mm "faultlab/nodes/designs/multimaster"
	"faultlab/nodes/wire"
)

// Every second, clients in region B send rival transactions, and one from region A times out.
func TestProgressExemptsOnlyTheLosersOfABurst(t *testing.T) {
	for _, c := range []struct {
		name, key   string
		rivals      int
		reply       any
		fails       bool
		losersReply any
	}{
		{"three rivals commit", "l1", 3, mm.TxnOK{}, false, nil},
		{"two rivals leave enough time", "l1", 2, mm.TxnOK{}, true, nil},
		{"the rivals use other keys", "l2", 3, mm.TxnOK{}, true, nil},
		{"no rival commits", "l1", 3, nil, true, nil},
		{"the loser is refused", "l1", 3, mm.TxnOK{}, true, wire.Error{Code: wire.Unavailable}},
	} {
		write := func(key string) any {
			return program("c1", 1, mm.Op{F: mm.Append, Key: "A1/" + key}, mm.Op{F: mm.Append, Key: "B1/" + key})
		}
		h := &history.History{}
		for at := -9 * second; at < 0; at += second {
			loser := did(at, second, write("l1"), c.losersReply)
			loser.Node, loser.Region = "a1", "A"
			h.Ops = append(h.Ops, loser)
			for range c.rivals {
				rival := did(at, second/2, write(c.key), c.reply)
				rival.Node, rival.Region = "b1", "B"
				h.Ops = append(h.Ops, rival)
			}
		}
		if r := judged(t, "A7", h); r.Verdict == history.Fail != c.fails {
			t.Errorf("%s: %v: %s", c.name, r.Verdict, r.Reason)
		}
	}
}
