package queue

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"faultlab/nodes"
)

// The directory must declare the offsets at which the serving region froze, however late the directory replies.
func TestPlannedPromotionLosesNothingWithSlowDirectory(t *testing.T) {
	w := newWorld(t, "", 1)
	for _, group := range []string{"A1", "A4"} { // a1 is about to lose its links to the directory's other voters
		until[Done](w, "A", 5*time.Second, Lead{group, "a2"})
	}
	w.run(2 * time.Second)
	var links []nodes.Link
	voters := NewLayout(w.top).Group(Directory).Voters
	for _, a := range voters {
		for _, b := range voters {
			if a != b {
				links = append(links, nodes.Link{From: a, To: b})
			}
		}
	}
	heal, err := w.c.Degrade(context.Background(), links, nodes.Quality{Cut: true})
	must(t, err)
	w.c.Call(client("B"), "b2", Promote{Home: "A", To: "B", Force: true}, time.Second, func(any, bool) {})
	acknowledged := 0
	for i := range 300 {
		w.c.Call(client("A"), "a2", Send{Home: "A", Key: fmt.Sprint("k", i%12), Producer: fmt.Sprint("p", i), Number: 1, Values: []string{"v"}}, time.Second, func(b any, _ bool) {
			if _, ok := b.(SendOK); ok {
				acknowledged++
			}
		})
		w.run(10 * time.Millisecond)
	}
	must(t, heal(context.Background()))
	w.run(4 * time.Second)
	r := until[Reported](w, "A", 5*time.Second, Report{Home: "A"})
	if r.Generation != 1 || w.reached["queue: a promotion declares what was copied"] > 0 {
		t.Errorf("generation %d; reached %v", r.Generation, w.reached)
	}
	for _, tail := range r.Tail {
		t.Errorf("%d of %d sends were acknowledged in %v and left behind", len(tail.Records), acknowledged, tail.Shard)
	}
}

// A consumer that knows of a promotion may contact a group in the old region that does not know of it.
func TestGroupRejectsConsumersOfLaterPromotion(t *testing.T) {
	w := newWorld(t, "", 1)
	at := until[SendOK](w, "A", 5*time.Second, Send{Home: "A", Key: "k", Producer: "p", Number: 1, Values: []string{"v"}})
	for _, request := range []any{
		Poll{Home: "A", Group: "g", Member: "m", Generation: generations + 1, Shard: at.Shard},
		Commit{Home: "A", Group: "g", Member: "m", Generation: generations + 1, Shard: at.Shard, Seq: 1},
	} {
		var answer any
		w.c.Call(client("A"), "a2", request, time.Second, func(b any, _ bool) { answer = b })
		w.run(time.Second)
		if _, later := answer.(NotNow); !later {
			t.Errorf("%T is answered with %#v", request, answer)
		}
	}
	until[Committed](w, "A", time.Second, Commit{Home: "A", Group: "g", Member: "m", Generation: 1, Shard: at.Shard, Seq: 1})
}

func TestALateDuplicateOfAForwardedPromotionIsIgnored(t *testing.T) {
	w := newWorld(t, "", 1)
	until[Done](w, "C", 5*time.Second, Promote{Home: "A", To: "B"})
	w.run(time.Second)
	until[Done](w, "C", 5*time.Second, Promote{Home: "A", To: "A"})
	w.run(time.Second)
	for generation, want := range []string{"A", "A", "B"} {
		w.ask("B", time.Second, forwardedPromotion{Home: "A", Generation: uint64(generation)})
		w.run(2 * time.Second)
		if d := until[Described](w, "A", time.Second, Describe{"A"}); d.Served != want {
			t.Errorf("after a request from generation %d, region %s serves the keyspace, want %s", generation, d.Served, want)
		}
	}
}

func numbered(number uint64) Send {
	return Send{Home: "A", Key: "k", Producer: "p", Number: number, Values: []string{"v"}}
}

// cutOff cuts all links between a region and the others.
func cutOff(t *testing.T, w *world, region string) {
	var links []nodes.Link
	for _, inside := range w.top.In(region) {
		for _, other := range w.top.IDs() {
			if !slices.Contains(w.top.In(region), other) {
				links = append(links, nodes.Link{From: inside, To: other}, nodes.Link{From: other, To: inside})
			}
		}
	}
	_, err := w.c.Degrade(context.Background(), links, nodes.Quality{Cut: true})
	must(t, err)
}

func TestSendIsRefusedOnlyIfNoRegionCanAppendIt(t *testing.T) {
	for what, prepare := range map[string]func(w *world){
		"the higher number is not mirrored yet": func(*world) {},
		"a mirror is cut off":                   func(w *world) { cutOff(t, w, "C") },
		"the successor has appended it": func(w *world) {
			cutOff(t, w, "A")
			until[Done](w, "B", 10*time.Second, PromoteNow{"A", "B"})
			until[SendOK](w, "B", 5*time.Second, numbered(3))
		},
	} {
		w := newWorld(t, "", 2)
		w.run(2 * time.Second)
		until[SendOK](w, "A", time.Second, numbered(2))
		until[Refused](w, "A", 2*time.Second, numbered(1))
		prepare(w)
		until[SendOK](w, "A", time.Second, numbered(4))
		if got, want := w.ask("A", time.Second, numbered(3)), (NotNow{Why: Unconfirmed}); got != want {
			t.Errorf("%s: the late send got %#v, want %#v", what, got, want)
		}
	}
}

func TestMirrorConfirmsNoRefusalAcrossAPromotion(t *testing.T) {
	layout := NewLayout(newWorld(t, "", 1).top)
	l := &leader{m: newMachine("", layout, layout.Group("B1"))}
	first := First("A")[0]
	l.m.shards[first].remember("p", run{2, 1, first, 1, ""}, 0)
	for _, c := range []struct {
		generation uint64
		surveyed   int
		want       bool
	}{{0, 0, true}, {1, 0, false}, {0, 1, false}} {
		l.m.regime("A").Generation = c.generation
		l.surveyed = map[string]int{"A": c.surveyed}
		if _, got := l.confirm(confirmPassed{first, 0, "p", 1}).(Done); got != c.want {
			t.Errorf("%+v: confirmed = %t", c, got)
		}
	}
}
