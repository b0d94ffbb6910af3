package cdn

import (
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes/cdn"
)

func TestAPublishOutsideACutMayBeLateOnlyWhileMessagesAreDelayed(t *testing.T) {
	cut := history.Window{Kind: "partition", Form: "region", Nodes: []string{"b1"}, Start: 10 * time.Second, End: 22 * time.Second, Took: true}
	for _, other := range []string{"a1", "c1"} {
		cut.Cuts = append(cut.Cuts, history.Link{From: "b1", To: other}, history.Link{From: other, To: "b1"})
	}
	for kind, want := range map[string]history.Verdict{"reorder": history.Pass, "duplicate": history.Fail} {
		h := &history.History{
			Members: []history.Member{{ID: "a1", Region: "A"}, {ID: "b1", Region: "B"}, {ID: "c1", Region: "C"}},
			Ops: []history.Op{{
				Region: "C", In: cdn.Publish{Name: "n1", ID: "c3:1", Size: 1}, Out: cdn.Published{Version: 2}, Outcome: history.OK,
				Call: 10100 * time.Millisecond, Return: 16200 * time.Millisecond,
			}},
			Windows: []history.Window{cut, {Kind: kind, Start: 10 * time.Second, End: 18 * time.Second, Took: true}},
		}
		if r := factsOf(h).publishing(); r.Verdict != want {
			t.Errorf("under %s, a publish that takes 6.1 s is %v: %s", kind, r.Verdict, r.Reason)
		}
	}
}

func TestGetsMayFailWhileACoreNodeIsCutOffAgainAndAgain(t *testing.T) {
	top, err := topology(0)
	if err != nil {
		t.Fatal(err)
	}
	a1 := available(top, &labs.Facts[*facts]{Of: factsOf})[0]
	for _, c := range []struct {
		node, form string
		fails      bool
	}{{"a4", "flapping", false}, {"a4", "one-node", true}, {"a3", "flapping", true}} {
		w := history.Window{Kind: "partition", Form: c.form, Nodes: []string{c.node}, End: 12 * time.Second, Took: true}
		for _, id := range top.IDs() {
			if other := string(id); other != c.node {
				w.Cuts = append(w.Cuts, history.Link{From: c.node, To: other}, history.Link{From: other, To: c.node})
			}
		}
		h := &history.History{Windows: []history.Window{w}, Healed: w.End, End: w.End}
		for i := range 200 { // 10% of the gets time out
			call := time.Duration(i) * 50 * time.Millisecond
			op := history.Op{Index: i, In: cdn.Get{Name: "n1"}, Call: call, Return: call + deadline, Outcome: history.Unknown}
			if op.Phase = history.Safety; i%10 > 0 {
				op.Outcome, op.Return = history.OK, call+time.Millisecond
			}
			h.Ops = append(h.Ops, op)
		}
		if r := a1.Checker.Check(h); (r.Verdict == history.Fail) != c.fails {
			t.Errorf("%+v: A1 is %v: %s", c, r.Verdict, r.Reason)
		}
	}
}
