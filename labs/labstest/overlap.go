package labstest

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// fullCluster is a cluster that supports every fault, as every runtime does for built-in nodes.
type fullCluster interface {
	labs.Cluster
	nemesis.Links
	nemesis.Processes
	nemesis.Pauses
	nemesis.Clocks
	nemesis.Disks
}

// Meet tests overlapping faults and faults that must be refused, on one cluster. Tests of single faults do not cover these
// cases.
func Meet(t *testing.T, start func(nodes.Spec) (labs.Cluster, error)) {
	w := newWorld(t, start)
	c, can := w.c.(fullCluster)
	if !can {
		t.Fatal("the cluster does not support every fault")
	}
	ctx := context.Background()
	must := func(err error) {
		w.t.Helper()
		if err != nil {
			w.t.Fatal(err)
		}
	}
	harm := func(q nodes.Quality, l ...nodes.Link) (heal func()) {
		w.t.Helper()
		undo, err := c.Degrade(ctx, l, q)
		must(err)
		return func() {
			w.t.Helper()
			must(undo(ctx))
			must(undo(ctx))
		}
	}
	for _, meeting := range []struct {
		name string
		do   func()
	}{
		{"a link that is cut twice is cut until both are healed", func() {
			there, back := nodes.Link{From: "a1", To: "b1"}, nodes.Link{From: "b1", To: "a1"}
			heal, again := harm(nodes.Quality{Cut: true}, there, back), harm(nodes.Quality{Cut: true}, there)
			heal()
			if w.call("a1", ask{"b1"}, noReplyTimeout) != nil {
				w.t.Error("an answer came over a link that is still cut")
			}
			again()
		}},
		{"a request takes effect even if its reply is cut off", func() {
			heal := harm(nodes.Quality{Cut: true}, nodes.Link{From: "b1", To: "a1"})
			before := w.state("b1").Life
			if w.call("a1", ask{"b1"}, noReplyTimeout) != nil || w.state("b1").Life < before+2 {
				w.t.Error("a reply crossed a cut link, or the request did not cross the open direction")
			}
			heal()
		}},
		{"holding the replies to one client does not affect other links", func() {
			heal := harm(nodes.Quality{Hold: true}, nodes.Link{From: "a1", To: client.ID})
			heard := false
			w.c.Call(client, "a1", ask{}, longTimeout, func(_ any, ok bool) { heard = ok })
			if w.run(noReplyTimeout); heard {
				w.t.Error("a held reply arrived before the heal")
			}
			if !w.answered([]route{{"b1", "a1"}}) {
				w.t.Error("another link of the same node is clogged too")
			}
			heal()
			if !w.until(func() bool { return heard }) {
				w.t.Error("a held reply never arrived")
			}
		}},
		{"a fault on a node does not affect a client of the same name", func() {
			heal := harm(nodes.Quality{Cut: true}, nodes.Link{From: "a1", To: "b1"}, nodes.Link{From: "b1", To: "a1"})
			namesake, heard := nodes.Member{ID: "b1", Region: "A", Zone: "A1"}, false
			if !w.until(func() bool {
				w.c.Call(namesake, "a1", ask{}, noReplyTimeout, func(_ any, ok bool) { heard = heard || ok })
				w.run(noReplyTimeout)
				return heard
			}) {
				w.t.Error("the client is never answered")
			}
			heal()
		}},
		{"a kill ends a pause, and a second boot does nothing", func() {
			born := w.state("a1").Born
			must(c.Pause(ctx, "a1"))
			must(c.Kill(ctx, "a1"))
			must(c.Kill(ctx, "a1"))
			if w.call("a1", ask{}, noReplyTimeout) != nil {
				w.t.Error("a dead node answers")
			}
			must(c.Boot(ctx, "a1"))
			must(c.Boot(ctx, "a1"))
			must(c.Resume(ctx, "a1"))
			if now := w.state("a1"); now.Born == born || now.Boot != "restart" {
				w.t.Errorf("the node had booted at %d; its state is now %+v", born, now)
			}
		}},
		{"clock skew survives a kill", func() {
			before := w.look("b1")
			must(c.Skew(ctx, "b1", time.Hour, 0))
			must(c.Kill(ctx, "b1"))
			must(c.Boot(ctx, "b1"))
			if least, _ := gained(before, w.look("b1")); least < 59*time.Minute {
				w.t.Errorf("the node's clock is %s ahead", least)
			}
			must(c.Skew(ctx, "b1", 0, 0))
		}},
		{"stored data cannot be damaged while the node runs", func() {
			w.notes("b1", 1, note{Sync: true})
			if _, err := c.Damage(ctx, "b1", nodes.Damage{Form: nodes.Truncate}); err == nil {
				w.t.Error("the fault was accepted, want an error")
			}
		}},
		{"a node whose disk failed boots, even before its exit is noticed", func() {
			w.notes("b1", 1, note{Sync: true})
			heal, err := c.Damage(ctx, "b1", nodes.Damage{Form: nodes.FailedFsync})
			must(err)
			w.c.Call(client, "b1", note{Sync: true}, 10*time.Millisecond, func(any, bool) {})
			w.run(30 * time.Millisecond)
			must(heal(ctx))
			must(heal(ctx))
			must(c.Boot(ctx, "b1"))
			if now := w.state("b1"); now.Notes < 1 || now.Damaged {
				w.t.Errorf("after a failed fsync, the node's state is %+v", now)
			}
		}},
		{"a fault on an unknown node is refused", func() {
			_, links := c.Degrade(ctx, []nodes.Link{{From: "z1", To: "z2"}}, nodes.Quality{Cut: true})
			if links == nil || c.Kill(ctx, "z1") == nil || c.Pause(ctx, "z1") == nil {
				w.t.Error("the fault was accepted, want an error")
			}
		}},
		{"a node that panics is reported as broken, and boots again", func() {
			w.c.Call(client, "b1", die{}, time.Second, func(any, bool) {})
			err := w.c.Run(w.c.Now() + longTimeout)
			broken := (*nodes.Broken)(nil)
			if !errors.As(err, &broken) || broken.Node != "b1" || !strings.HasPrefix(broken.What, "panic: as it was told (witness.go:") {
				w.t.Fatalf("got the error %v, want the panic of b1", err)
			}
			must(c.Boot(ctx, "b1"))
		}},
	} {
		t.Run(meeting.name, func(t *testing.T) {
			w.t = t
			if !w.answered(w.ways()) {
				t.Fatal("some requests got no reply although no fault is active")
			}
			meeting.do()
			if !w.answered(w.ways()) {
				t.Error("some requests got no reply after all faults were healed")
			}
		})
	}
	w.t = t
}
