package replicated_test

import (
	"slices"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/raftlog"
	"faultlab/nodes/replicated"
)

// reseat has a node change the members, as an administrator asks for it.
func (w *world) reseat(at nodes.ID, in, out []nodes.ID) {
	w.t.Helper()
	ask, answer := any(replicated.Reseat{Group: "A", In: in, Out: out, After: 1}), any(nil)
	for range 20 {
		if answer = w.ask(at, ask); answer == (replicated.Done{}) {
			return
		}
		ask = ask.(replicated.Reseat).Again(answer)
	}
	w.t.Fatalf("members did not change: %v", answer)
}

func TestLateMembershipChangeDoesNotUndoNewerOne(t *testing.T) {
	w := beginOn(t, system(nil), "", 4)
	spare := []nodes.ID{"a4"}
	w.must(w.c.Pause(t.Context(), "a3"))
	w.c.Call(client, "a3", replicated.Reseat{Group: "A", In: spare, After: 1}, time.Second, func(any, bool) {})
	w.reseat("a2", spare, nil)
	w.reseat("a2", nil, spare)
	w.must(w.c.Resume(t.Context(), "a3"))
	w.run(3 * time.Second)
	if last := w.seats(); !slices.Equal(last.Voters, []nodes.ID{"a1", "a2", "a3"}) || len(last.Learners) > 0 {
		t.Errorf("in the end %v vote, and %v learn", last.Voters, last.Learners)
	}
}

func TestNodeBeingRemovedIsNotReportedAsMember(t *testing.T) {
	w := begin(t, system(nil), "")
	for w.ask("a1", replicated.HandOver{Group: "A", Node: "a1"}) != (replicated.Done{}) {
	}
	member, answer := []nodes.ID{"a3"}, any(nil)
	w.c.Call(client, "a1", replicated.Reseat{Group: "A", Out: member, After: 1}, time.Second, func(any, bool) {})
	w.run(300 * time.Microsecond)
	w.c.Call(client, "a1", replicated.Reseat{Group: "A", In: member, After: 1}, time.Second, func(reply any, _ bool) { answer = reply })
	w.run(time.Second)
	if _, wait := answer.(replicated.NotYet); !wait {
		t.Errorf("while a3 is being removed it is said to be there: %+v; then %v vote", answer, w.seats().Voters)
	}
}

// seats are the members after the last change that anybody told of.
func (w *world) seats() (last raftlog.Seats) {
	for _, e := range w.events {
		if s, is := e.(raftlog.Seats); is {
			last = s
		}
	}
	return last
}

func TestImpossibleAdminRequestIsRefusedWithoutEffect(t *testing.T) {
	type ids = []nodes.ID
	w := beginOn(t, system(nil), "", 4)
	for _, request := range []any{
		replicated.HandOver{Node: "a2"},
		replicated.HandOver{Group: "Z", Node: "a2"},
		replicated.HandOver{Group: "A"},
		replicated.HandOver{Group: "A", Node: "z9"},
		replicated.HandOver{Group: "A", Node: "a4"},
		replicated.Snapshot{},
		replicated.Snapshot{Group: "Z"},
		replicated.Reseat{},
		replicated.Reseat{Group: "A", In: ids{"a4", "z9"}},
		replicated.Reseat{Group: "A", Out: ids{"a3", "z9"}},
		replicated.Reseat{Group: "A", Out: ids{"a3", "a2", "a1"}},
		replicated.Reseat{Group: "A", In: ids{"a4"}, Out: ids{"a4"}},
		replicated.Reseat{Group: "A", In: ids{"a4"}, After: 1000},
	} {
		w.wantRefused("a2", request)
	}
	if changed := w.seats(); changed.Index > 0 {
		t.Errorf("the members changed: %+v", changed)
	}
}

func TestGroupWithOneVoterServesAndRestarts(t *testing.T) {
	w := beginOn(t, system(nil), "", 4)
	w.reseat("a2", []nodes.ID{"a4"}, []nodes.ID{"a1", "a2", "a3"})
	w.wantRefused("a1", replicated.Reseat{Group: "A", Out: []nodes.ID{"a4"}})
	w.ask("a3", Add{List: "A/x", Value: 1})
	all := []nodes.ID{"a1", "a2", "a3", "a4"}
	w.restartFromSnapshots(all...)
	for _, id := range all {
		if got, _ := w.ask(id, Show{List: "A/x"}).(Shown); len(got.Values) != 1 {
			t.Errorf("%s shows %v", id, got)
		}
	}
}

func (w *world) wantRefused(at nodes.ID, request any) {
	w.t.Helper()
	reply := w.ask(at, request)
	if _, refused := reply.(replicated.Refused); !refused {
		w.t.Errorf("%#v got %#v, want a refusal", request, reply)
	}
}

func TestReadDuringChangeToOneVoterDoesNotBlockLaterReads(t *testing.T) {
	w := begin(t, system(nil), "")
	w.reseat("a1", nil, []nodes.ID{"a3"})
	for i := range time.Duration(200) {
		w.c.After(i*100*time.Microsecond, func() {
			w.c.Call(client, "a1", Show{List: "A/x"}, time.Second, func(any, bool) {})
		})
	}
	w.ask("a1", replicated.Reseat{Group: "A", Out: []nodes.ID{"a2"}})
	if _, shown := w.ask("a1", Show{List: "A/x"}).(Shown); !shown {
		t.Error("a read got no result")
	}
}

// A leader that is cut off still believes that it leads, and that the members are unchanged.
func TestLeaderWithoutQuorumGivesNoFinalAdminReply(t *testing.T) {
	for _, request := range []any{
		replicated.HandOver{Group: "A", Node: "a1"},
		replicated.HandOver{Group: "A", Node: "a4"},
		replicated.Reseat{Group: "A", In: []nodes.ID{"a3"}},
		replicated.Reseat{Group: "A", Out: []nodes.ID{"a4"}},
		replicated.Reseat{Group: "A", Out: []nodes.ID{"a1", "a2", "a3"}},
	} {
		w := beginOn(t, system(nil), "", 4)
		w.must(w.c.Pause(t.Context(), "a2"))
		w.must(w.c.Pause(t.Context(), "a3"))
		switch reply := w.ask("a1", request); reply.(type) {
		case replicated.Done, replicated.Refused:
			t.Errorf("%+v got %#v", request, reply)
		}
	}
}
