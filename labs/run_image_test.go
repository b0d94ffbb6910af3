package labs

import (
	"context"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// theirs is a lab for third-party nodes, with the given checks.
func theirs(t *testing.T, start func() (Cluster, error), promises ...Guarantee) *Run {
	t.Helper()
	run, err := Do(context.Background(), Lab{
		Name: "fake",
		Topology: func(int) (nodes.Topology, error) {
			return nodes.Topology{Members: []nodes.Member{{ID: "a1", Region: "A"}}}, nil
		},
		Workload: func(nodes.Topology, *rand.Rand) Workload {
			return &asks{to: []nodes.ID{"a1"}, final: map[nodes.ID]bool{}}
		},
		Outcome:    func(any, any) history.Outcome { return history.OK },
		Guarantees: func(nodes.Topology) []Guarantee { return promises },
	}, Options{Seed: 1, Time: 2 * time.Second, Nemesis: []string{"none"}, Image: "x", Start: func(nodes.Spec) (Cluster, error) { return start() }})
	if err != nil {
		t.Fatal(err)
	}
	return run
}

func answering(reply any) func() (Cluster, error) {
	return func() (Cluster, error) { return &fake{answer: always(reply, time.Millisecond)}, nil }
}

func TestANodeThatNeverBootsFailsItsRun(t *testing.T) {
	run := theirs(t, func() (Cluster, error) { return nil, &nodes.Broken{Node: "a1", What: "ended unasked with status 7"} })
	if run.Verdict != history.Fail || !strings.Contains(run.Reason, "node a1 broke at 0.000 s: ended unasked with status 7") || len(run.History.Ops) != 0 {
		t.Errorf("%s: %s", run.Verdict, run.Reason)
	}
}

func TestInternalChecksAreNotJudgedForImages(t *testing.T) {
	passes := checker.Func(func(*history.History) history.Result { return history.Passed("it held") })
	run := theirs(t, answering("yes"), Guarantee{ID: "X1", Checker: passes}, Guarantee{ID: "X2", Inside: true, Checker: passes})
	if run.Judged[0].Verdict != history.Pass || run.Judged[1].Verdict != history.NotJudged || run.Verdict != history.Pass {
		t.Errorf("%s, %s, in all %s: %s", run.Judged[0].Verdict, run.Judged[1].Verdict, run.Verdict, run.Reason)
	}
}

func TestUnreadableReplyOfImageFailsRun(t *testing.T) {
	run := theirs(t, answering("nonsense"), Guarantee{ID: "X1", Checker: checker.Func(func(h *history.History) history.Result {
		return history.Passed("%d", h.Ops[0].Out.(int))
	})})
	if run.Verdict != history.Fail || !strings.Contains(run.Reason, "cannot read the nodes' replies") {
		t.Errorf("%s: %s", run.Verdict, run.Reason)
	}
}

func TestErrorCodeDecidesFailedOrUnknownOutcome(t *testing.T) {
	for code, want := range map[wire.Code]history.Outcome{wire.Precondition: history.Failed, wire.Timeout: history.Unknown, wire.Crash: history.Unknown} {
		run := theirs(t, answering(wire.Error{Code: code}))
		if got := run.History.Ops[0].Outcome; got != want {
			t.Errorf("code %d is %s, not %s", code, got, want)
		}
	}
}

// The lab decides which error replies are valid results. Any other error says nothing about earlier attempts.
func TestLabMayTreatErrorReplyAsResult(t *testing.T) {
	refusal := func(in any, e wire.Error) history.Outcome {
		if e.Code == wire.KeyNotFound {
			return history.OK
		}
		return history.Failed
	}
	for _, c := range []struct {
		name   string
		lab    Lab
		code   wire.Code
		silent int // nodes that are tried first and time out
		want   history.Outcome
	}{
		{"no lab has a word on it", Lab{}, wire.KeyNotFound, 0, history.Failed},
		{"it is one", Lab{Refusal: refusal}, wire.KeyNotFound, 0, history.OK},
		{"it is one, whatever became of other tries", Lab{Refusal: refusal}, wire.KeyNotFound, 1, history.OK},
		{"it is none", Lab{Refusal: refusal}, wire.Precondition, 0, history.Failed},
		{"it is none, and another try may have done it", Lab{Refusal: refusal}, wire.Precondition, 1, history.Unknown},
		{"so it may where a failure is final", Lab{Refusal: refusal, FailureIsFinal: true}, wire.Precondition, 1, history.Unknown},
	} {
		lab, asked := c.lab, 0
		lab.Name = "fake"
		lab.Topology = func(int) (nodes.Topology, error) {
			return nodes.Topology{Members: []nodes.Member{{ID: "a1", Region: "A"}}}, nil
		}
		lab.Workload = func(nodes.Topology, *rand.Rand) Workload {
			return &asks{to: []nodes.ID{"a1"}, wait: 100 * time.Millisecond, final: map[nodes.ID]bool{}}
		}
		lab.Outcome = func(_, out any) history.Outcome { panic("it was asked about an error") }
		lab.Guarantees = func(nodes.Topology) []Guarantee { return nil }
		run, err := Do(context.Background(), lab, Options{Seed: 1, Time: time.Second, Clients: 1, Rate: 2, Nemesis: []string{"none"}, Start: func(nodes.Spec) (Cluster, error) {
			return &fake{answer: func(time.Duration, nodes.ID, any) (any, time.Duration, bool) {
				asked++
				return wire.Error{Code: c.code}, time.Millisecond, asked > c.silent
			}}, nil
		}})
		if err != nil {
			t.Fatal(err)
		}
		if got := run.History.Ops[0].Outcome; got != c.want {
			t.Errorf("%s: %s, not %s", c.name, got, c.want)
		}
	}
}

func TestFailureOfRetryIsFinalUnlessRequestLacksID(t *testing.T) {
	lab := Lab{
		Outcome:        func(_, _ any) history.Outcome { return history.Failed },
		FailureIsFinal: true,
		Replies:        ReplyRules{LacksID: func(request any) bool { return request == "commit" }},
	}
	for request, want := range map[string]history.Outcome{"send": history.Failed, "commit": history.Unknown} {
		if got := lab.outcome(request, "refused", true); got != want {
			t.Errorf("a retried %s has the outcome %s, want %s", request, got, want)
		}
	}
}
