package queue

import (
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
)

func TestRegionThatMissedPromotionGivesNoFinalReply(t *testing.T) {
	w := newWorld(t, "", 1)
	whole := First("A")[0].Range
	merge := Merge{"A/4000-5fff", "A/6000-7fff"}
	until[Done](w, "A", 5*time.Second, Split{whole})
	heal := w.cut("A")
	expect[SendOK](w, "A", numbered(1))
	until[Done](w, "B", 10*time.Second, Promote{Home: "A", To: "B", Force: true})
	for _, request := range []any{
		Promote{Home: "A", To: "A"}, PromoteNow{"A", "A"}, Split{whole}, merge, Report{Home: "A"}, Resend{"A"}, Reconcile{"A"},
	} {
		reply := w.await("A", request)
		if _, pending := reply.(NotYet); !pending {
			t.Errorf("%T got %#v", request, reply)
		}
	}
	must(t, heal(t.Context()))
	until[Done](w, "A", 10*time.Second, Promote{Home: "A", To: "A"})
	if p := w.promoted["A2"]; p.Region != "A" {
		t.Errorf("the failback is done, but the promotions are %v", w.promoted)
	}
}

func TestDeposedLeaderGivesNoFinalReplyToMerge(t *testing.T) {
	f := &failover{world: newWorld(t, "", 1)}
	until[Done](f.world, "A", 5*time.Second, Lead{"A1", "a1"})
	f.degrade([]nodes.ID{"a1"}, []nodes.ID{"a2", "a3"}, nodes.Quality{Cut: true})
	if reply := f.ask("A", time.Second, Merge{"A/0000-1fff", "A/2000-3fff"}); reply == any(Done{}) {
		t.Error("a leader without a quorum replied done")
	}
}

func TestPromotionThatCannotCompleteLeavesKeyspaceWorking(t *testing.T) {
	for group, lost := range map[string][]nodes.ID{Directory: {"b1", "c1"}, "C1": {"c1", "c3"}} {
		for _, request := range []any{Promote{Home: "A", To: "C"}, PromoteNow{"A", "C"}} {
			f := newFailover(t, 0)
			f.wipe(lost...)()
			var last any
			for range 25 {
				f.c.Call(client("C"), "c2", request, time.Second, func(reply any, _ bool) { last = reply })
				f.run(200 * time.Millisecond)
			}
			if no, _ := last.(NotYet); !strings.Contains(no.Why, group) {
				t.Errorf("without group %s, %T got %#v", group, request, last)
			}
			f.run(10 * time.Second)
			if gap := max(f.longestGap, f.c.Now()-f.lastAck); gap > 200*time.Millisecond {
				t.Errorf("without group %s, %T stopped sends for %v", group, request, gap)
			}
			if f.reached["queue: a promotion declares what was copied"] > 0 {
				t.Errorf("without group %s, %T pinned offsets that nothing can release", group, request)
			}
		}
	}
}

func TestSendToFrozenGroupNamesTheFreeze(t *testing.T) {
	f := newFailover(t, 0)
	until[Done](f.world, "B", 10*time.Second, Lead{Directory, "b1"})
	f.holdRequestsToDirectory(f.top.In("A")...)
	f.strandTakeover()
	f.run(5 * time.Second)
	for _, region := range f.top.Regions() {
		if no := until[NotNow](f.world, region, 3*time.Second, numbered(1)); !strings.Contains(no.Why, "is frozen") {
			t.Errorf("the send in region %s got %q", region, no.Why)
		}
	}
}

// await sends a request to the first node of a region, and waits up to 5 s for the reply.
func (w *world) await(region string, request any) any {
	return w.awaitFor(region, 5*time.Second, request)
}

func (w *world) awaitFor(region string, wait time.Duration, request any) (reply any) {
	ended := false
	w.c.Call(client(region), w.top.In(region)[0], request, wait, func(b any, _ bool) { reply, ended = b, true })
	for !ended {
		w.run(10 * time.Millisecond)
	}
	return reply
}

// patiently repeats await for up to 20 s, until the reply is a T.
func patiently[T any](f *failover, region string, request any) {
	f.t.Helper()
	var last any
	for end := f.c.Now() + 20*time.Second; f.c.Now() < end; f.run(100 * time.Millisecond) {
		last = f.await(region, request)
		if _, is := last.(T); is {
			return
		}
	}
	f.t.Errorf("in region %s, %T got %#v", region, request, last)
}

func TestFinalRepliesArriveOverSlowLinks(t *testing.T) {
	for _, delay := range []time.Duration{300 * time.Millisecond, 500 * time.Millisecond} {
		f := &failover{world: newWorld(t, "", 1)}
		until[Done](f.world, "A", 5*time.Second, Lead{Directory, "a1"})
		f.degrade(f.top.In("A"), append(f.top.In("B"), f.top.In("C")...), nodes.Quality{Delay: delay})
		f.degrade(f.top.In("B"), f.top.In("C"), nodes.Quality{Delay: delay})
		f.run(5 * time.Second)
		patiently[Done](f, "C", Split{First("C")[0].Range})
		patiently[Reported](f, "C", Report{Home: "C"})
		patiently[Done](f, "C", Promote{Home: "B", To: "C"})
		patiently[Done](f, "C", RemoveRegion{"B"})
	}
}

func TestRepeatedRequestDoesNotUndoLaterPromotion(t *testing.T) {
	f := &failover{world: newWorld(t, "", 1)}
	until[Done](f.world, "B", 10*time.Second, PromoteNow{"A", "B"})
	f.run(time.Second)
	release := f.holdRequestsToDirectory("b2")
	f.c.Call(client("B"), "b2", PromoteNow{"A", "B"}, time.Second, func(any, bool) {})
	until[Done](f.world, "C", time.Second, PromoteNow{"A", "C"})
	release()
	f.run(5 * time.Second)
	if p, undone := f.promoted["A3"]; undone {
		t.Errorf("the earlier request promoted region %s again", p.Region)
	}
}
