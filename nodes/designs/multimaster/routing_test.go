package multimaster

import (
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// complete repeats each admin request until it is done.
func (w *world) complete(orders ...any) {
	for _, order := range orders {
		for i := 0; i < 10 && w.call("b3", order) != (Done{}); i++ {
			w.run(200 * time.Millisecond)
		}
		w.expect("b3", order, Done{})
	}
}

func TestCoordinatorSkipsMemberRemovedBeforeMove(t *testing.T) {
	w := newWorld(t, "")
	w.complete(Members{Group: "B1", Out: []nodes.ID{"b1"}}, MoveRange{"A2", "B1"}, Lead{"A1", "a1"})
	w.run(time.Second)
	w.c.Node("a1").(*replicated.Node).Heard("B1", "b1")
	w.expect("a1", w.txn(appends(1, "A1/k", "A2/k")...), TxnOK{})
}

func TestRestartedCoordinatorFindsSplitParticipants(t *testing.T) {
	w := newWorld(t, "")
	w.complete(Members{Group: "B1", Out: []nodes.ID{"b3"}}) // the analytics replica knows all ranges
	w.complete(Split{At: "A1/m"}, MoveRange{"A1", "B1"}, MoveRange{"A1/m", "C1"}, Lead{"B1", "b1"})
	w.run(time.Second)
	committed := false
	w.c.Watch(func(_, _ nodes.ID, message any) {
		r, _ := message.(Resolve)
		committed = committed || r.Commit
	})
	w.query("b1", w.txn(appends(1, "A1/a", "A1/z")...))
	for end := w.c.Now() + 2*time.Second; !committed; w.run(time.Millisecond) {
		if w.c.Now() > end {
			t.Fatal("the transaction did not commit")
		}
	}
	for _, id := range w.top.IDs() { // the participant has not received the commit
		must(t, w.c.Kill(t.Context(), id))
	}
	w.run(time.Second)
	for _, id := range w.top.IDs() {
		must(t, w.c.Boot(t.Context(), id))
	}
	w.run(4 * time.Second)
	w.expect("c1", w.txn(appends(2, "A1/z")...), TxnOK{})
}

func TestMemberOfBothOwnersRedirectsToNewOwner(t *testing.T) {
	for _, moved := range []string{"A1", "A2"} { // the coordinator, and the other participant
		w := newWorld(t, "")
		w.complete(Lead{"A1", "a1"}, Lead{"A2", "a1"}, MoveRange{moved, "C1"}, Lead{"C1", "c3"})
		w.call("a1", w.txn(appends(1, "A1/k", "A2/k")...))
		w.complete(MoveRange{moved, "S3"}, Lead{"S3", "b3"})
		w.run(time.Second)
		w.c.Node("a1").(*replicated.Node).Heard("C1", "c3")
		w.expect("b3", w.txn(appends(2, "A1/k", "A2/k")...), TxnOK{})
	}
}
