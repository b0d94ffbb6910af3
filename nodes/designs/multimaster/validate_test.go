package multimaster

import (
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
	"faultlab/nodes/wire"
)

// call returns the reply to a request, or nil after 2 s.
func (w *world) call(at nodes.ID, request any) any {
	reply := w.query(at, request)
	for end := w.c.Now() + 2*time.Second; *reply == nil && w.c.Now() < end; {
		w.run(5 * time.Millisecond)
	}
	return *reply
}

// kindOfReply returns the cause of an abort, the code of an error, or else the zero value of the reply's type.
func kindOfReply(reply any) any {
	switch r := reply.(type) {
	case nil:
		return nil
	case TxnAborted:
		return r.Cause
	case wire.Error:
		return r.Code
	}
	return reflect.Zero(reflect.TypeOf(reply)).Interface()
}

// expect sends a request, and requires the given kindOfReply.
func (w *world) expect(at nodes.ID, request, kind any) (reply any) {
	w.t.Helper()
	reply = w.call(at, request)
	if !reflect.DeepEqual(kindOfReply(reply), kind) {
		w.t.Errorf("%.200s got %.200s, want %#v", fmt.Sprintf("%#v", request), fmt.Sprintf("%#v", reply), kind)
	}
	return reply
}

func (w *world) txn(ops ...Op) Txn {
	w.number++
	return Txn{"c1", w.number, ops}
}

func TestImpossibleRequestsAreRefusedAtAnyNode(t *testing.T) {
	w := newWorld(t, "")
	long := strings.Repeat("k", nameMax+1)
	for _, at := range w.top.IDs() {
		for _, request := range []any{
			w.txn(Op{F: "put"}), w.txn(Op{F: Write, Key: long}), w.txn(Op{F: Read, Key: waitSeparator}), Txn{Session: long},
			w.txn(slices.Repeat([]Op{{F: Read}}, stepsMax+1)...), w.txn(slices.Repeat([]Op{{F: Find}}, findsMax+1)...),
			Scan{Limit: -1}, Aggregate{Spans: make([]Span, spansMax+1)}, Resolve{Range: "A1"},
			Split{"S1"}, Split{"S3"}, Split{"A1"}, Split{"0"}, Split{long},
		} {
			w.expect(at, request, wire.Malformed)
		}
		for _, request := range []any{
			Lead{}, Lead{"A1", "b1"}, Compact{"W1"}, MoveRange{"A1", "W1"}, Flip{Key: "A1/none"},
			Members{Group: "A1", In: []nodes.ID{"c1"}}, Members{Group: "A1", Out: w.top.In("A")},
		} {
			w.expect(at, request, replicated.Refused{})
		}
		w.expect(at, Scan{Limit: 1, After: 1e6}, wire.Precondition)
	}
	w.expect("a1", w.txn(Op{F: Read, Key: long}), TxnOK{})
}

func TestOverflowIsRefused(t *testing.T) {
	w := newWorld(t, "")
	for _, to := range []string{"A1/is full", "A2/is full", "B1/is full"} {
		w.expect("a1", w.txn(Op{F: Write, Key: "A1/a", Value: 3}, Op{F: Write, Key: to, Value: math.MaxInt64 - 1}), TxnOK{})
		transfer := Op{F: Transfer, Key: "A1/a", To: to, Value: 1}
		w.expect("a1", w.txn(transfer), TxnOK{})
		abort, _ := w.expect("a1", w.txn(transfer), CauseOverflow).(TxnAborted)
		if got := w.read("A1/a", to); got[0].Int != 2 || got[1].Int != math.MaxInt64 || abort.Key != to {
			t.Errorf("after %+v, the accounts hold %v", abort, got)
		}
	}
	sum := Aggregate{Spans: []Span{{"A1", "A2"}}}
	w.expect("a3", sum, wire.Precondition)
	w.expect("a1", w.txn(Op{F: Write, Key: "A1/z", Value: -2}), TxnOK{})
	w.run(2 * time.Second)
	w.expect("a3", sum, Aggregated{}) // only a partial sum overflows
}

func TestListsAndResultsAreLimited(t *testing.T) {
	w := newWorld(t, "")
	for _, key := range []string{"A1/l", "A2/l"} {
		for range listMax / stepsMax {
			w.expect("a1", w.txn(slices.Repeat(appends(0, key), stepsMax)...), TxnOK{})
		}
	}
	w.expect("a1", w.txn(appends(1, "A1/l")...), CauseLimit)
	reads := []Op{{F: Read, Key: "A1/l"}, {F: Read, Key: "A2/l"}}
	w.expect("a1", w.txn(reads...), TxnOK{})
	w.expect("a1", w.txn(slices.Repeat(reads[:1], 6)...), CauseLimit)
	w.expect("a1", w.txn(slices.Repeat(reads, 3)...), CauseLimit)
	w.run(2 * time.Second)
	w.expect("a3", Scan{Spans: make([]Span, 2)}, Scanned{})
	w.expect("a3", Scan{Spans: make([]Span, 3)}, wire.Precondition)
}

