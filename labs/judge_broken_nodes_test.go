package labs

import (
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/nodes"
)

func TestAStarvedNodeIsNotBlamedForBeingDown(t *testing.T) {
	h := history.History{Healed: time.Second, End: 20 * time.Second, Ops: []history.Op{{Outcome: history.OK}}}
	for i := 1; i < 20; i++ {
		at := time.Duration(i) * time.Second
		h.Ops = append(h.Ops, history.Op{Index: i, Call: at, Return: at + time.Second/2, Outcome: history.Unknown})
	}
	lab := Lab{Guarantees: func(nodes.Topology) []Guarantee { return []Guarantee{{ID: "R1", Checker: checker.Recovery{}}} }}
	for starved, want := range map[bool]history.Verdict{false: history.Fail, true: history.Undetermined} {
		run := Run{History: &h, Broken: []*nodes.Broken{{Node: "a1", At: time.Second, Starved: starved}}}
		run.Judge(lab)
		if run.Judged[0].Verdict != want || run.Verdict != want {
			t.Errorf("starved %t: R1 is %v and the run is %v, want %v", starved, run.Judged[0].Verdict, run.Verdict, want)
		}
	}
}

// fixedVerdict is a checker that ignores the history.
type fixedVerdict history.Verdict

func (v fixedVerdict) Check(*history.History) history.Result {
	return history.Result{Verdict: history.Verdict(v)}
}

// scarceSamples is a checker that never has enough samples.
type scarceSamples struct{}

func (scarceSamples) Check(*history.History) history.Result { return history.Scarce("too few reads") }

func TestUnsupportedCallLeavesUnknownByChanceExcusable(t *testing.T) {
	g := Guarantee{ID: "R1", Checker: scarceSamples{}}
	run := Run{History: &history.History{Ops: []history.Op{{Outcome: history.OK}}}, unsupportedUse: "a1 used acct"}
	run.Judge(Lab{Guarantees: func(nodes.Topology) []Guarantee { return []Guarantee{g} }})
	if !run.Judged[0].Chance || run.Whole != history.NotJudged || run.Reason != "" {
		t.Errorf("R1 is %+v, and the run as a whole is %v: %s", run.Judged[0].Result, run.Whole, run.Reason)
	}
}
