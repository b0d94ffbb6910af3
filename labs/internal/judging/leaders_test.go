package judging

import (
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes"
	"faultlab/nodes/raftlog"
)

func TestCommitsNeedsARecentCommitOfEachGroup(t *testing.T) {
	const s = time.Second
	type times = map[string]time.Duration
	for _, c := range []struct {
		name      string
		leaders   times
		lastFault time.Duration
		want      history.Verdict
	}{
		{"both groups commit", times{"A": 30 * s, "B": 26 * s}, 15 * s, history.Pass},
		{"one has stopped", times{"A": 30 * s, "B": 24 * s}, 15 * s, history.Fail},
		{"one never started", times{"A": 30 * s}, 15 * s, history.Fail},
		{"an action came just before the end", times{"A": 30 * s, "B": 24 * s}, 25 * s, history.NotJudged},
		{"an earlier version saved the run", nil, 15 * s, history.NotJudged},
	} {
		h := &history.History{Leaders: c.leaders, Windows: []history.Window{{End: c.lastFault}}, Healed: 15 * s, End: 30 * s}
		if r := (Commits{{Name: "A"}, {Name: "B"}}).Check(h); r.Verdict != c.want {
			t.Errorf("%s: %v, want %v: %s", c.name, r.Verdict, c.want, r.Reason)
		}
	}
}

func TestWithoutInspectionALeaderCommitsUntilItCrashes(t *testing.T) {
	const s = time.Second
	won := func(at time.Duration, node string, term uint64) history.Event {
		return history.Event{At: at, Node: node, Event: raftlog.Leads{Group: "A", Node: nodes.ID(node), Term: term}}
	}
	for _, c := range []struct {
		name, fault string
		events      []history.Event
		dead        bool
	}{
		{"no election", "pause", nil, true},
		{"the leader was paused", "pause", []history.Event{won(s, "a1", 2)}, false},
		{"it crashed", "kill", []history.Event{won(s, "a1", 2)}, true},
		{"it was elected again", "kill", []history.Event{won(s, "a1", 2), won(7*s, "a1", 3)}, false},
		{"a former leader crashed", "kill", []history.Event{won(s, "a2", 3), won(2*s, "a1", 2)}, false},
	} {
		fault := history.Window{Kind: c.fault, Took: true, Down: []string{"a1"}, Start: 5 * s, End: 6 * s}
		h := &history.History{Events: c.events, Windows: []history.Window{fault}, End: 30 * s}
		h.Leaders = new(LeaderMeter).Leaders(h)
		if dead := (Commits{{Name: "A"}}).Dead(h); len(dead) > 0 != c.dead {
			t.Errorf("%s: the dead groups are %q", c.name, dead)
		}
	}
}
