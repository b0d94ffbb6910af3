package replicated_test

import (
	"slices"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A slowCopy is a state that lacks data after each snapshot, until the test lets it copy.
type slowCopy struct {
	lists
	copied *bool
	loaded bool
}

func (s *slowCopy) Save([]replicated.Session) []byte { return []byte{0} }
func (s *slowCopy) Complete() bool                   { return !s.loaded || *s.copied }

func (s *slowCopy) Load(nodes.Env, []byte) []replicated.Session {
	s.loaded = true
	return nil
}

func TestSpareIsPromotedOnlyOnceItsStateIsComplete(t *testing.T) {
	copied := false
	w := beginOn(t, system(func(d *replicated.Design) {
		d.New = func(string, replicated.Group) replicated.State { return &slowCopy{copied: &copied} }
	}), "", 4)
	in := []nodes.ID{"a4"}
	for range 500 {
		w.c.Call(client, "a1", replicated.Reseat{Group: "A", In: in}, time.Second, func(any, bool) {})
		w.run(time.Millisecond)
	}
	if seats := w.seats(); !slices.Equal(seats.Learners, in) {
		t.Fatalf("while a4 lacks data, the members are %+v", seats)
	}
	copied = true
	w.reseat("a1", in, nil)
}

func TestDistantLearnerOfBusyGroupIsPromoted(t *testing.T) {
	w := beginOn(t, system(func(d *replicated.Design) { d.Batch, d.SnapshotEvery = 1, 5000 }), "", 3)
	_, err := w.c.Degrade(t.Context(), []nodes.Link{{From: "a3", To: "a1"}}, nodes.Quality{Delay: 100 * time.Millisecond})
	w.must(err)
	w.must(w.c.Wipe(t.Context(), "a3"))
	w.must(w.c.Boot(t.Context(), "a3"))
	for i := range int64(3000) {
		w.c.Call(client, "a1", Add{List: "A/x", Value: i}, time.Second, func(any, bool) {})
		w.run(time.Millisecond)
	}
	if seats := w.seats(); len(seats.Voters) != 3 {
		t.Errorf("the members are %+v", seats)
	}
}
