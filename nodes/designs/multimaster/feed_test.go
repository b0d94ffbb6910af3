package multimaster

import (
	"math"
	"slices"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

func TestReplicaNeverShowsPartOfInterruptedCopy(t *testing.T) {
	for name, interrupt := range map[string]func(*world){
		"crash": func(w *world) { w.restart("a1") },
		"split": func(w *world) { w.query("a1", Split{numbered(manyKeys / 2)}) },
		"move":  func(w *world) { w.query("a1", MoveRange{"A1", "A2"}) },
	} {
		t.Run(name, func(t *testing.T) {
			w := largeWorld(t)
			w.c.Watch(func(_, _ nodes.ID, message any) {
				if p, _ := message.(Pulled); len(p.Changes) > 10 {
					t.Errorf("a part has %d changes", len(p.Changes))
				}
			})
			w.shuffle()
			w.restart("c3")
			w.run(time.Millisecond)
			w.until(func() bool { return w.store("c3").replica.has.Len() > 1000 })
			interrupt(w)
			query, answers := Aggregate{Spans: []Span{{}}}, 0
			for range 10 {
				if got, ok := w.call("c3", query).(Aggregated); ok {
					answers++
					query.After = got.Watermark + 1
					if got.Count != manyKeys || got.Sum != 100*manyKeys {
						t.Fatalf("got %+v", got)
					}
				}
			}
			if answers < 6 {
				t.Errorf("the watermark rose %d times", answers)
			}
		})
	}
}

func TestReplicaFollowsWritesThatOutrunRetention(t *testing.T) {
	w := tunedWorld(t, System(), "", 1, map[string]int64{"feed-retention": 32})
	for round := range int64(100) {
		w.query("a1", w.txn(writes(0, 100, round)...))
		w.run(50 * time.Millisecond)
	}
	got, _ := w.call("a3", Aggregate{Spans: []Span{{}}}).(Aggregated)
	kept := len(w.store("a1").machine("A1").feed.changes)
	versions := len(w.store("a3").replica.has.get(numbered(0)).value.earlier)
	if got.Sum < 70*100 || kept > 2000 || versions > 4 {
		t.Errorf("the replica shows %+v and keeps %d versions; the feed keeps %d changes", got, versions, kept)
	}
}

func TestReplicasGetOnlyNewValuesAfterAppendSplitAndMove(t *testing.T) {
	w := newWorld(t, "")
	w.expect("a1", w.txn(slices.Repeat(appends(1, "A1/l"), 1000)...), TxnOK{})
	w.run(2 * time.Second)
	w.c.Watch(func(_, _ nodes.ID, message any) {
		if p, _ := message.(Pulled); len(p.Changes) > 0 && len(p.Changes[0].List) > 1 {
			t.Errorf("the list was sent again, as of entry %d of %s", p.Index, p.Group)
		}
	})
	w.complete(Split{"A1/k"}, MoveRange{"A1/l", "B1"})
	w.run(2 * time.Second)
	w.expect("a1", w.txn(appends(2, "A1/l")...), TxnOK{})
	w.run(2 * time.Second)
	if got := w.call("c3", Scan{Spans: []Span{{}}}).(Scanned).Pages[0][0].List; len(got) != 1001 || got[1000] != 2 {
		t.Errorf("the replica's list has %d values", len(got))
	}
}

func TestLongQueryReadsOneWatermarkInTurns(t *testing.T) {
	r := &replica{has: newTable[row]()}
	n := &node{replica: r}
	const keys = 3*turnKeys + 1
	for i := range keys {
		r.put(Change{Key: numbered(i), Mark: 1, N: 1, Int: 1})
	}
	r.running = []cursor{{mark: 1, spans: []Span{{}}}}
	var reply any
	for r.mark = 1; reply == nil; r.mark++ {
		r.put(Change{Key: numbered(keys - 1), Mark: r.mark + 1, N: r.mark + 1, Int: 7})
		reply = n.read(&r.running[0])
	}
	if reply != (Aggregated{1, keys, keys}) || r.mark != 5 {
		t.Errorf("got %+v after %d turns", reply, r.mark-1)
	}
}

func TestConcurrentLongQueriesAreAnswered(t *testing.T) {
	w := largeWorld(t)
	w.run(3 * time.Second)
	sum, scan := w.query("a3", Aggregate{Spans: make([]Span, 9)}), w.query("a3", Scan{Spans: make([]Span, 9)})
	w.run(time.Second)
	if (*sum).(Aggregated).Count != 9*manyKeys || len(slices.Concat((*scan).(Scanned).Pages...)) != 9*manyKeys {
		t.Error("a query missed or repeated keys")
	}
}

func TestQueryMayRecountALimitedNumberOfKeys(t *testing.T) {
	w := largeWorld(t)
	w.run(3 * time.Second)
	const most = 1 + recountsMax/manyKeys
	for _, spans := range []int{most, most + 1} {
		reply := w.query("a3", Aggregate{Spans: make([]Span, spans)})
		w.run(time.Second)
		if _, counted := (*reply).(Aggregated); *reply == nil || counted != (spans == most) {
			t.Errorf("%d overlapping spans: %v", spans, *reply)
		}
	}
}

func TestLongQueriesBeyondTheLimitAreRefused(t *testing.T) {
	w := largeWorld(t)
	w.run(3 * time.Second)
	var replies []*any
	for range 2 * runningMax {
		replies = append(replies, w.query("a3", Aggregate{Spans: make([]Span, 1+2*turnKeys/manyKeys)}))
	}
	w.run(time.Second)
	answered := 0
	for _, reply := range replies {
		if _, counted := (*reply).(Aggregated); counted {
			answered++
		} else if *reply == nil {
			t.Fatal("a query got no reply")
		}
	}
	if answered < runningMax || answered == len(replies) {
		t.Errorf("%d of %d concurrent queries were answered", answered, len(replies))
	}
}

func TestPullOutOfBoundsGetsAtMostOneWindow(t *testing.T) {
	m := newReplica(newPaper())
	m.n().partBytes = 512
	for i := range uint64(2) {
		apply(newPaper(), m, 2+i, &command{Kind: execute, ID: ID{"s", 1 + i}, Ops: writes(0, 100, 1)})
	}
	for _, skip := range []int{0, -1000, math.MaxInt} {
		env := &replicated.Counted{Env: newPaper(), To: "b1"}
		m.n().onPull(env, "b1", Pull{Range: "A1", Group: "A1", After: 2, Skip: skip, Parts: math.MaxInt})
		if env.Sent > m.n().windowParts {
			t.Errorf("the pull got %d parts", env.Sent)
		}
	}
}

func TestFeedForgetsReaderWithoutAnotherPull(t *testing.T) {
	env := newPaper()
	m := newReplica(env)
	m.feed.keepFor(reader{"b1", 1, env.Now().Add(-2 * readerTimeout)})
	apply(env, m, 2, &command{Kind: execute, ID: ID{"s", 1}, Ops: writes(0, manyKeys, 1)})
	if kept := len(m.feed.changes); kept > 2*m.n().keptChanges {
		t.Errorf("the feed keeps %d changes", kept)
	}
}
