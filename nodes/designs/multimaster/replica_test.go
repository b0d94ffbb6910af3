package multimaster

import (
	"fmt"
	"testing"
	"time"

	"faultlab/nodes"
)

// query asks an analytics replica.
func (w *world) query(at nodes.ID, body any) *any {
	reply := new(any)
	w.c.Call(home, at, body, 2*time.Second, func(body any, _ bool) { *reply = body })
	return reply
}

// A transaction across all regions repeatedly moves one unit between two accounts, while ranges move and split and an
// analytics replica loses its memory. No replica shows half a transaction, or a shorter list at a higher watermark. In
// the end, every replica shows all writes.
func TestAReplicaShowsWholeTransactionsInOneOrder(t *testing.T) {
	w := newWorld(t, "")
	ctx := t.Context()
	const rounds = 60
	funded, _ := w.ask("a1", 2*time.Second, Op{F: Write, Key: "A1/a", Value: rounds}, Op{F: Write, Key: "C1/a"})
	w.run(2 * time.Second)
	if _, ok := (*funded).(TxnOK); !ok {
		t.Fatalf("funding: %v", *funded)
	}
	spans := []Span{{"A1/a", "A1/a\x00"}, {"C1/a", "C1/a\x00"}}
	replicas := []nodes.ID{"a3", "b3", "c3"}
	type sight struct {
		at    uint64
		moved int64
	}
	var sights []sight
	answers := 0
	for i := range rounds {
		w.ask("a1", time.Second, Op{F: Transfer, Key: "A1/a", To: "C1/a", Value: 1})
		switch i {
		case 10:
			w.query("b1", MoveRange{Range: "C1", To: "B2"})
		case 20:
			w.query("c1", Split{At: "A1/a"})
		case 30:
			must(t, w.c.Kill(ctx, "b3"))
			must(t, w.c.Boot(ctx, "b3"))
		}
		var replies []*any
		for _, at := range replicas {
			replies = append(replies, w.query(at, Scan{Spans: spans, Limit: 1}))
		}
		w.run(400 * time.Millisecond)
		for k, r := range replies {
			a, ok := (*r).(Scanned)
			if !ok || len(a.Pages[0]) == 0 {
				continue
			}
			answers++
			from, to := a.Pages[0][0].Int, int64(0)
			if len(a.Pages[1]) > 0 {
				to = a.Pages[1][0].Int
			}
			if from+to != rounds {
				t.Fatalf("%s shows %d and %d as of %d, of %d in all", replicas[k], from, to, a.Watermark, rounds)
			}
			for _, s := range sights {
				if s.at <= a.Watermark && s.moved > to || s.at >= a.Watermark && s.moved < to {
					t.Fatalf("%s shows %d moved as of %d, and %d were as of %d", replicas[k], to, a.Watermark, s.moved, s.at)
				}
			}
			sights = append(sights, sight{a.Watermark, to})
		}
	}
	if answers < 2*rounds {
		t.Errorf("only %d of %d queries were answered", answers, 3*rounds)
	}
	w.run(4 * time.Second)
	done := w.read("C1/a")[0].Int
	for _, at := range replicas {
		r := w.query(at, Aggregate{Spans: spans[1:]})
		w.run(time.Second)
		if a, ok := (*r).(Aggregated); !ok || a.Sum != done || a.Count != 1 {
			t.Errorf("%s ends with %+v, want %d in one key", at, *r, done)
		}
	}
}

// Updates to an analytics replica may be duplicated, delayed and reordered. An older version never replaces a newer
// one.
func TestAnOlderVersionNeverReplacesANewerOne(t *testing.T) {
	r := &replica{has: newTable[row](), mark: 2}
	for _, c := range []Change{{Key: "k", Mark: 1, N: 1}, {Key: "k", Mark: 3, N: 3}, {Key: "k", Mark: 3, N: 2}, {Key: "k", Mark: 3, N: 4}, {Key: "k", Mark: 5, N: 5}} {
		r.put(c)
	}
	var got []string
	k := r.has.get("k").value
	for _, v := range append(k.earlier, k.latest) {
		got = append(got, fmt.Sprint(v.mark, "/", v.n))
	}
	if s := fmt.Sprint(got); s != "[1/1 3/4 5/5]" {
		t.Errorf("versions %s: want the last one of each mark from the watermark's on", s)
	}
}

func TestChangeFeedReportsTrimmedPosition(t *testing.T) {
	const keptChanges = 8
	f := &feed{}
	for i := range uint64(2*keptChanges + 1) {
		f.changes = append(f.changes, written{cell: &cell{n: i + 1, at: i + 1}})
	}
	f.trim(keptChanges + 1)
	if f.since < keptChanges {
		t.Error("a feed answers for what it has forgotten")
	}
	list, ok := f.changes[f.upTo(keptChanges):], f.since <= keptChanges
	if !ok || len(list) != keptChanges+1 || list[0].n != keptChanges+1 {
		t.Errorf("after the last one forgotten: %v, %d changes", ok, len(list))
	}
}

// The old owner's leader is also a member of the new owner, so it answers pulls without a redirect, even after its removal.
func TestAReplicaFollowsARangeToItsNewGroup(t *testing.T) {
	w := newWorld(t, "")
	for _, request := range []any{
		Lead{Group: "A1", Node: "a1"},
		MoveRange{Range: "A1", To: "A2"},
		Members{Group: "A2", Out: []nodes.ID{"a1"}},
		Txn{Session: "s", Number: 1, Ops: []Op{{F: Write, Key: "A1/a", Value: 7}}},
	} {
		w.query("a2", request)
		w.run(3 * time.Second)
	}
	reply := w.query("b3", Aggregate{Spans: []Span{{"A1/a", "A1/b"}}})
	w.run(time.Second)
	if got, _ := (*reply).(Aggregated); got.Sum != 7 {
		t.Errorf("got %+v, want the sum 7", *reply)
	}
}
