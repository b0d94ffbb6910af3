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

// scarceSamples is a checker that never has enough samples.
type scarceSamples struct{}

func (scarceSamples) Check(*history.History) history.Result { return history.Scarce("too few reads") }

func TestUnsupportedCallLeavesUnknownByChanceExcusable(t *testing.T) {
	g := Guarantee{ID: "R1", Checker: scarceSamples{}}
	run := Run{History: &history.History{Ops: []history.Op{{Outcome: history.OK}}}, UnsupportedUse: "a1 used acct"}
	run.Judge(Lab{Guarantees: func(nodes.Topology) []Guarantee { return []Guarantee{g} }})
	if !run.Judged[0].Chance || run.Whole != history.NotJudged || run.Reason != "" {
		t.Errorf("R1 is %+v, and the run as a whole is %v: %s", run.Judged[0].Result, run.Whole, run.Reason)
	}
}

// lacksCall is a cluster in which a program has made an unsupported system call.
type lacksCall struct{ Cluster }

func (lacksCall) Close() error           { return nil }
func (lacksCall) UnsupportedUse() string { return "a1 used acct" }

func TestCrashWithUnsupportedCallIsNoFindingOfSearch(t *testing.T) {
	run := &Run{History: &history.History{}, Broken: []*nodes.Broken{{Node: "a1", What: "its reply is malformed"}}}
	e := &engine{run: run, cluster: lacksCall{}}
	if err := e.close(); err != nil || run.Has("") || len(run.Signatures()) > 0 {
		t.Errorf("error %v; crashed: %t; signatures: %v", err, run.Has(""), run.Signatures())
	}
}

func TestCheckersSeeTheEditionOfTheWorkload(t *testing.T) {
	run := Run{Edition: 3, History: &history.History{}}
	if got := run.checked().Edition; got != 3 {
		t.Errorf("checkers see edition %d, want 3", got)
	}
}
