package queue

import (
	"context"
	"fmt"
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
	w.c.Call(client("B"), "b2", Promote{"A", "B"}, time.Second, func(any, bool) {})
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
	r := until[Reported](w, "A", 5*time.Second, Report{"A"})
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
	until[Committed](w, "A", time.Second, Commit{Home: "A", Group: "g", Member: "m", Generation: generations - 1, Shard: at.Shard, Seq: 1})
}

func TestALateDuplicateOfAForwardedPromotionIsIgnored(t *testing.T) {
	w := newWorld(t, "", 1)
	until[Done](w, "C", 5*time.Second, Promote{"A", "B"})
	w.run(time.Second)
	until[Done](w, "C", 5*time.Second, Promote{"A", "A"})
	w.run(time.Second)
	for generation, want := range []string{"A", "A", "B"} {
		w.ask("B", time.Second, forwardedPromotion{Home: "A", Generation: uint64(generation)})
		w.run(2 * time.Second)
		if d := until[Described](w, "A", time.Second, Describe{"A"}); d.Served != want {
			t.Errorf("after a request from generation %d, region %s serves the keyspace, want %s", generation, d.Served, want)
		}
	}
}

// The cut-off region may hold the directory's leader, which then does not know of the promotion either.
func TestCutOffRegionDoesNotRefuseASendThatItsSuccessorAppended(t *testing.T) {
	send := func(number uint64) Send {
		return Send{Home: "A", Key: "k", Producer: "p", Number: number, Values: []string{"v"}}
	}
	for voter := range 2 {
		w := newWorld(t, "", 2)
		leader := NewLayout(w.top).Group(Directory).Voters[voter]
		until[Done](w, "A", 5*time.Second, Lead{Group: Directory, Node: leader})
		w.run(2 * time.Second)
		until[SendOK](w, "A", time.Second, send(2))
		until[Refused](w, "A", time.Second, send(1))

		var links []nodes.Link
		for _, inside := range w.top.In("A") {
			for _, outside := range append(w.top.In("B"), w.top.In("C")...) {
				links = append(links, nodes.Link{From: inside, To: outside}, nodes.Link{From: outside, To: inside})
			}
		}
		_, err := w.c.Degrade(context.Background(), links, nodes.Quality{Cut: true})
		must(t, err)
		until[Done](w, "B", 10*time.Second, PromoteNow{"A", "B"})
		until[SendOK](w, "B", 5*time.Second, send(3))
		until[SendOK](w, "A", time.Second, send(4))
		if got, want := w.ask("A", time.Second, send(3)), (NotNow{Why: Unconfirmed}); got != want {
			t.Errorf("with %s leading the directory, the retry in region A got %#v, want %#v", leader, got, want)
		}
	}
}

func TestDirectoryConfirmsOnlyTheCurrentGeneration(t *testing.T) {
	d := Regimes{Keyspaces: []Keyspace{{Home: "A", Generation: 2, Region: "A"}}}
	for generation := range uint64(3) {
		if _, confirmed := d.confirm(confirmGeneration{"A", generation}).(Done); confirmed != (generation == 2) {
			t.Errorf("generation %d: confirmed = %t", generation, confirmed)
		}
	}
}
