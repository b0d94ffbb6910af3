package multimaster

import (
	"testing"
	"time"

	"faultlab/checker/history"
	mm "faultlab/nodes/designs/multimaster"
)

func TestReplyToAnEarlierAttemptCountsOnlyWithinTheTimeout(t *testing.T) {
	for after, want := range map[time.Duration]history.Verdict{second / 2: history.Pass, 2 * second: history.Fail} {
		read := program("c1", 1, mm.Op{F: mm.Read, Key: "A1/l1"})
		h := &history.History{}
		for i := range time.Duration(60) {
			h.Ops = append(h.Ops, did(11*second+i*time.Millisecond, 1, read, mm.TxnOK{}))
		}
		op := did(12*second, second, read, nil)
		op.Late = &history.LateReply{Node: "a2", Out: mm.TxnOK{}, At: op.Call + after}
		h.Ops = append(h.Ops, op)
		if r := judged(t, "O27", h); r.Verdict != want {
			t.Errorf("a reply after %v: O27 is %v, want %v: %s", after, r.Verdict, want, r.Reason)
		}
	}
}
