package cdn

import (
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes"
	"faultlab/nodes/designs/cdn"
)

func TestAPublishOutsideACutMayBeLateOnlyWhileMessagesAreDelayed(t *testing.T) {
	cut := history.Window{Kind: "partition", Form: "region", Nodes: []string{"b1"}, Start: 10 * time.Second, End: 22 * time.Second, Took: true}
	for _, other := range []string{"a1", "c1"} {
		cut.Cuts = append(cut.Cuts, history.Link{From: "b1", To: other}, history.Link{From: other, To: "b1"})
	}
	for kind, want := range map[string]history.Verdict{"reorder": history.NotJudged, "duplicate": history.Fail} {
		h := &history.History{
			Members: []history.Member{{ID: "a1", Region: "A"}, {ID: "b1", Region: "B"}, {ID: "c1", Region: "C"}},
			Ops: []history.Op{{
				Region: "C", In: cdn.Publish{Name: "n1", ID: "c3:1", Size: 1}, Out: cdn.Published{Version: 2}, Outcome: history.OK,
				Call: 10100 * time.Millisecond, Return: 16200 * time.Millisecond,
			}},
			Windows: []history.Window{cut, {Kind: kind, Start: 10 * time.Second, End: 18 * time.Second, Took: true}},
		}
		if r := publishesAroundCut(factsOf(nodes.Topology{}, h)); r.Verdict != want {
			t.Errorf("under %s, a publish that takes 6.1 s got the unexpected verdict %v: %s", kind, r.Verdict, r.Reason)
		}
	}
}

func TestEdgesMustServeTheirCopiesWithoutTheCore(t *testing.T) {
	members := []history.Member{{ID: "a1", Region: "A"}, {ID: "b4", Region: "B"}}
	cut := history.Window{Kind: "partition", Form: "region", Nodes: []string{"a1"}, Cuts: []history.Link{{From: "a1", To: "b4"}, {From: "b4", To: "a1"}}}
	for _, w := range []history.Window{cut, {Kind: "kill", Down: []string{"b4"}}} {
		w.Start, w.End, w.Took = 10*time.Second, 20*time.Second, true
		for outcome, want := range map[history.Outcome]history.Verdict{history.OK: history.Pass, history.Unknown: history.Fail} {
			ops := []history.Op{get(9, 1, true)}
			for range 20 {
				ops = append(ops, get(12, 1, false))
				ops[len(ops)-1].Outcome = outcome
			}
			f := factsFrom(ops...)
			f.h.Members, f.h.Windows = members, []history.Window{w}
			if r := servesCopies(f, w.Kind == cut.Kind); r.Verdict != want {
				t.Errorf("under %s, gets with the outcome %s got the unexpected verdict %v: %s",
					w.Kind, outcome, r.Verdict, r.Reason)
			}
		}
	}
}
