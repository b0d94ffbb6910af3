package explain

import (
	"testing"

	"faultlab/checker/history"
	"faultlab/labs/trace"
)

func TestCrashNamesOnlyItsOwnFaultAmongSimultaneousOnes(t *testing.T) {
	n1, n2 := []string{"n1"}, []string{"n2"}
	steps := []Step{{Kind: FaultStep, Lanes: n1, Text: "n1 goes down", Events: []trace.ID{1}}}
	for _, w := range []history.Window{
		{Kind: "clog", Nodes: n1}, {Kind: "pause", Nodes: n2, Down: n2}, {Kind: "kill", Nodes: n1, Down: n1},
	} {
		steps = withFaultStep(steps, w, Step{Kind: FaultStep, Lanes: w.Nodes})
	}
	if len(steps) != 3 || steps[2].Text != "n1 goes down, by the fault kill" {
		t.Errorf("got %+v", steps)
	}
}
