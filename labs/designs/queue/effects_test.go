package queue

import (
	"math"
	"testing"

	"faultlab/checker/history"
	q "faultlab/nodes/designs/queue"
)

func TestHugeReportedEffectCountUsesBoundedMemory(t *testing.T) {
	h := &history.History{Ops: []history.Op{{Phase: history.Final, Outcome: history.OK, In: q.Effects{Home: "A"}, Out: q.Effected{Names: []string{"p/1"}, Counts: []uint64{math.MaxUint64}}}}}
	if names, whole := (&judge{regions: []string{"A"}}).effects(h); len(names) != effectsTold || !whole {
		t.Errorf("got %d effects, want a complete result with effectsTold effects", len(names))
	}
}
