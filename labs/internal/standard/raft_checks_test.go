package standard

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes"
	"faultlab/nodes/raftlog"
)

func TestVoterThatNeverRejoinsIsReported(t *testing.T) {
	three := func(string) []nodes.ID { return []nodes.ID{"a1", "a2", "a3"} }
	changed := func(index uint64, voters ...nodes.ID) history.Event {
		return history.Event{At: 5 * time.Second, Event: raftlog.Seats{Group: "A1", Index: index, Voters: voters}}
	}
	leads := history.Event{Event: raftlog.Leads{Group: "A1", Node: "a1", Term: 2}}
	wiped := []history.Window{{Kind: "wipe", Took: true, Nodes: []string{"a2"}, Start: time.Second, End: 2 * time.Second}}
	for _, c := range []struct {
		name    string
		windows []history.Window
		events  []history.Event
		want    string
	}{
		{"nobody lost a disk", nil, []history.Event{leads}, ""},
		{"who lost its disk kept its vote", wiped, []history.Event{leads}, "a2 lost its disk and never rejoined group A1"},
		{"a member came back", wiped, []history.Event{changed(5, "a1", "a3"), changed(9, "a1", "a2", "a3")}, ""},
		{"an old change is heard of again", nil, []history.Event{changed(9, "a1", "a2", "a3"), changed(5, "a1", "a3")}, ""},
		{"a member did not come back", wiped, []history.Event{changed(5, "a1", "a3")}, "group A1 has only 2 voters and is missing a2"},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := strings.Join(unseated(&history.History{Events: c.events, Windows: c.windows, End: time.Minute}, three), "; ")
			if !strings.HasPrefix(got, c.want) || c.want == "" && got != "" {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestCrashedLeaderMustBeReplaced(t *testing.T) {
	led := func(at time.Duration, node nodes.ID, term uint64) history.Event {
		return history.Event{At: at, Node: string(node), Event: raftlog.Leads{Group: "A1", Node: node, Term: term}}
	}
	kill := func(node string) history.Window {
		return history.Window{Kind: "kill", Took: true, Down: []string{node}, Start: 10 * time.Second, End: 11 * time.Second}
	}
	disk := func(form string, stopped map[string]time.Duration) []history.Window {
		w := kill("a1")
		w.Kind, w.Form = "disk", form
		w.End = 20 * time.Second
		w.Stopped = stopped
		return []history.Window{w}
	}
	outlasted := map[string]time.Duration{}
	stopped := map[string]time.Duration{"a1": 13 * time.Second}
	cut := history.Window{Kind: "partition", Took: true, Start: 15 * time.Second, End: 18 * time.Second}
	for _, c := range []struct {
		name    string
		windows []history.Window
		next    time.Duration
		want    history.Verdict
	}{
		{"in time", []history.Window{kill("a1")}, 11 * time.Second, history.Pass},
		{"late", []history.Window{kill("a1")}, 15 * time.Second, history.Fail},
		{"late after a corruption", disk("bit-flip", nil), 15 * time.Second, history.Fail},
		{"the leader outlasted a failing disk", disk("failed-fsync", outlasted), 25 * time.Second, history.NotJudged},
		{"in time after a failed fsync", disk("failed-fsync", stopped), 16 * time.Second, history.Pass},
		{"late after a failed fsync", disk("failed-fsync", stopped), 16*time.Second + 1, history.Fail},
		{"late after a full disk", disk("full", stopped), 17 * time.Second, history.Fail},
		{"replaced before it stopped", disk("full", stopped), 12 * time.Second, history.NotJudged},
		{"links were cut after it stopped", append(disk("full", stopped), cut), 19 * time.Second, history.NotJudged},
		{"late, and the stop was not recorded", disk("full", nil), 15 * time.Second, history.Fail},
		{"a follower died", []history.Window{kill("a3")}, 15 * time.Second, history.NotJudged},
		{"links were cut too", []history.Window{kill("a1"), {Kind: "partition", Took: true, Start: 12 * time.Second, End: 14 * time.Second}}, 15 * time.Second, history.NotJudged},
		{"a disk was lost before", []history.Window{{Kind: "wipe", Took: true, Start: time.Second, End: 2 * time.Second}, kill("a1")}, 15 * time.Second, history.NotJudged},
	} {
		h := &history.History{Events: []history.Event{led(0, "a1", 2), led(c.next, "a2", 3)}, Windows: c.windows, End: time.Minute}
		if r := Succeeded(h, 3*time.Second); r.Verdict != c.want {
			t.Errorf("%s: %v (%s), want %v", c.name, r.Verdict, r.Reason, c.want)
		} else if r.Exempt["isolated-crash"] != len(c.windows)-1 {
			t.Errorf("%s: exempt %v", c.name, r.Exempt)
		}
	}
}

func TestElectionsThatFailWhileMessagesAreDelayedAreNotCounted(t *testing.T) {
	for kind, want := range map[string]history.Verdict{
		"slow": history.Pass, "loss": history.Pass, "reorder": history.Pass, "kill": history.Fail, "duplicate": history.Fail,
	} {
		h := &history.History{
			Windows: []history.Window{{Kind: kind, Start: time.Second, End: 5 * time.Second, Took: true}},
			Events: []history.Event{
				{Event: raftlog.Leads{Group: "g", Term: 2}},
				{At: 4 * time.Second, Event: raftlog.Leads{Group: "g", Term: 7}},
			},
		}
		if r := ledTerms(h, nil); r.Verdict != want {
			t.Errorf("under %s: %v: %s", kind, r.Verdict, r.Reason)
		}
	}
}

func TestOnlyALongAndRecentFsyncDelayExcusesFailedElections(t *testing.T) {
	const s = time.Second
	slow := func(delay, end time.Duration) history.Window {
		return history.Window{Kind: "disk", Start: s, End: end, FsyncDelay: delay, Took: true}
	}
	missed, lingering := slow(s, time.Minute), slow(30*s, 40*s)
	missed.Took = false
	lingering.Healing = 10 * s
	for _, c := range []struct {
		name    string
		faults  []history.Window
		excused int
	}{
		{"a short delay", []history.Window{slow(200*time.Millisecond, time.Minute)}, 0},
		{"a long delay", []history.Window{slow(201*time.Millisecond, time.Minute)}, 1},
		{"the longest delay that timeouts adapt to", []history.Window{slow(2*s, time.Minute)}, 1},
		{"a stall", []history.Window{slow(20*s, time.Minute)}, 5},
		{"two delays that add up to a long one", []history.Window{slow(s/5, time.Minute), slow(s/5, time.Minute)}, 2},
		{"a fault without effect", []history.Window{missed}, 0},
		{"a delay long before the elections", []history.Window{slow(s, 20*s)}, 0},
		{"an fsync that outlasts the fault", []history.Window{slow(39*s, 20*s)}, 3},
		{"a window that includes its last fsync", []history.Window{lingering}, 0},
	} {
		h := &history.History{
			Windows: c.faults,
			Events: []history.Event{
				{At: 10 * s, Event: raftlog.Leads{Group: "g", Term: 2}},
				{At: time.Minute, Event: raftlog.Leads{Group: "g", Term: 23}},
			},
		}
		want := "and 20 failed;"
		if c.excused > 0 {
			want = fmt.Sprintf("and 20 failed, of which faults excuse %d;", c.excused)
		}
		if r := ledTerms(h, nil); r.Verdict != history.Fail || !strings.Contains(r.Reason, want) {
			t.Errorf("%s: %v: %s; want %d excused", c.name, r.Verdict, r.Reason, c.excused)
		}
	}
}

func TestOnlyFaultsAtAGroupsVotersExcuseFailedElections(t *testing.T) {
	for node, want := range map[string]history.Verdict{"a3": history.Pass, "added": history.Pass, "b1": history.Fail} {
		for _, w := range []history.Window{
			{Kind: "disk", Nodes: []string{node}, FsyncDelay: time.Second},
			{Kind: "pause", Down: []string{node}},
			{Kind: "slow", Nodes: []string{"a1"}, Hurts: []history.Link{{From: "a1", To: node}}},
			{Kind: "custom", Down: []string{node}, Hurts: []history.Link{{From: "b1", To: "b2"}}},
			{Kind: "custom", Cuts: []history.Link{{From: "a1", To: node}}, Hurts: []history.Link{{From: "b1", To: "b2"}}},
		} {
			w.Start, w.End, w.Took = time.Second, 3*time.Second, true
			h := &history.History{Windows: []history.Window{w}, Events: []history.Event{
				{Event: raftlog.Leads{Group: "A", Term: 2}},
				{Event: raftlog.Seats{Group: "A", Voters: []nodes.ID{"a1", "a2", "a3", "added"}}},
				{At: 4 * time.Second, Event: raftlog.Leads{Group: "A", Term: 7}},
			}}
			if r := steady("leads", h); r.Verdict != want {
				t.Errorf("%s at %s: %v: %s", w.Kind, node, r.Verdict, r.Reason)
			}
		}
	}
}

func TestEndOfPauseExcusesOneFailedElection(t *testing.T) {
	for _, c := range []struct {
		name    string
		resumed time.Duration
		failed  uint64
		want    history.Verdict
	}{
		{"during the elections", 19 * time.Second, 4, history.Pass},
		{"with one more failure", 19 * time.Second, 5, history.Fail},
		{"long before the elections", 2 * time.Second, 4, history.Fail},
		{"after the elections", 21 * time.Second, 4, history.Fail},
	} {
		h := &history.History{
			Windows: []history.Window{{Kind: "pause", Start: time.Second, End: c.resumed, Took: true}},
			Events: []history.Event{
				{Event: raftlog.Leads{Group: "g", Term: 2}},
				{At: 20 * time.Second, Event: raftlog.Leads{Group: "g", Term: 3 + c.failed}},
			},
		}
		if r := ledTerms(h, nil); r.Verdict != c.want {
			t.Errorf("%s: %v: %s", c.name, r.Verdict, r.Reason)
		}
	}
}

func TestCrashDuringElectionExcusesOneFailedElection(t *testing.T) {
	for _, c := range []struct {
		name   string
		node   string
		at     time.Duration
		failed uint64
		want   history.Verdict
	}{
		{"during the election", "n2", 3 * time.Second, 4, history.Pass},
		{"with one more failure", "n2", 3 * time.Second, 5, history.Fail},
		{"outside the group", "other", 3 * time.Second, 4, history.Fail},
		{"before the leader's crash", "n2", time.Second, 4, history.Fail},
		{"with the leader's crash", "n2", 2 * time.Second, 4, history.Fail},
		{"after the election", "n2", 6 * time.Second, 4, history.Fail},
	} {
		crash := func(node string, at time.Duration) history.Window {
			return history.Window{Kind: "power-loss", Start: at, End: at + time.Millisecond, Down: []string{node}, Took: true}
		}
		h := &history.History{
			Windows: []history.Window{crash("n1", 2*time.Second), crash(c.node, c.at)},
			Events: []history.Event{
				{Event: raftlog.Leads{Group: "g", Node: "n1", Term: 2}},
				{At: 5 * time.Second, Event: raftlog.Leads{Group: "g", Node: "n2", Term: 3 + c.failed}},
			},
		}
		if r := ledTerms(h, nil); r.Verdict != c.want {
			t.Errorf("%s: %v: %s", c.name, r.Verdict, r.Reason)
		}
	}
}

func TestBriefPauseDoesNotDeposeALeader(t *testing.T) {
	for pause, want := range map[time.Duration]history.Verdict{100 * time.Millisecond: history.Fail, time.Second: history.Pass} {
		h := &history.History{
			Windows: []history.Window{
				{Kind: "pause", Start: time.Second, End: time.Second + pause, Down: []string{"n1"}, Took: true},
				{Kind: "kill", Start: 3 * time.Second, End: 19 * time.Second, Down: []string{"n2"}, Took: true},
			},
			Events: []history.Event{
				{Event: raftlog.Leads{Group: "g", Node: "n1", Term: 2}},
				{At: 20 * time.Second, Event: raftlog.Leads{Group: "g", Node: "n2", Term: 7}},
			},
		}
		if r := ledTerms(h, nil); r.Verdict != want {
			t.Errorf("a pause of %s: %v: %s", pause, r.Verdict, r.Reason)
		}
	}
}

func TestElectionThatIsReportedLateHasNotFailed(t *testing.T) {
	h := &history.History{}
	for i, term := range []uint64{2, 7, 3} {
		h.Events = append(h.Events, history.Event{At: time.Duration(i) * time.Second, Event: raftlog.Leads{Group: "g", Term: term}})
	}
	if r := ledTerms(h, nil); r.Verdict != history.Pass {
		t.Errorf("%v: %s", r.Verdict, r.Reason)
	}
}
