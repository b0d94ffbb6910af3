package queue

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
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
