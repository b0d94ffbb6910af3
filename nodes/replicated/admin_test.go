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
