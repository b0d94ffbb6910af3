package explain

import (
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/tools/trace"
)

func TestCertaintySummaryNamesEventsAtJump(t *testing.T) {
	const s = time.Second
	x := &Explanation{
		Run: &labs.Run{History: &history.History{End: 9 * s, Ops: []history.Op{
			{Index: 0, Client: "c1", Call: 1 * s, Return: 2 * s}, {Index: 1, Client: "c2", Call: 6 * s, Return: 7 * s},
		}}},
		Trace:     &trace.Trace{Events: []trace.Event{{Kind: trace.Invoke, Op: 1, Type: "read", Text: "x"}}},
		Violation: labs.Judged{Guarantee: labs.Guarantee{ID: "O1"}, Result: history.Result{Ops: []int{1, 0}}},
		Faults:    []Fault{{Kept: true, Window: history.Window{Kind: "kill", Start: 3 * s, End: 5 * s, Took: true}}},
	}
	point := func(at time.Duration, planned, calm int) Point { return Point{at, Share{planned, 10}, Share{calm, 10}} }
	for want, points := range map[string][]Point{
		"The failure was certain from the start: all 10 continuations from time 0 fail.": {point(0, 10, 10), point(7*s+1, 10, 10)},

		"The failure was certain from the start with these faults: all 10 continuations from time 0 fail. With no further fault, " +
			"the share of continuations that fail rises from 0 of 10 to 10 of 10 at 3.000 s, when the fault kill starts.": {
			point(0, 10, 0), point(3*s, 10, 0), point(3*s+1, 10, 10),
		},
		"The failure was never certain until it happened. The share of continuations that fail rises from 2 of 10 to 10 of 10 " +
			`between 6.000 s and 6.500 s, when client 2 starts "read x".`: {point(0, 1, 0), point(6*s, 2, 2), point(6*s+s/2, 10, 10)},

		"The failure was certain by 4.000 s: all 10 continuations from then or later fail. " +
			"It was likely from the start: 8 of 10 continuations from time 0 fail. " +
			"The share of continuations that fail has no clear jump.": {point(0, 8, 8), point(4*s, 10, 10)},
	} {
		if got := x.summary(points); got != want {
			t.Errorf("the summary is\n%s\nwant\n%s", got, want)
		}
	}
}
