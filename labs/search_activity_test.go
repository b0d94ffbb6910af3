package labs

import (
	"reflect"
	"testing"

	"faultlab/checker/history"
	"faultlab/nodes/raftlog"
)

func TestActivityCountsOnlyEffects(t *testing.T) {
	h := &history.History{
		Windows: []history.Window{
			{Kind: "kill", Start: 10, Struck: 12, End: 20, Down: []string{"a"}, Took: true},
			{Kind: "power-loss", Start: 15, End: 30, Down: []string{"a", "b"}, Took: true},
			{Kind: "pause", Start: 40, End: 50, Down: []string{"a"}, Took: true},
			{Kind: "kill", Start: 60, End: 70, Down: []string{"a"}},
		},
		Ops: []history.Op{
			{Call: 10, Return: 11, Outcome: history.OK},
			{Call: 13, Return: 14, Outcome: history.OK},
			{Call: 41, Return: 42, Outcome: history.Failed},
			{Call: 45, Return: 51, Outcome: history.OK},
			{Call: 61, Return: 62, Outcome: history.OK},
		},
	}
	want := Activity{Restarts: 2, PowerLosses: 2, DuringFaults: Operations{Asked: 2, OK: 1, Failed: 1}}
	want.mostDown = map[string]int{"kill": 1, "pause": 1, "power-loss": 2}
	if got := (&Run{History: h}).activity(); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	for _, e := range []any{
		LeaderChange{Leader: "a"}, LeaderChange{}, LeaderChange{Leader: "a"}, LeaderChange{Leader: "b"},
		raftlog.Leads{Group: "g", Node: "a"}, raftlog.Leads{Group: "h", Node: "b"}, raftlog.Leads{Group: "g", Node: "b"},
	} {
		h.Events = append(h.Events, history.Event{Event: e})
	}
	if got := *countLeaderChanges(h.Events); got != 2 {
		t.Errorf("%d changes of leader, want 2", got)
	}
}

func TestACrashOfAllNodesStaysUntriedIfNoPartTriedIt(t *testing.T) {
	a := &Activity{Untried: []string{"kill", "power-loss:all"}}
	b := &Activity{Untried: []string{"kill:all", "power-loss"}}
	if got := a.plus(b).Untried; !reflect.DeepEqual(got, []string{"kill:all", "power-loss:all"}) {
		t.Errorf("untried faults: %q", got)
	}
}

func TestActivityOfPartsAddsUp(t *testing.T) {
	var sum Sum
	for _, part := range []Sum{
		{Runs: 1, Activity: &Activity{Restarts: 1, Untried: []string{"clock", "wipe"}}},
		{},
		{Runs: 1, Activity: &Activity{Restarts: 2, LeaderChanges: new(4), Untried: []string{"pause", "wipe"}}},
	} {
		if err := sum.Add(&part); err != nil {
			t.Fatal(err)
		}
	}
	want := &Activity{Restarts: 3, LeaderChanges: new(4), Untried: []string{"wipe"}}
	if !reflect.DeepEqual(sum.Activity, want) {
		t.Errorf("got %+v, want %+v", sum.Activity, want)
	}
	if err := sum.Add(&Sum{Runs: 1}); err != nil || sum.Activity != nil {
		t.Errorf("with a part from an older version: %+v, %v", sum.Activity, err)
	}
}

func TestUntriedFaultsOfAllStayApartWhenPartsAreAdded(t *testing.T) {
	specs := []string{"kill", "http:a", "own", "pause"}
	part := func(untried ...string) *Activity {
		return &Activity{Untried: untried, UntriedOfAll: coveredFaults(untried, specs)}
	}
	sum := part("custom:own", "kill", "pause", "wipe", "http").plus(part("custom:own", "kill:all", "wipe", "http"))
	if !reflect.DeepEqual(sum.UntriedOfAll, []string{"custom:own", "kill:all", "http"}) {
		t.Errorf("got %q", sum.UntriedOfAll)
	}
}

type relyingCluster struct{ Cluster }

func (relyingCluster) RelianceOnExt4() string { return "/wal is unsynced" }

func TestSetReportsTheRelianceOnExt4OfAnyRun(t *testing.T) {
	relying := (&Run{History: &history.History{}, Cluster: relyingCluster{}}).activity()
	for _, sum := range []*Activity{relying.plus(&Activity{}), new(Activity).plus(&relying), relying.plus(&relying)} {
		if sum.ReliedOnExt4 != "/wal is unsynced" {
			t.Errorf("the sum has %q", sum.ReliedOnExt4)
		}
	}
}
