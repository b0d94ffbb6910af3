package multimaster

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"faultlab/nodes/wire"
)

func appends(value int64, keys ...string) (ops []Op) {
	for _, key := range keys {
		ops = append(ops, Op{F: Append, Key: key, Value: value})
	}
	return ops
}

func TestReusedNumberIsRefusedAndRetryIsNot(t *testing.T) {
	w := newWorld(t, "")
	shapes := [][]string{{"A2/k"}, {"A1/k", "A2/k"}, {"A2/k", "B1/k"}} // each has another coordinator
	for _, first := range shapes {
		for _, second := range shapes {
			session := fmt.Sprint(first, second)
			for range 2 {
				w.expect("a1", Txn{session, 1, appends(1, first...)}, TxnOK{})
				w.expect("b1", Txn{session, 1, appends(2, second...)}, CauseReused)
			}
		}
	}
	if got := w.read("A2/k")[0].List; !slices.Equal(got, slices.Repeat([]int64{1}, 9)) {
		t.Errorf("the list is %v", got)
	}
}

func TestOldNumberIsAbortedOnlyIfItNeverCommitted(t *testing.T) {
	w := newWorld(t, "")
	txn := func(number uint64, value int64) Txn { return Txn{"s", number, appends(value, "A1/k")} }
	const last = 2 * (fingerprintsKept + 2)
	for number := uint64(2); number <= last; number += 2 {
		w.expect("a1", txn(number, 1), TxnOK{})
	}
	w.expect("a1", Split{"A1/b"}, Done{})
	w.expect("a1", MoveRange{"A1/k", "A2"}, Done{})
	w.expect("a1", txn(last-2*repliesKept, 1), TxnOK{})
	w.expect("a1", txn(4, 2), CauseStaleSession)
	w.expect("a1", txn(3, 1), CauseStaleSession)
	w.expect("a1", txn(4, 1), wire.Timeout)
	w.expect("a1", txn(2, 1), wire.Timeout)
}

func TestRetryOfSearchAfterSplitGetsOriginalReply(t *testing.T) {
	w := newWorld(t, "")
	ops := append(appends(1, "A1/a"), Op{F: Find, Key: "A1/a", To: "A1/z"})
	w.expect("a1", Txn{"s", 1, ops}, TxnOK{})
	w.expect("a1", Split{"A1/m"}, Done{})
	w.expect("a1", Txn{"s", 1, ops}, TxnOK{})
	w.expect("a1", Txn{"s", 2, ops}, CauseFind)
}

// Bursts of transactions share a session and three numbers, and each is sent twice, while ranges split and move.
func TestRepliesAreTrueWhenNumbersCollide(t *testing.T) {
	keys := []string{"A1/a", "A1/z", "A2/a", "B1/a", "B2/a", "W1/a"}
	for seed := range uint64(3) {
		w, random := worldOf(t, System(), "", seed), rand.New(rand.NewPCG(seed, 1))
		var txns []Txn
		replies := map[int][]any{}
		for burst := range 40 {
			for range 6 {
				i, txn := len(txns), Txn{Session: fmt.Sprint(burst), Number: 1 + random.Uint64N(3)}
				for _, k := range random.Perm(len(keys))[:1+random.IntN(3)] {
					txn.Ops = append(txn.Ops, appends(int64(i), keys[k])...)
				}
				txns = append(txns, txn)
				for range 2 {
					w.c.After(time.Duration(random.IntN(400))*time.Millisecond, func() {
						w.c.Call(home, w.top.IDs()[random.IntN(9)], txn, 2*time.Second, func(reply any, ok bool) {
							if ok {
								replies[i] = append(replies[i], kindOfReply(reply))
							}
						})
					})
				}
			}
			if key := keys[random.IntN(len(keys))]; burst%4 == 3 {
				w.query("a1", []any{Split{key}, MoveRange{key, "A2"}}[random.IntN(2)])
			}
			w.run(time.Second)
		}
		w.run(3 * time.Second)
		lists := w.read(keys...)
		for i, txn := range txns {
			applied := 0
			for _, r := range lists {
				applied += len(slices.DeleteFunc(slices.Clone(r.List), func(v int64) bool { return v != int64(i) }))
			}
			for _, reply := range append(replies[i], kindOfReply(w.call("a1", txn))) {
				_, aborted := reply.(Cause)
				if aborted && applied > 0 || !aborted && (applied != len(txn.Ops) || !reflect.DeepEqual(reply, TxnOK{})) {
					t.Fatalf("seed %d: %v got %#v, and %d steps were applied", seed, txn, reply, applied)
				}
			}
		}
	}
}

