package multimaster

import (
	"testing"
	"time"

	"faultlab/checker/history"
	mm "faultlab/nodes/designs/multimaster"
)

func TestMessageBudgetFollowsTheKindOfRequest(t *testing.T) {
	const idle, requests = 792 + 7*80, 100 // the budget for 1 s of heartbeats and pulls; the requests in that second
	single := program("c1", 1, mm.Op{F: mm.Read, Key: "A1/l1"})
	double := program("c1", 1, mm.Op{F: mm.Read, Key: "A1/l1"}, mm.Op{F: mm.Read, Key: "A2/l1"})
	for _, c := range []struct {
		name    string
		in, out any
		each    int
	}{
		{"query", mm.Scan{}, mm.Scanned{}, 0},
		{"single-range transaction", single, seen(mm.Result{}), 12},
		{"two-phase commit", double, seen(mm.Result{}, mm.Result{}), 92},
	} {
		for excess := range 2 {
			h := &history.History{Carried: []history.Carried{
				{At: healed + 10*second},
				{At: healed + 11*second, Messages: uint64(idle + requests*c.each + excess)},
			}}
			for range requests {
				h.Ops = append(h.Ops, did(10*second, time.Millisecond, c.in, c.out))
			}
			if r := judged(t, "O15", h); (r.Verdict == history.Fail) != (excess > 0) {
				t.Errorf("%s, %d over the budget: %v: %s", c.name, excess, r.Verdict, r.Reason)
			}
		}
	}
}
