package labs

import (
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/nemesis"
)

func TestOnlyADrawnFaultThatFindsNoLeaderIsExcused(t *testing.T) {
	pause := history.Window{Kind: "pause", Nodes: []string{"a"}, Took: true}
	leaderless := history.Window{Kind: "kill", Form: "leader", Role: nemesis.Leader}
	refused := history.Window{Kind: "kill", Form: "leader", Role: nemesis.Leader, Nodes: []string{"a"}}
	for _, c := range []struct {
		nemesis string
		windows []history.Window
		want    history.Verdict
	}{
		{"all", []history.Window{pause, leaderless}, history.Pass},
		{"all", []history.Window{leaderless}, history.Undetermined},
		{"all", []history.Window{pause, leaderless, refused}, history.Undetermined},
		{"pause,kill:leader", []history.Window{pause, leaderless}, history.Undetermined},
		{"scenarios,pause,kill:leader", []history.Window{pause, leaderless}, history.Undetermined},
	} {
		run := &Run{
			Options: Options{Nemesis: strings.Split(c.nemesis, ",")}, History: &history.History{Windows: c.windows},
			Verdict: history.Undetermined, Whole: history.Undetermined, Reason: "kill never took effect", Chance: true,
		}
		for _, w := range c.windows {
			run.Schedule = append(run.Schedule, nemesis.Fault{Kind: w.Kind, Form: w.Form, Role: w.Role})
		}
		s := &Set{Seeds: 1, Runs: []Line{run.line(Lab{}, run.Options, false)}}
		if s.judge(nil, nil, false); s.Verdict != c.want {
			t.Errorf("%s with %d faults: %s (%s), want %s", c.nemesis, len(c.windows), s.Verdict, s.Reason, c.want)
		}
	}
}
