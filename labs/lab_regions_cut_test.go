package labs

import (
	"testing"

	"faultlab/checker/history"
)

func TestARegionIsCutOffIfAllItsLinksAre(t *testing.T) {
	members := []history.Member{{ID: "ka", Region: "A"}, {ID: "a1", Region: "A"}, {ID: "kb", Region: "B"}, {ID: "b1", Region: "B"}}
	var cuts []history.Link
	for _, a := range []string{"ka", "a1"} {
		for _, b := range []string{"kb", "b1"} {
			cuts = append(cuts, history.Link{From: a, To: b}, history.Link{From: b, To: a})
		}
	}
	cut := history.Window{Kind: "partition", Form: "region", Nodes: []string{"kb", "b1"}, Cuts: cuts}
	if region, ok := CutOff(members, cut); region != "B" || !ok {
		t.Error(region, ok)
	}
	leaky := cut
	leaky.Cuts = cuts[1:]
	if _, ok := CutOff(members, leaky); ok {
		t.Error("a link is left, and the region is said to be cut off")
	}
	clock, kill := history.Window{Kind: "clock"}, history.Window{Kind: "kill"}
	for _, c := range []struct {
		title          string
		active, recent []history.Window
		want           bool
	}{
		{"alone", []history.Window{cut}, nil, true},
		{"with a clock that is wrong", []history.Window{cut, clock}, []history.Window{clock}, true},
		{"with a node that is down", []history.Window{cut, kill}, nil, false},
		{"just after a node was down", []history.Window{cut}, []history.Window{kill}, false},
		{"not at all", nil, nil, false},
	} {
		if _, ok := OnlyCutOff(members, c.active, c.recent); ok != c.want {
			t.Errorf("%s: %v", c.title, ok)
		}
	}
}

func TestFactsAreComputedOncePerHistory(t *testing.T) {
	times := 0
	f := Facts[int]{Of: func(h *history.History) int { times++; return len(h.Ops) }}
	one, two := &history.History{Ops: make([]history.Op, 1)}, &history.History{Ops: make([]history.Op, 2)}
	if f.In(one)+f.In(one)+f.In(two) != 4 || times != 2 {
		t.Errorf("worked out %d times", times)
	}
}
