package settlement

import (
	"math"
	"testing"

	"faultlab/checker/history"
	s "faultlab/nodes/designs/settlement"
)

func TestGarbledEntryAtMaximumIndexIsDetected(t *testing.T) {
	topology, err := Lab().Topology(0)
	if err != nil {
		t.Fatal(err)
	}
	l := newLayout(topology)
	h := &history.History{Ops: []history.Op{{Outcome: history.OK, Out: s.Entries{Shard: l.shards[0].name, First: math.MaxUint64, Entries: [][]byte{[]byte("?")}}}}}
	if f := newJudge(topology).gather(h); f.garbled == nil {
		t.Error("a malformed entry was not reported as garbled")
	}
}
