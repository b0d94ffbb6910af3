package maelstrom

import (
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
)

// toldLate is a history of two nodes: n0 is told so many elements, a cut is healed, and after a while both are read, of
// which n1 lacks the last element, which was added at that time.
func toldLate(l labs.Lab, added, healed, read time.Duration, stalls ...history.Stall) *history.History {
	h := &history.History{Healed: healed, End: read + time.Second, Stalls: stalls, Windows: []history.Window{{Kind: "partition", Took: true, Start: time.Second, End: healed}}}
	op := func(node string, in, out any, at time.Duration, phase history.Phase) {
		h.Ops = append(h.Ops, history.Op{Index: len(h.Ops), Client: "c" + node[1:], Node: node, In: in, Out: out, Call: at, Return: at + time.Millisecond, Outcome: history.OK, Phase: phase})
	}
	all, sum := "1", int64(1)
	add := func(n int64, at time.Duration) {
		if l.Name == "g-counter" {
			op("n0", Add{Delta: number(1)}, AddOK{}, at, history.Safety)
			return
		}
		op("n0", Add{Element: number(n)}, AddOK{}, at, history.Safety)
	}
	add(1, 0)
	for n := int64(2); n <= 20; n++ {
		add(n, time.Duration(n)*time.Millisecond)
		all, sum = all+","+string(number(n)), sum+1
	}
	add(21, added)
	value := func(last bool) any {
		switch {
		case l.Name == "g-counter" && last:
			return ReadOK{Value: number(sum + 1)}
		case l.Name == "g-counter":
			return ReadOK{Value: number(sum)}
		case last:
			return ReadOK{Value: JSON("[" + all + ",21]")}
		}
		return ReadOK{Value: JSON("[" + all + "]")}
	}
	op("n0", Read{}, value(true), read, history.Final)
	op("n1", Read{}, value(false), read+2*time.Millisecond, history.Final)
	return h
}

func TestNodesHaveTenSecondsToConverge(t *testing.T) {
	const s = time.Second
	for _, c := range []struct {
		name                string
		added, healed, read time.Duration
		stalls              []history.Stall
		want                history.Verdict
	}{
		{"they had time", 5 * s, 6 * s, 17 * s, nil, history.Fail},
		{"the cut was healed too late", 5 * s, 8 * s, 17 * s, nil, history.Undetermined},
		{"it was added too late", 8 * s, 6 * s, 17 * s, nil, history.Undetermined},
		{"the machine was too busy", 5 * s, 6 * s, 17 * s, []history.Stall{{Start: 10 * s, End: 12 * s}}, history.Undetermined},
		{"they had time beside that", 5 * s, 6 * s, 19 * s, []history.Stall{{Start: 2 * s, End: 3 * s}, {Start: 10 * s, End: 12 * s}}, history.Fail},
	} {
		for _, l := range []labs.Lab{GSet(), GCounter()} {
			h := toldLate(l, c.added, c.healed, c.read, c.stalls...)
			for _, g := range l.Guarantees(nodes.Topology{Members: []nodes.Member{{ID: "n0"}, {ID: "n1"}}})[:2] {
				r := g.Checker.Check(h)
				if r.Verdict != c.want || c.want == history.Undetermined && !strings.Contains(r.Reason, "to converge") {
					t.Errorf("%s: %s %s: %s", c.name, g.ID, r.Verdict, r.Reason)
				}
			}
		}
	}
}

// Time mends nothing that a node did wrong with what it knew.
func TestConvergenceGraceDoesNotExcuseLostElements(t *testing.T) {
	h := toldLate(GSet(), 5*time.Second, 16*time.Second, 17*time.Second)
	last := h.Ops[len(h.Ops)-1]
	last.Index, last.Call, last.Return = len(h.Ops), last.Call+time.Second, last.Return+time.Second
	last.Out = ReadOK{Value: "[1,2,3]"}
	h.Ops = append(h.Ops, last)
	for _, g := range GSet().Guarantees(nodes.Topology{Members: []nodes.Member{{ID: "n0"}, {ID: "n1"}}})[:2] {
		if r := g.Checker.Check(h); r.Verdict != history.Fail {
			t.Errorf("%s %s: %s", g.ID, r.Verdict, r.Reason)
		}
	}
}
