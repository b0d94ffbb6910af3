package project

import (
	"testing"
	"time"

	"faultlab/checker/history"
)

func TestAnOutageWithFewRequestsViolatesA1(t *testing.T) {
	s := Stage{Cluster: Groups("east"), Available: func(*history.Op) []string { return []string{"A"} }}
	for outcome, want := range map[history.Outcome]history.Verdict{history.OK: history.Pass, history.Unknown: history.Fail} {
		h := &history.History{Healed: 20 * time.Second, End: 20 * time.Second, Windows: []history.Window{
			{Kind: "kill", Down: []string{"n1"}, End: 7 * time.Second, Took: true},
			{Kind: "kill", Down: []string{"n2"}, Start: 8 * time.Second, End: 20 * time.Second, Took: true},
		}}
		// Ten requests count while n1 is down, and every second one has the outcome.
		for i := range 100 {
			at := time.Duration(i) * 200 * time.Millisecond
			op := history.Op{Index: i, Node: "n3", Call: at, Return: at + time.Millisecond, Outcome: history.OK, Phase: history.Safety}
			if at < 7*time.Second && i%2 == 0 {
				op.Outcome = outcome
			}
			h.Ops = append(h.Ops, op)
		}
		if r := s.available().Checker.Check(h); r.Verdict != want {
			t.Errorf("%s: %v (%s), want %v", outcome, r.Verdict, r.Reason, want)
		}
	}
}
