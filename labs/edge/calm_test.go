package edge

import (
	"testing"
	"time"

	"faultlab/checker/history"
	p "faultlab/nodes/edge"
)

func TestARollbackMayTimeOutOnlyWhileMessagesAreLostOrDelayed(t *testing.T) {
	for kind, fails := range map[string]bool{"reorder": false, "loss": false, "duplicate": true, "clock": true} {
		h := &history.History{
			Ops: []history.Op{{
				Client: "c1", In: p.Rollback{Tenant: "t1", ID: "c1:1"}, Outcome: history.Unknown,
				Call: 10 * time.Second, Return: 11200 * time.Millisecond,
			}},
			Windows: []history.Window{{Kind: kind, Start: 9 * time.Second, End: 13 * time.Second, Took: true}},
			End:     30 * time.Second,
		}
		if r := ordersDone(factsOf(h)); (r.Verdict == history.Fail) != fails {
			t.Errorf("under %s, E13 is %v: %s", kind, r.Verdict, r.Reason)
		}
	}
}
