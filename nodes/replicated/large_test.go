package replicated_test

import (
	"io"
	"maps"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/raftlog"
	"faultlab/nodes/replicated"
)

// frozenLists writes its snapshots in the background. If aliased is set, the frozen state shares its map by mistake.
type frozenLists struct {
	plainLists
	aliased bool
}

func (l *frozenLists) Freeze(sessions []replicated.Session) func(io.Writer) {
	frozen := l.plainLists
	if !l.aliased {
		frozen.Lists = maps.Clone(l.Lists)
	}
	return func(w io.Writer) { w.Write(frozen.Save(sessions)) }
}

func freezingSystem(aliased bool) nodes.System {
	return system(func(d *replicated.Design) {
		d.Log = func(_ string, c *raftlog.Config) { c.PartBytes = 16 }
		d.New = func(bug string, _ replicated.Group) replicated.State {
			return &frozenLists{plainLists{lists{bug, map[string][]int64{}}}, aliased}
		}
	})
}

// addValues appends the values from 0 to n-1, one every 5 ms, and runs the cluster for 5 s.
func (w *world) addValues(n int64) error {
	for i := range n {
		w.c.After(time.Duration(i)*5*time.Millisecond, func() {
			w.c.Call(client, "a2", Add{List: "A/x", Value: i}, time.Second, func(any, bool) {})
		})
	}
	return w.c.Run(w.c.Now() + 5*time.Second)
}

func TestDivergentReplicaIsRepairedInParts(t *testing.T) {
	w := begin(t, freezingSystem(false), "differs")
	w.must(w.addValues(300))
	if w.reached["raft: half of a snapshot received"] != 1 {
		t.Errorf("reached %v", w.reached)
	}
	w.ask("a1", replicated.HandOver{Group: "A", Node: "a3"})
	if got := w.ask("a1", replicated.HandOver{Group: "A", Node: "a3"}); got != (replicated.Done{}) {
		t.Fatalf("the repaired replica does not lead: %v", got)
	}
	if shown := w.ask("a3", Show{List: "A/x"}).(Shown); len(shown.Values) != 300 || shown.Values[13] != 13 {
		t.Error(shown)
	}
}

func TestFrozenStateThatChangesIsDetected(t *testing.T) {
	err := begin(t, freezingSystem(true), "").addValues(300)
	if err == nil || !strings.Contains(err.Error(), "a frozen state changed") {
		t.Error(err)
	}
}

func TestRequestedSnapshotOfLargeStateIsAnsweredWhenWritten(t *testing.T) {
	w := begin(t, freezingSystem(false), "")
	w.ask("a1", Add{List: "A/" + strings.Repeat("x", 5<<20)})
	var reply any
	w.c.Call(client, "a1", replicated.Snapshot{Group: "A"}, time.Second, func(r any, _ bool) { reply = r })
	w.run(9 * time.Millisecond)
	if reply != nil || w.reached["raft: snapshot taken"] != 0 {
		t.Errorf("the snapshot was not written in the background: %v", reply)
	}
	w.run(time.Second)
	if reply != (replicated.Done{}) || w.reached["raft: snapshot taken"] != 1 {
		t.Errorf("got %v, and reached %v", reply, w.reached)
	}
}

func TestBatchAboveByteLimitIsDivided(t *testing.T) {
	const inFlight, queued = 8, 4
	for bytes, wantEntries := range map[int]int{1<<20 - 1<<10: 1, 1 << 20: 2} {
		w := begin(t, system(nil), "")
		links := []nodes.Link{{From: "a1", To: "a2"}, {From: "a1", To: "a3"}}
		heal, err := w.c.Degrade(t.Context(), links, nodes.Quality{Hold: true})
		w.must(err)
		for i := range inFlight + queued {
			list := "A/x"
			if i >= inFlight {
				list += strings.Repeat("x", bytes)
			}
			w.c.Call(client, "a1", Add{List: list}, time.Second, func(any, bool) {})
			w.run(5 * time.Millisecond)
		}
		w.must(heal(t.Context()))
		w.run(time.Second)
		if got := w.reached["replicated: requests shared an entry"]; got != wantEntries {
			t.Errorf("%d requests of %d bytes share %d entries, want %d", queued, bytes, got, wantEntries)
		}
	}
}
