package replicated_test

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
	"faultlab/nodes/replicated"
)

// A world is a simulated cluster, and what its nodes said.
type world struct {
	t       *testing.T
	c       *sim.Cluster
	events  []any
	reached map[string]int
}

func (w *world) Event(_ time.Duration, _ nodes.ID, event any) { w.events = append(w.events, event) }
func (w *world) Reached(_ nodes.ID, probe string)             { w.reached[probe]++ }
func (w *world) Log(time.Duration, nodes.ID, string)          {}

var client = nodes.Member{ID: "c1", Region: "A", Zone: "A1"}

func begin(t *testing.T, s nodes.System, bug string) *world { return beginOn(t, s, bug, 3) }

// beginOn starts a region of n nodes.
func beginOn(t *testing.T, s nodes.System, bug string, n int) *world {
	w := &world{t: t, reached: map[string]int{}}
	c, err := sim.Start(nodes.Spec{System: s, Bug: bug, Topology: topology(1, n), Seed: 1, Observer: w, Recode: true})
	if err != nil {
		t.Fatal(err)
	}
	w.c = c
	w.run(2 * time.Second)
	return w
}

func (w *world) run(d time.Duration) {
	w.t.Helper()
	if err := w.c.Run(w.c.Now() + d); err != nil {
		w.t.Fatal(err)
	}
}

// must fails the test if a fault could not be done.
func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) ask(at nodes.ID, body any) (reply any) {
	w.t.Helper()
	w.c.Call(client, at, body, time.Second, func(r any, _ bool) { reply = r })
	w.run(time.Second)
	return reply
}

func TestDivergentReplicaIsStoppedAndRepairedFromPeers(t *testing.T) {
	for _, leader := range []nodes.ID{"a1", "a3"} { // a3 is the one that differs
		w := begin(t, system(nil), "differs")
		for w.ask("a1", replicated.HandOver{Group: "A", Node: leader}) != (replicated.Done{}) {
		}
		for i := range int64(200) {
			w.c.Call(client, "a2", Add{List: "A/x", Value: i}, time.Second, func(any, bool) {})
			w.run(5 * time.Millisecond)
		}
		w.run(3 * time.Second)
		stopped := slices.ContainsFunc(w.events, func(e any) bool { d, ok := e.(replicated.Diverged); return ok && d.Group == "A" })
		if !stopped || w.reached["replicated: a replica was given the state of the others"] != 1 {
			t.Errorf("led by %s: stopped %v, reached %v", leader, stopped, w.reached)
		}
		sums := map[uint64]uint64{}
		var last replicated.StateDigest
		for _, e := range w.events {
			if d, ok := e.(replicated.StateDigest); ok && d.Index > 120 {
				if sum, known := sums[d.Index]; known && sum != d.Sum {
					t.Errorf("led by %s: states differ after entry %d", leader, d.Index)
				}
				sums[d.Index], last = d.Sum, d
			}
		}
		if last.Index < 190 {
			t.Errorf("led by %s: the last digest is of entry %d", leader, last.Index)
		}
		if shown := w.ask("a3", Show{List: "A/x"}).(Shown); len(shown.Values) != 200 || shown.Values[13] != 13 {
			t.Errorf("led by %s: %v", leader, shown)
		}
	}
}

func TestInvariantViolationNamesItsLocation(t *testing.T) {
	w := begin(t, system(nil), "")
	w.c.Call(client, "a1", Add{List: "A/x", Value: -1}, time.Second, func(any, bool) {})
	err := w.c.Run(w.c.Now() + time.Second)
	if err == nil || !strings.Contains(err.Error(), "a list holds what none may hold (list_test.go:") {
		t.Error(err)
	}
}

// plain are formats of a design's own.
type plain struct{}

func (plain) Encode(requests []any) []byte {
	switch r := requests[0].(type) {
	case Add:
		data, _ := json.Marshal(r)
		return append([]byte("add "), data...)
	case replicated.Agreed:
		data, _ := json.Marshal(r)
		return append([]byte("agr "), data...)
	}
	panic("no such request")
}

func (plain) Decode(entry []byte) []any {
	if string(entry[:4]) == "agr " {
		var a replicated.Agreed
		_ = json.Unmarshal(entry[4:], &a)
		return []any{a}
	}
	var a Add
	_ = json.Unmarshal(entry[4:], &a)
	return []any{a}
}

type savedLists struct {
	Lists    map[string][]int64
	Sessions []replicated.Session
}

type plainLists struct{ lists }

func (l *plainLists) Save(sessions []replicated.Session) []byte {
	data, _ := json.Marshal(savedLists{l.Lists, sessions})
	return data
}

func (l *plainLists) Load(_ nodes.Env, snapshot []byte) []replicated.Session {
	s := savedLists{}
	_ = json.Unmarshal(snapshot, &s)
	l.Lists = s.Lists
	return s.Sessions
}

// A design may keep the formats that its logs and snapshots have had: the disk holds them and no others.
func TestDesignMayUseCustomLogAndSnapshotFormats(t *testing.T) {
	w := begin(t, system(func(d *replicated.Design) {
		d.Entries, d.Batch = plain{}, 1
		d.New = func(string, replicated.Group) replicated.State {
			return &plainLists{lists{Lists: map[string][]int64{}}}
		}
	}), "")
	add := Add{Once: replicated.Once{Session: "s", Number: 7}, List: "A/x", Value: 5}
	if got := w.ask("a2", add); got != (Added{1}) {
		t.Fatal(got)
	}
	for _, id := range []nodes.ID{"a1", "a2", "a3"} {
		if got := w.ask(id, replicated.Snapshot{Group: "A"}); got != (replicated.Done{}) {
			t.Fatal(got)
		}
	}
	if got := w.ask("a2", Add{List: "A/x", Value: 6}); got != (Added{2}) {
		t.Fatal(got)
	}
	ids := []nodes.ID{"a1", "a2", "a3"}
	if err := w.c.PowerLoss(t.Context(), ids); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := w.c.SaveDisks(dir); err != nil {
		t.Fatal(err)
	}
	disk, err := os.ReadFile(filepath.Join(dir, "a2", "disk", "A"))
	if err != nil || !bytes.Contains(disk, []byte(`add {"list":"A/x","value":6}`)) || !bytes.Contains(disk, []byte(`{"Lists":{"A/x":[5]},"Sessions":[{"session":"s"`)) {
		t.Errorf("on disk is %q, %v", disk, err)
	}
	for _, id := range ids {
		if err := w.c.Boot(t.Context(), id); err != nil {
			t.Fatal(err)
		}
	}
	w.run(3 * time.Second)
	if got := w.ask("a3", add); got != (Added{1}) {
		t.Errorf("the session was lost: %v", got)
	}
	if got := w.ask("a3", Show{List: "A/x"}).(Shown); !slices.Equal(got.Values, []int64{5, 6}) {
		t.Error(got)
	}
}
