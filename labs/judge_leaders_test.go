package labs_test

import (
	"slices"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/raftlog"
)

func TestLeaderIsNodeWithHighestTerm(t *testing.T) {
	h := &history.History{}
	for _, e := range []raftlog.Leads{{Group: "A1", Node: "a1", Term: 2}, {Group: "B1", Node: "b1", Term: 9}, {Group: "A1", Node: "a2", Term: 4}, {Group: "A1", Node: "a3", Term: 3}} {
		h.Events = append(h.Events, history.Event{Node: string(e.Node), Event: e})
	}
	if got := labs.Leader(h, labs.LeaderOf("A1")); !slices.Equal(got, []nodes.ID{"a2"}) {
		t.Errorf("A1 is led by %v: a3 was frozen, and says late that it won an election before that of a2", got)
	}
	if got := labs.Leader(h, labs.LeaderOf("C1")); got != nil {
		t.Errorf("C1 is led by %v, and nobody ever led it", got)
	}
}
