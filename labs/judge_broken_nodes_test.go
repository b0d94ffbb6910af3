package labs

import (
	"strings"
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
		if run.Judge(lab); run.Judged[0].Verdict != want || run.Verdict != want {
			t.Errorf("starved %t: R1 is %v and the run is %v, want %v", starved, run.Judged[0].Verdict, run.Verdict, want)
		}
	}
}

// fixedVerdict is a checker that ignores the history.
type fixedVerdict history.Verdict

func (v fixedVerdict) Check(*history.History) history.Result {
	return history.Result{Verdict: history.Verdict(v)}
}

func TestUnsupportedCallTurnsFailureIntoUnknown(t *testing.T) {
	const use = "a1 used ptrace, which the simulator does not support, at 1.000000 s in main (/app+0x10)"
	for _, test := range []struct {
		checked, want history.Verdict
		use           string
	}{{history.Fail, history.Fail, ""}, {history.Fail, history.Undetermined, use}, {history.Pass, history.Pass, use}} {
		g := Guarantee{ID: "R1", Checker: fixedVerdict(test.checked)}
		run := Run{History: &history.History{Ops: []history.Op{{Outcome: history.OK}}}, UnsupportedUse: test.use}
		run.Judge(Lab{Guarantees: func(nodes.Topology) []Guarantee { return []Guarantee{g} }})
		if run.Judged[0].Verdict != test.want || run.Verdict != test.want {
			t.Errorf("%+v: R1 is %v and the run is %v", test, run.Judged[0].Verdict, run.Verdict)
		}
		if named := strings.Contains(run.Reason, use); named != (test.want == history.Undetermined) {
			t.Errorf("%+v: the reason is %q", test, run.Reason)
		}
	}
}

func TestCheckersSeeTheEditionOfTheWorkload(t *testing.T) {
	run := Run{Edition: 3, History: &history.History{}}
	if got := run.checked().Edition; got != 3 {
		t.Errorf("checkers see edition %d, want 3", got)
	}
}