func TestAbortDoesNotReleasePartOfAnotherCoordinator(t *testing.T) {
	env := newPaper()
	m, id := newReplica(env), ID{"s", 1}
	for i, c := range []command{
		{Kind: prepare, Coordinator: "S1", Ops: appends(1, "A1/k")},
		{Kind: prepare, Coordinator: "S2", Ops: appends(2, "A1/other")},
		{Kind: resolve, Coordinator: "S2"},
		{Kind: resolve, Coordinator: "S1", Commit: true, Mark: 1},
	} {
		c.ID, c.Attempt, c.Checked = id, 1, true
		apply(env, m, uint64(2+i), &c)
	}
	if got := fmt.Sprint(shown(&m.store)); got != "map[A1/k:[1] 0]" {
		t.Errorf("the range holds %s", got)
	}
}

// One replica replays unchecked entries, and another loads the snapshot that an earlier release took after them.
func TestOldLogAndOldSnapshotGiveStateThatClientsSaw(t *testing.T) {
	env := newPaper()
	replayed, loaded := newReplica(env), newReplica(env)
	overflow := []Op{
		{F: Write, Key: "A1/a", Value: 1}, {F: Write, Key: "A1/b", Value: math.MaxInt64},
		{F: Transfer, Key: "A1/a", To: "A1/b", Value: 1},
	}
	apply(env, replayed, 2, &command{Kind: resolve, ID: ID{"s", 1}, Attempt: 1, Coordinator: "S1"})
	apply(env, replayed, 3, &command{Kind: execute, ID: ID{"s", 1}, Ops: overflow})
	apply(env, replayed, 4, &command{Kind: execute, ID: ID{"s", 2}, Ops: appends(1, "A1/b")})
	old := replayed.save()
	old.Usage = nil
	loaded.load(marshal(old), 4)
	for _, m := range []*machine{replayed, loaded} {
		apply(env, m, 5, &command{Kind: execute, ID: ID{"s", 2}, Ops: appends(1, "A1/b"), Checked: true})
		apply(env, m, 6, &command{Kind: execute, ID: ID{"s", 3}, Ops: overflow, Checked: true})
		if c := m.store.get("A1/b").value; c.value != math.MinInt64 || len(c.list) != 1 {
			t.Errorf("the range holds %v", shown(&m.store))
		}
		if _, perhaps := m.recall(ID{"s", 1}, overflow); !perhaps {
			t.Error("a retry of an old transaction would be reported as aborted")
		}
	}
	if !bytes.Equal(replayed.state(), loaded.state()) || replayed.sum() != loaded.sum() {
		t.Error("the replicas differ")
	}
}

func TestCommitOfPartLostInOldLogCanBeResent(t *testing.T) {
	env := newPaper()
	m := newReplica(env)
	for i, c := range []command{
		{Kind: prepare, Coordinator: "S1", Ops: appends(1, "A1/k")},
		{Kind: resolve, Coordinator: "S2"},
		{Kind: resolve, Coordinator: "S1", Commit: true, Mark: 9},
		{Kind: resolve, Coordinator: "S1", Commit: true, Mark: 9, Checked: true},
	} {
		c.ID, c.Attempt = ID{"s", 1}, 1
		apply(env, m, uint64(2+i), &c)
	}
	defer func() {
		if recover() == nil {
			t.Error("a new commit without a part broke no invariant")
		}
	}()
	apply(env, m, 6, &command{Kind: resolve, ID: ID{"s", 2}, Coordinator: "S1", Commit: true, Mark: 9, Checked: true})
}

func TestLargeReplyIsKeptOnlyUntilNextTransaction(t *testing.T) {
	w := newWorld(t, "")
	large := w.txn(append(slices.Repeat(appends(1, "A1/l"), replyKeptMax/4), Op{F: Read, Key: "A1/l"})...)
	w.expect("a1", large, TxnOK{})
	w.expect("a1", large, TxnOK{})
	w.expect("a1", w.txn(appends(2, "A1/l")...), TxnOK{})
	w.expect("a1", large, wire.Timeout)
}
