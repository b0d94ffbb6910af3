package labs

import (
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes"
)

// citesFirstOp is a checker that always blames the first operation.
type citesFirstOp struct{}

func (citesFirstOp) Check(*history.History) history.Result {
	r := history.Refuted([]int{0}, "a write was lost").As("lost")
	r.Brief = true
	return r
}

// runWithCalls returns a run whose only operation returns at 2 s.
func runWithCalls(calls ...nodes.UnsupportedCall) *Run {
	ops := []history.Op{{Outcome: history.OK, Return: 2 * time.Second}}
	return &Run{History: &history.History{Ops: ops}, UnsupportedCalls: calls}
}

func labOf(all ...Guarantee) Lab {
	return Lab{Guarantees: func(nodes.Topology) []Guarantee { return all }}
}

func TestViolationIsDoubtedOnlyIfFailedCallCouldHaveCausedIt(t *testing.T) {
	safety, recovery := Guarantee{ID: "S1"}, Guarantee{ID: "R1", Recovery: true}
	for name, test := range map[string]struct {
		g       Guarantee
		call    nodes.UnsupportedCall
		doubted bool
	}{
		"succeeded":          {safety, nodes.UnsupportedCall{}, false},
		"harmless":           {safety, nodes.UnsupportedCall{Failed: true}, false},
		"harmless, recovery": {recovery, nodes.UnsupportedCall{Failed: true}, false},
		"critical":           {safety, nodes.UnsupportedCall{Failed: true, Critical: true}, true},
		"critical, later":    {safety, nodes.UnsupportedCall{Failed: true, Critical: true, At: 3 * time.Second}, false},
		"fatal":              {safety, nodes.UnsupportedCall{Failed: true, Fatal: true}, false},
		"fatal, recovery":    {recovery, nodes.UnsupportedCall{Failed: true, Fatal: true}, true},
	} {
		test.g.Checker = citesFirstOp{}
		run := runWithCalls(test.call)
		run.unsupportedUse = "a1 used acct"
		run.Judge(labOf(test.g))
		run.complete()
		want := map[bool]history.Verdict{false: history.Fail, true: history.Undetermined}[test.doubted]
		if run.Verdict != want || run.Judged[0].Verdict != want || run.Results().Doubted != test.doubted {
			t.Errorf("%s: the run is %v, with %+v", name, run.Verdict, run.Judged[0].Result)
		}
		if !run.Failed() || !run.Has(test.g.ID) || !slices.Equal(run.Signatures(), []string{test.g.ID + "/lost"}) {
			t.Errorf("%s: the failure is gone; the signatures are %v", name, run.Signatures())
		}
	}
}

func TestCrashIsDoubtedOnlyAfterFatalOrCriticalCall(t *testing.T) {
	for call, doubted := range map[nodes.UnsupportedCall]bool{
		{Node: "a1", Failed: true}:                                false,
		{Node: "a1", Failed: true, Fatal: true}:                   true,
		{Node: "a2", Failed: true, Fatal: true}:                   false,
		{Node: "a2", Failed: true, Critical: true}:                true,
		{Node: "a1", Failed: true, Critical: true, At: time.Hour}: false,
	} {
		run := runWithCalls(call)
		run.Broken = []*nodes.Broken{{Node: "a1", At: time.Second}}
		run.Judge(labOf(Guarantee{ID: "S1", Checker: fixedVerdict(history.Pass)}))
		if run.Doubted() != doubted || !run.Failed() || !run.Has("") {
			t.Errorf("%#v: the run is %v: %s", call, run.Verdict, run.Reason)
		}
	}
}

func TestFailedUserFaultDoubtsOnlyLaterViolation(t *testing.T) {
	lab := labOf(Guarantee{ID: "S1", Checker: citesFirstOp{}}, Guarantee{ID: "S2", Checker: fixedVerdict(history.Pass)})
	for start, doubted := range map[time.Duration]bool{time.Second: true, 3 * time.Second: false} {
		run := runWithCalls()
		run.History.Windows = []history.Window{{Form: "promote", Start: start, Failed: true}}
		run.Judge(lab)
		if !run.Has("S1") || run.Doubted() != doubted || run.Judged[1].Verdict != history.NotJudged {
			t.Errorf("fault at %s: the run is %v, with %+v", start, run.Verdict, run.Judged)
		}
	}
}

func TestFailureOfEarlierVersionWithUnsupportedCallStaysUnknown(t *testing.T) {
	run := runWithCalls()
	run.unsupportedUse = "a1 used acct"
	run.Judge(labOf(Guarantee{ID: "S1", Checker: citesFirstOp{}}))
	if !run.Doubted() || !strings.Contains(run.Judged[0].Reason, run.unsupportedUse) {
		t.Errorf("the run is %v, with %+v", run.Verdict, run.Judged[0].Result)
	}
}

func TestSumCountsDoubtedFailuresUnlessKnown(t *testing.T) {
	lab := labOf(Guarantee{ID: "S1", Checker: citesFirstOp{}})
	run := runWithCalls(nodes.UnsupportedCall{What: "pwritev2", Failed: true, Critical: true})
	run.Judge(lab)
	var sum Sum
	for seed := range uint64(2) {
		set := &Set{Seeds: 1, Guarantees: []Count{{ID: "S1"}}, Runs: []Line{run.line(lab, Options{Seed: seed}, false)}}
		set.judge(nil, false)
		if err := sum.Add(set.Sum); err != nil || set.Doubted != 1 {
			t.Fatalf("the set has %d doubted runs; error %v", set.Doubted, err)
		}
	}
	verdict, reason := sum.Judge(2)
	if verdict != history.Undetermined || reason != "S1 violated but doubted in seeds 0, 1" || sum.Doubted() != 2 {
		t.Errorf("the sum is %v with %d doubted runs: %s", verdict, sum.Doubted(), reason)
	}
	if g := sum.Groups(); len(g) != 1 || !g[0].Doubted || !slices.Equal(sum.Unsupported, []string{"pwritev2"}) {
		t.Errorf("the groups are %+v, and the calls are %v", g, sum.Unsupported)
	}
	sum.Known = Known{{Signature: "S1/lost"}}
	if g := sum.Groups(); sum.Doubted() != 0 || g[0].Known == nil {
		t.Errorf("the known failure is in the group %+v", g[0])
	}
}
