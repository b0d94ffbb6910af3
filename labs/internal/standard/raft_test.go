package standard

import (
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// steady judges one of the checks of raftChecks for a group of three nodes.
func steady(id string, h *history.History) history.Result {
	for _, g := range raftChecks([]replicated.Group{{Name: "A", Voters: []nodes.ID{"a1", "a2", "a3"}}}, [4]string{"leads", "votes", "done", "abreast"}) {
		if g.ID == id {
			return g.Checker.Check(h)
		}
	}
	panic(id)
}

func TestRequestedAdminOperationMustComplete(t *testing.T) {
	asked := func(took bool, others ...history.Window) *history.History {
		w := history.Window{Kind: "ops", Form: "transfer", Start: 10 * time.Second, End: 15 * time.Second, Took: took}
		if !took {
			w.Requested = true
		}
		return &history.History{Windows: append(others, w)}
	}
	kill := history.Window{Kind: "kill", Start: 8 * time.Second, End: 12 * time.Second, Took: true}
	repeatedAt := func(at time.Duration) *history.History {
		h := asked(false)
		h.Windows = append(h.Windows, history.Window{Kind: "ops", Form: "transfer", Start: at, End: at + time.Second, Took: true})
		return h
	}
	for what, c := range map[string]struct {
		h    *history.History
		want history.Verdict
	}{
		"one that a later one replaces":    {repeatedAt(11 * time.Second), history.Pass},
		"one that was overdue by then":     {repeatedAt(14 * time.Second), history.Fail},
		"one that is done":                 {asked(true), history.Pass},
		"one that is not":                  {asked(false), history.Fail},
		"one that is not while nodes died": {asked(false, kill), history.NotJudged},
	} {
		if r := steady("done", c.h); r.Verdict != c.want {
			t.Errorf("%s: %v %s", what, r.Verdict, r.Reason)
		}
	}
}

func TestReplicasMustApplyEntriesInTime(t *testing.T) {
	told := func(last time.Duration) *history.History {
		h := &history.History{End: time.Minute}
		for i, id := range []string{"a1", "a2", "a3"} {
			at := 20 * time.Second
			if i == 2 {
				at += last
			}
			h.Events = append(h.Events, history.Event{At: at, Node: id, Event: replicated.StateDigest{Group: "A", Index: 16}})
		}
		return h
	}
	if r := steady("abreast", told(200*time.Millisecond)); r.Verdict != history.Pass {
		t.Errorf("all did an entry soon: %v %s", r.Verdict, r.Reason)
	}
	skipped := told(0)
	skipped.Events[2].At, skipped.Events[2].Event = skipped.End, replicated.StateDigest{Group: "A", Index: 32}
	if r := steady("abreast", skipped); r.Verdict != history.Pass {
		t.Errorf("one skipped an entry with a snapshot: %v %s", r.Verdict, r.Reason)
	}
	if r := steady("abreast", told(400*time.Millisecond)); r.Verdict != history.Fail {
		t.Errorf("one did an entry late: %v %s", r.Verdict, r.Reason)
	}
}
