package multimaster

import (
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	mm "faultlab/nodes/multimaster"
)

func TestInvalidOwnerIsBlamedOnReportingNode(t *testing.T) {
	t9, err := topology(9)
	if err != nil {
		t.Fatal(err)
	}
	for _, group := range []string{"", "Z9"} {
		h := &history.History{End: time.Second, Events: []history.Event{{At: 1, Node: "a1", Event: mm.Owns{Place: mm.Place{Range: "Q", Epoch: 7, Group: group}, From: "Q"}}}}
		for _, g := range guarantees(t9) {
			r := g.Checker.Check(h) // none of them panics
			if (g.ID == "O8" || g.ID == "O9") && (r.Verdict != history.Fail || !strings.Contains(r.Reason, "a1 reported that") || !strings.Contains(r.Reason, "there is no such group")) {
				t.Errorf("%s, owner %q: %s: %s", g.ID, group, r.Verdict, r.Reason)
			}
		}
	}
	ended := &history.History{End: time.Second, Events: []history.Event{{At: 1, Node: "a1", Event: mm.Sealed{Range: "Q", Epoch: 7, From: "Q"}}}}
	for _, g := range guarantees(t9) {
		g.Checker.Check(ended)
	}
}

func TestAnEpochHasOneOwner(t *testing.T) {
	h := &history.History{Events: []history.Event{owns(second, "A1", 2, "A2", ""), owns(2*second, "A1", 2, "B1", "")}}
	if r := judged(t, "O12", h); r.Verdict != history.Fail {
		t.Errorf("%v: %s", r.Verdict, r.Reason)
	}
}

func TestASingleRangeTransactionReachesOnlyPartsOfItsRange(t *testing.T) {
	for asked, fails := range map[string]bool{"C2/l2": false, "C1": true, "S1": true} {
		h := &history.History{
			Ops:    []history.Op{did(second, 1, program("c1", 1, mm.Op{F: mm.Read, Key: "C2/r1"}), seen(mm.Result{}))},
			Events: []history.Event{{Event: mm.Crossed{Range: asked, ID: mm.ID{Session: "c1", Number: 1}}}},
		}
		if r := judged(t, "O13", h); r.Verdict == history.Fail != fails {
			t.Errorf("%s: %v: %s", asked, r.Verdict, r.Reason)
		}
	}
}
