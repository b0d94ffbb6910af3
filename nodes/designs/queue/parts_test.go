package queue

import (
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
	"faultlab/nodes/pack"
)

// tunedWorld returns a world with the given knobs, without automatic splits, and with 120 ms between regions A and C.
func tunedWorld(t *testing.T, knobs map[string]int64) *world {
	w := newWorld(t, "", 1)
	knobs["split-rate"] = math.MaxInt32
	w.top.Knobs = knobs
	w.top.RoundTrips = []nodes.RoundTrip{{A: "A", B: "C", Time: 120 * time.Millisecond}}
	c, err := sim.Start(nodes.Spec{System: System(), Topology: w.top, Seed: 1, Observer: w})
	must(t, err)
	w.c = c
	w.run(3 * time.Second)
	return w
}

// originAndMirror returns the machines of groups A1 and B1, which transfer parts of 512 bytes.
func originAndMirror() (origin, mirror *machine) {
	l := NewLayout(nodes.Topology{
		Members: []nodes.Member{{ID: "a1", Region: "A"}, {ID: "b1", Region: "B"}},
		Knobs:   map[string]int64{"transfer-bytes": 512},
	})
	return newMachine("", l, l.Group("A1")), newMachine("", l, l.Group("B1"))
}

func values(n, bytes int) []string { return slices.Repeat([]string{strings.Repeat("v", bytes)}, n) }

func TestDistantMirrorFollows40000RecordsPerSecond(t *testing.T) {
	w := tunedWorld(t, map[string]int64{})
	for i := range 150 { // one every 10 ms
		expect[SendOK](w, "A", Send{"A", "cat", fmt.Sprint("p", i), 1, values(400, 100)})
	}
	w.run(300 * time.Millisecond)
	if end := expect[Records](w, "C", Read{Shard: First("A")[0], After: math.MaxUint64}).End; end != 60_000 {
		t.Errorf("the mirror ends at %d", end)
	}
	if w.reached["queue: a part of a pull was late or lost"] == 0 {
		t.Error("no parts were reordered")
	}
}

func TestMirrorResumesAfterAnyLostPart(t *testing.T) {
	for lost := range 6 {
		origin, mirror := originAndMirror()
		s := origin.list[0]
		origin.At(5)
		for i := range uint64(3) {
			origin.put(silent{}, new(anonymous("cat", 1+2*i, values(2, 300)...)))
			origin.sinks["A"].deliver(values(1, 600+int(i)), "")
		}
		child := birth{Location{Shard{s.Range, 2}, 2}, []Location{{s.Shard, 1}}}
		(&seal{Shard: s.Shard, Births: []birth{child}}).apply(silent{}, origin)
		mirror.regime("A").known = 5
		for round := range 2 {
			r := origin.brought(&Pull{Keyspaces: mirror.wanted("A")}, windowParts)
			parts := append(r.earlier, r.last)
			if round == 0 {
				parts = slices.Delete(parts, lost, lost+1)
			}
			for _, part := range parts {
				(&copied{From: "A", Keyspaces: part}).apply(silent{}, mirror)
			}
		}
		if got := mirror.list[0]; got.sum() != s.sum() || !got.Sealed || mirror.sinks["A"].names.size != 3 {
			t.Errorf("without part %d the mirror ends at %d (sealed: %t)", lost, got.end(), got.Sealed)
		}
	}
}

func TestReplyToPullEndsWithItsWindow(t *testing.T) {
	for bytes, want := range map[int]int{600: windowParts, windowBytes / 16: 16} {
		origin, mirror := originAndMirror()
		for i := range uint64(2 * want) {
			origin.put(silent{}, new(anonymous("cat", 1+i, values(1, bytes)...)))
		}
		if r := origin.brought(&Pull{Keyspaces: mirror.wanted("A")}, windowParts); len(r.earlier)+1 != want {
			t.Errorf("records of %d bytes fill %d parts, want %d", bytes, len(r.earlier)+1, want)
		}
	}
}

func TestBacklogStarvesNeitherSinkNorOtherKeyspace(t *testing.T) {
	for _, bytes := range []int{600, windowBytes} {
		origin, mirror := originAndMirror()
		origin.regime("B").Region, mirror.regime("B").Region = "A", "A"
		origin.sort()
		for i := range uint64(min(2*windowParts, 3*windowBytes/bytes)) {
			for _, home := range []string{"A", "B"} {
				origin.put(silent{}, &Send{home, "cat", "p", 1 + i, values(1, bytes)})
				origin.sinks[home].deliver(values(1, 600+int(i)), "")
			}
		}
		r := origin.brought(&Pull{Keyspaces: mirror.wanted("A")}, windowParts)
		for _, part := range append(r.earlier, r.last) {
			(&copied{From: "A", Keyspaces: part}).apply(silent{}, mirror)
		}
		for _, s := range mirror.list {
			if names := mirror.sinks[s.home].names.size; s.end() == 0 || names == 0 || len(r.earlier) >= windowParts {
				t.Errorf("%d parts brought %s %d names and %d records", len(r.earlier)+1, s.home, names, s.end())
			}
		}
	}
}

func TestMirrorPausesUnlessOriginHasMore(t *testing.T) {
	w := tunedWorld(t, map[string]int64{"mirror-interval": int64(time.Second), "transfer-bytes": 512})
	for i, step := range []struct {
		sends    int
		wait     time.Duration
		mirrored uint64
	}{{1, 300 * time.Millisecond, 1}, {2, 300 * time.Millisecond, 1}, {0, time.Second, 3}, {1, 300 * time.Millisecond, 4}} {
		for k := range step.sends {
			expect[SendOK](w, "A", anonymous("cat", uint64(1+2*i+k), values(1, 600)...))
		}
		w.run(step.wait)
		if end := expect[Records](w, "B", Read{Shard: First("A")[0]}).End; end != step.mirrored {
			t.Errorf("after step %d the mirror ends at %d, want %d", i, end, step.mirrored)
		}
	}
}

func TestPackedReplyToAPullKeepsEveryField(t *testing.T) {
	update := Update{After: 5, Records: []Record{{Producer: "p", Number: 6, Key: "k", Value: "v"}}, End: 7, Sealed: true, First: 8}
	sent := Pulled{"g", "f", 1, []Brought{{"A", 2, true, 3, []Update{update}, 4, []string{"n"}}}, 9, []byte("entry"), true}
	var got Pulled
	pack.Share(pack.Bytes(sent.PackMessage), got.PackMessage)
	if !reflect.DeepEqual(got, sent) {
		t.Errorf("got %+v, want %+v", got, sent)
	}
}
