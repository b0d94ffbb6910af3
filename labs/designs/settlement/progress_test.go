package settlement_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	s "faultlab/nodes/designs/settlement"
)

// A lazyNode skips the messages for which skips returns true.
type lazyNode struct {
	nodes.Node
	skips func(nodes.Env, nodes.Message) bool
}

func (n lazyNode) Receive(env nodes.Env, m nodes.Message) {
	if !n.skips(env, m) {
		n.Node.Receive(env, m)
	}
}

func ignores[T any](_ nodes.Env, m nodes.Message) bool {
	_, is := m.Body.(T)
	return is
}

func refuses[T any](env nodes.Env, m nodes.Message) bool {
	_, is := m.Body.(T)
	if is {
		env.Send(m.From, s.Refused{Why: "busy"})
	}
	return is
}

// underFaults returns the options of a short run with the given faults of a plan.
func underFaults(t *testing.T, faults string) labs.Options {
	t.Helper()
	plan, err := nemesis.ReadPlan(strings.NewReader("format: 1\nfaults: [" + faults + "]"))
	if err != nil {
		t.Fatal(err)
	}
	return labs.Options{Seed: 1, Plan: plan, Time: 15 * time.Second}
}

func TestPromptRepliesWithoutWorkAreNoService(t *testing.T) {
	for _, c := range []struct {
		fails, fault string
		skips        func(nodes.Env, nodes.Message) bool
	}{
		{"A1 A8 R1", "kind: kill, nodes: [l5]", ignores[s.Resolve]},
		{"A2 A8 R1", "kind: kill, form: zone, nodes: [l5, l6]", ignores[s.Vote]},
		{"A4", "kind: partition, form: zone, nodes: [l5, l6]", refuses[s.GetHead]},
		{"A5 A8 R1", "kind: ops, form: fx-down, nodes: [fx]", refuses[s.Pay]},
		{"A6", "kind: ops, form: compliance-down, nodes: [compliance-ap]", ignores[s.Screen]},
		{"A7", "kind: ops, form: close-window, group: EU", ignores[s.Screen]},
	} {
		t.Run(c.fails, func(t *testing.T) {
			lazy := trial
			lazy.Lab.System.New = func(bug string) nodes.Node { return lazyNode{trial.Lab.System.New(bug), c.skips} }
			o := underFaults(t, "{at: 1s, for: 13s, "+c.fault+"}")
			o.Demands = settings(map[string]string{"payment-expiry": "3s"})
			run, control := lazy.Do(t, o), trial.Do(t, o)
			if control.Failed() {
				t.Errorf("correct nodes fail: %v", control.Violations())
			}
			for id := range strings.FieldsSeq(c.fails) {
				if j := judgedAs(run, id); j.Verdict != history.Fail {
					t.Errorf("%s is %v: %s", id, j.Verdict, j.Reason)
				}
			}
		})
	}
}

func TestProgressIsDueAtAThirdNodeOnlyIfAnEarlierNodeCouldServe(t *testing.T) {
	lazy := trial
	lazy.Lab.System.New = func(bug string) nodes.Node {
		return lazyNode{trial.Lab.System.New(bug), func(env nodes.Env, m nodes.Message) bool {
			return (m.To == "router-eu" || m.To == "l1") && ignores[s.Pay](env, m)
		}}
	}
	run := lazy.Do(t, underFaults(t, ""))
	late := slices.ContainsFunc(run.History.Ops, func(op history.Op) bool {
		_, pays := op.In.(s.Pay)
		return pays && op.Node == "l6" && op.Return-op.Call > 1800*time.Millisecond
	})
	if exempt := judgedAs(run, "A8").Exempt; !late || exempt["early-gateway"] > 0 {
		t.Errorf("two healthy nodes ignore payments: a payment reached the third = %v, and the exemptions are %v", late, exempt)
	}
	j := judgedAs(trial.Do(t, underFaults(t, "{kind: kill, at: 1s, for: 13s, nodes: [router-eu, l1]}")), "A8")
	if j.Verdict != history.Pass || j.Exempt["early-gateway"] == 0 {
		t.Errorf("A8 is %v while both nodes are down, with the exemptions %v: %s", j.Verdict, j.Exempt, j.Reason)
	}
}

func TestOnlyWallClockLedgerFailsAfterClockJump(t *testing.T) {
	for bug, want := range map[string]history.Verdict{"": history.Pass, "periods-by-wall-clock": history.Fail} {
		o := underFaults(t, "{kind: clock, form: jump, at: 10s, for: 1s, nodes: [l1], offset: 1h}")
		o.Bug = bug
		run := trial.Do(t, o)
		// The bug fails about 2% of the requests, which is evidence against R1's 99% only in most runs.
		for want == history.Fail && judgedAs(run, "R1").Verdict != want && o.Seed < 6 {
			o.Seed++
			run = trial.Do(t, o)
		}
		for _, id := range []string{"L3", "L17", "R1"} {
			if j := judgedAs(run, id); j.Verdict != want {
				t.Errorf("with the bug %q, %s is %v: %s", bug, id, j.Verdict, j.Reason)
			}
		}
	}
}

func TestRunWithFewClientsHasEveryRole(t *testing.T) {
	for bug, want := range map[string]history.Verdict{"": history.Pass, "fx-leg-separate-commit": history.Fail} {
		o := labs.Options{Seed: 391, Clients: 10, Bug: bug, Nemesis: []string{"partition"}, Time: 20 * time.Second}
		if run := trial.Do(t, o); run.Verdict != want {
			t.Errorf("with the bug %q, the run is %v: %s", bug, run.Verdict, run.Reason)
		}
	}
}

func TestReplayKeepsFewerClientsThanRoles(t *testing.T) {
	first := trial.Do(t, labs.Options{Seed: 1, Clients: 3, Nemesis: []string{"none"}, Time: time.Second, Calm: time.Second})
	o := first.Again()
	o.Clients = 3
	if again := trial.Do(t, o); first.Options.Clients != 18 || again.Options.Clients != 3 {
		t.Errorf("the run has %d clients and its replay %d; want 18 and 3", first.Options.Clients, again.Options.Clients)
	}
}