func TestLargeTransactionsLeaveRangeThatCanBeRestored(t *testing.T) {
	m := newReplica(newPaper())
	const total = 14 * stepsMax // more than a CBOR decoder accepts by default
	for first := 0; first < total; first += stepsMax {
		var ops []Op
		for i := max(first-100, 0); i < first+stepsMax; i++ {
			ops = append(ops, Op{F: Write, Key: fmt.Sprint("A1/", i), Value: int64(-i - first)})
		}
		if got := keys(slices.Repeat(ops, 2), m.holds); len(got) != len(ops) {
			t.Fatalf("%d steps have %d keys", len(ops), len(got))
		}
		m.write(slices.Repeat(ops, 2), 1, true)
	}
	g, sum := m.group, m.group.Sum()
	g.Load(nil, g.Save(nil))
	if g.Sum() != sum || g.ranges["A1"].store.keys != total {
		t.Error("the restored range differs")
	}
}

func TestFieldsOfFindAreIgnoredInOtherSteps(t *testing.T) {
	w := newWorld(t, "")
	for range 2 * digestEvery {
		w.expect("a1", w.txn(Op{F: Write, Key: "A1/k", Low: 1, Limit: 2}), TxnOK{})
	}
}

func TestNamesOfWaitListsDoNotCollide(t *testing.T) {
	parent, child := &machine{name: "A1"}, &machine{name: "A1\x00k"}
	if parent.outcome(ID{"k\x00s", 1}, nil) == child.outcome(ID{"s", 1}, nil) {
		t.Error("two transactions share a wait list")
	}
}

func TestConcurrentOrdersAreEachCarriedOut(t *testing.T) {
	w := newWorld(t, "")
	first, second := w.query("a1", Split{"W1/k"}), w.query("a1", Split{"W1/d"})
	w.run(time.Second)
	if *first == nil || *second == nil {
		t.Errorf("the splits got %v and %v", *first, *second)
	}
	first, second = w.query("a1", MoveRange{"A1", "B1"}), w.query("a1", MoveRange{"A1", "B2"})
	w.run(time.Second)
	if epoch := w.read("A1/k")[0].Epoch; *first != (Done{}) || *second != (Done{}) || epoch < 2 {
		t.Errorf("the moves got %#v and %#v, and the range has moved %d times", *first, *second, epoch)
	}
}

func TestOrderReachesRangeThatNewOwnerHasNotHeardOf(t *testing.T) {
	w := newWorld(t, "")
	w.expect("a1", Split{"A1/m"}, Done{})
	w.expect("a1", MoveRange{"A1", "B1"}, Done{})
	if got, _ := w.call("b1", Fence{"A1/z"}).(Fenced); got.Range != "A1/m" {
		t.Errorf("the fence got %+v", got)
	}
}

func TestRemovedMembersReferSendersToLeader(t *testing.T) {
	w := newWorld(t, "")
	for range 10 {
		w.call("b3", Members{Group: "B1", Out: []nodes.ID{"b1", "b2"}})
		w.run(200 * time.Millisecond)
	}
	for range 2 {
		w.run(4 * time.Second)
		w.expect("a1", w.txn(appends(1, "A1/k", "B1/k")...), TxnOK{})
		now, _ := w.call("c3", Scan{}).(Scanned)
		w.expect("c3", Scan{After: now.Watermark + 1}, Scanned{})
		must(t, w.c.PowerLoss(t.Context(), w.top.IDs()))
		for _, id := range w.top.IDs() {
			must(t, w.c.Boot(t.Context(), id))
		}
	}
}

func TestRemovedMemberFollowsLaterLeaders(t *testing.T) {
	w := newWorld(t, "")
	for _, order := range []any{Lead{"B1", "b1"}, Members{Group: "B1", Out: []nodes.ID{"b3"}}, Lead{"B1", "b2"}} {
		for range 5 {
			w.call("b1", order)
			w.run(200 * time.Millisecond)
		}
		w.expect("b1", order, Done{})
	}
	for range 6 { // under several coordinators
		w.expect("b3", w.txn(appends(1, "B1/k", "B2/k")...), TxnOK{})
		w.expect("b3", w.txn(appends(1, "A1/k", "B1/k")...), TxnOK{})
	}
}

func TestAnalyticsReplicaLeavesNodeWithFormerOwnersCopy(t *testing.T) {
	w := newWorld(t, "")
	removed := []nodes.ID{"a1"}
	for _, order := range []any{Members{Group: "A1", Out: removed}, Members{Group: "A2", Out: removed}} {
		for range 10 {
			w.call("a2", order)
			w.run(200 * time.Millisecond)
		}
		w.expect("a2", order, Done{})
	}
	w.expect("a2", MoveRange{"A1", "B1"}, Done{}) // so that no other range reveals the leader of group A1
	w.expect("a2", MoveRange{"A2", "A1"}, Done{})
	w.run(time.Second)
	n := w.c.Node("c3").(*replicated.Node)
	for range 10 { // outlasts the replies in flight
		n.Heard("A1", "a1")
		w.run(50 * time.Millisecond)
	}
	w.run(3 * time.Second)
	now, _ := w.call("c3", Scan{}).(Scanned)
	w.expect("c3", Scan{After: now.Watermark + 1}, Scanned{})
}

func TestReadWithForgottenNumberCannotSkipTooManyRows(t *testing.T) {
	w := newWorld(t, "")
	w.expect("a1", w.txn(writes(0, manyKeys, 1)...), TxnOK{})
	for range fingerprintsKept + 1 {
		w.expect("a1", w.txn(writes(0, 1, 1)...), TxnOK{})
	}
	finds := slices.Repeat([]Op{{F: Find, Key: "A1", To: "A2", Skip: manyKeys}}, skipsMax/manyKeys+1)
	w.expect("a1", Txn{"c1", 1, finds}, wire.Precondition)
}
