package queue

import (
	"math/rand/v2"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	q "faultlab/nodes/queue"
)

func TestLateLocalSendsGoToTheQuarterWithoutAnAcknowledgement(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for missing := range q.GroupsPerRegion {
		var acked [q.GroupsPerRegion]bool
		for n := range acked {
			acked[n] = n != missing
		}
		w := &workload{
			phase: history.Recovery, now: judging.Recovery * 3 / 4, quiet: 1,
			sent: map[string]int{}, acked: map[string][q.GroupsPerRegion]bool{"C": acked},
		}
		for n := range keys {
			if got := quarterOf(w.thinned("C", key("C", n), r, true)); got != missing {
				t.Fatalf("a send went to quarter %d, want %d", got, missing)
			}
		}
	}
}
