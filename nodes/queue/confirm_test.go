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
	until[Done](w, "B", 10*time.Second, Promote{"A", "B"})
	for _, request := range []any{
		Promote{"A", "A"}, PromoteNow{"A", "A"}, Split{whole}, merge, Report{Home: "A"}, Resend{"A"}, Reconcile{"A"},
	} {
		expect[NotYet](w, "A", request)
	}
	must(t, heal(t.Context()))
	until[Done](w, "A", 10*time.Second, Promote{"A", "A"})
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
		for _, request := range []any{Promote{"A", "C"}, PromoteNow{"A", "C"}} {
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
