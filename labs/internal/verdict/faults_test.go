package verdict

import (
	"strings"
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

func TestBlockedOperationIsNeitherEffectiveNorMissed(t *testing.T) {
	split := history.Window{Kind: "ops", Form: "split", Start: 2, End: 3}
	later := history.Window{Kind: "ops", Form: "split", Start: 6, End: 7}
	loss := func(hit bool) history.Window {
		return history.Window{Kind: "loss", Types: []string{"vote"}, Start: 1, End: 5, Took: hit}
	}
	for name, c := range map[string]struct {
		windows []history.Window
		missed  bool
	}{
		"blocked":                {[]history.Window{loss(true), split}, false},
		"no message was lost":    {[]history.Window{loss(false), split}, true},
		"refused after the heal": {[]history.Window{loss(true), split, later}, true},
	} {
		f := Faults{NeverWorked: func(history.Window) bool { return false }, Schedule: nemesis.Schedule{{Kind: "ops", Form: "split"}}, History: &history.History{Windows: c.windows}}
		if took, counted := f.Effects()["ops:split"]; took || counted != c.missed {
			t.Errorf("%s: effective: %t, counted: %t", name, took, counted)
		}
	}
}

func TestOnlyTheSamplesOfAPresetMayHitNothing(t *testing.T) {
	s := nemesis.Schedule{{Kind: "loss", Types: []string{"25%/7"}}}
	windows := []history.Window{{Kind: "loss", Types: s[0].Types}}
	for specs, required := range map[string]bool{
		"all,loss": false, "message-types": false, "message-types,loss,slow": false,
		"loss:types=25%/7": true, "message-types,loss:types=25%/7": true, Planned: true,
	} {
		f := Faults{Schedule: s, Nemesis: strings.Split(specs, ",")}
		if why := ineffective(f.withoutSamples(), windows, specs == Planned, false); len(why) > 0 != required {
			t.Errorf("%s: the objections are %q", specs, why)
		}
	}
}

func TestPlanMayMissASampleOfTypesIfAnotherFaultHit(t *testing.T) {
	for _, c := range []struct {
		types           string
		otherTook, want bool
	}{{"25%/7", true, true}, {"25%/7", false, false}, {"vote", true, false}} {
		windows := []history.Window{{Kind: "loss", Types: []string{c.types}}, {Kind: "loss", Types: []string{"25%/8"}, Took: c.otherTook}}
		if why := ineffective(nil, windows, true, false); (len(why) == 0) != c.want {
			t.Errorf("%+v: %q", c, why)
		}
	}
}
