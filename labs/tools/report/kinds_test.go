package report

import (
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
)

func TestLatencyIsSplitByKindOfRequest(t *testing.T) {
	type Get struct{}
	op := func(region string, ms time.Duration, outcome history.Outcome, phase history.Phase) history.Op {
		return history.Op{In: Get{}, Region: region, Return: ms * time.Millisecond, Outcome: outcome, Phase: phase}
	}
	r := &labs.Run{History: &history.History{Ops: []history.Op{
		op("near", 3, history.OK, history.Safety), op("near", 2, history.OK, history.Recovery),
		op("near", 900, history.Unknown, history.Safety), op("near", 900, history.OK, history.Final),
		op("", 80, history.OK, history.Safety),
	}}}
	r.Display.KindOf = func(nodes.Topology) func(*history.Op) string { return func(op *history.Op) string { return op.Region } }
	want := []kindRow{{"near", "2", "2.0 ms", "3.0 ms", "3.0 ms"}, {"get", "1", "80 ms", "80 ms", "80 ms"}}
	if got := kindRows(r); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	r.Display.AsCall = asCall("fetch", "{}", "")
	if !strings.Contains(write(t, r, given), "fetch</th><td>1</td><td>80 ms</td>") {
		t.Error("the page has no row for the client's function")
	}
}
