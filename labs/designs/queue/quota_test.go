package queue

import (
	"testing"
	"time"

	"faultlab/checker/history"
	q "faultlab/nodes/designs/queue"
	"faultlab/nodes/replicated"
)

var fullNode = q.NotNow{Why: replicated.QuotaExceeded}

func TestRefusalForTheQuotaCountsAsServedOnlyIfClientsCanHaveFilledIt(t *testing.T) {
	const quota = 400_000
	for records, wantFailure := range map[int]bool{1: true, quota / recordOverhead: false} {
		s := &story{}
		s.send(first, 1, 1, records)
		s.h.Windows = []history.Window{{Kind: "kill", End: time.Second, Took: true}}
		s.h.Healed = time.Second
		for i := range 150 {
			send := q.Send{Home: "A", Key: "k", Producer: "other", Number: uint64(1 + i), Values: []string{"v"}}
			at(s.op("A", send, fullNode), 2*time.Second+time.Duration(i)*100*time.Millisecond, history.Recovery)
		}
		s.h.End = 20 * time.Second
		r := resultOf(t, "R1", &s.h, map[string]string{"quota-bytes": "400000"})
		if (r.Verdict == history.Fail) != wantFailure {
			t.Errorf("after %d records, the verdict is %v", records, r.Verdict)
		}
	}
}
