package labs

import (
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/nemesis"
)

func TestOnlyANearbyFaultExcusesAFaultWithoutEffect(t *testing.T) {
	g := nemesis.Ground{Services: &nemesis.Services{Faults: map[string][]nemesis.Action{
		"demote": {{Call: "demote"}}, "compact": {{Call: "compact"}},
	}}}
	n1 := []string{"n1"}
	demoted := history.Window{Kind: nemesis.Custom, Form: "demote", Nodes: n1, Took: true}
	timedOut := history.Window{Kind: nemesis.Custom, Form: "demote", Nodes: n1, Took: true, Why: "no reply"}
	alsoTimedOut := history.Window{Kind: nemesis.Custom, Form: "compact", Nodes: n1, Took: true, Why: "no reply"}
	paused := history.Window{Kind: "pause", Nodes: n1, Took: true}
	leaderless := history.Window{Kind: "kill", Role: nemesis.Leader, Why: "no leader"}
	for i, c := range []struct {
		first, second history.Window
		after         time.Duration
		plan, want    bool
	}{
		{paused, timedOut, time.Second, true, true},
		{paused, timedOut, time.Minute, false, false},
		{timedOut, timedOut, time.Second, false, false},
		{alsoTimedOut, timedOut, time.Second, false, false},
		{demoted, alsoTimedOut, time.Second, false, true},
		{demoted, leaderless, time.Second, false, true},
		{demoted, leaderless, time.Second, true, false},
		{demoted, leaderless, time.Minute, false, false},
		{paused, leaderless, time.Second, false, false},
	} {
		c.second.Start, c.second.End = c.after, c.after
		if got := excused(g, []history.Window{c.first, c.second}, c.plan)[1].Took; got != c.want {
			t.Errorf("case %d: excused is %t", i, got)
		}
	}
}
