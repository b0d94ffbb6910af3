package queue

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A failover is a world in which a client of region A sends to its keyspace every 50 ms.
type failover struct {
	*world
	acknowledged []SendOK
	lastAck      time.Duration
	longestGap   time.Duration // between two acknowledgements
}

// newFailover returns a failover in which region C lacks the given number of records. It mirrors about 2,000 per second.
func newFailover(t *testing.T, backlog uint64) *failover {
	f := &failover{world: tunedWorld(t, map[string]int64{"mirror-batch": 5})}
	heal := f.cut("C")
	for n := uint64(0); n < backlog; n += 5 {
		f.c.Call(client("A"), "a1", Send{"A", "cat", "p", n + 1, values(5, 1)}, time.Second, func(any, bool) {})
		f.run(time.Millisecond)
	}
	must(t, heal(context.Background()))
	f.lastAck = f.c.Now()
	f.load(0)
	return f
}

func (f *failover) load(i int) {
	send := Send{"A", []string{"cat", "hen"}[i%2], fmt.Sprint("load", i), 1, values(1, 1)}
	f.c.Call(client("A"), f.top.In("A")[i%3], send, time.Second, func(answer any, _ bool) {
		if ok, is := answer.(SendOK); is {
			f.acknowledged = append(f.acknowledged, ok)
			f.longestGap = max(f.longestGap, f.c.Now()-f.lastAck)
			f.lastAck = f.c.Now()
		}
	})
	f.c.After(50*time.Millisecond, func() { f.load(i + 1) })
}

// request repeats the request to promote region C for a time, in which the promotion must not complete.
func (f *failover) request(d time.Duration) {
	f.t.Helper()
	for end := f.c.Now() + d; f.c.Now() < end; f.run(200 * time.Millisecond) {
		f.c.Call(client("C"), "c2", Promote{Home: "A", To: "C"}, time.Second, func(any, bool) {})
	}
	if len(f.promoted) > 0 {
		f.t.Fatalf("the promotion did not wait: %v", f.promoted)
	}
}

// finish completes the promotion, and checks that it left no record out.
func (f *failover) finish() {
	f.t.Helper()
	if until[Done](f.world, "C", time.Minute, Promote{Home: "A", To: "C"}).Lossy {
		f.t.Error("the reply says that records may be left out")
	}
	f.run(3 * time.Second)
	for _, tail := range until[Reported](f.world, "A", 10*time.Second, Report{Home: "A"}).Tail {
		f.t.Errorf("%d records of %v were left out", len(tail.Records), tail.Shard)
	}
	if last := f.acknowledged[len(f.acknowledged)-1]; last.Shard.generation() != 1 {
		f.t.Errorf("the last send went to %v", last.Shard)
	}
}

// links returns the links between two sets of nodes, in both directions.
func links(some, others []nodes.ID) (all []nodes.Link) {
	for _, a := range some {
		for _, b := range others {
			if a != b {
				all = append(all, nodes.Link{From: a, To: b}, nodes.Link{From: b, To: a})
			}
		}
	}
	return all
}

func (f *failover) degrade(some, others []nodes.ID, q nodes.Quality) (heal func()) {
	undo, err := f.c.Degrade(context.Background(), links(some, others), q)
	must(f.t, err)
	return func() { must(f.t, undo(context.Background())) }
}

func (f *failover) kill(ids ...nodes.ID) (restart func()) {
	for _, id := range ids {
		must(f.t, f.c.Kill(context.Background(), id))
	}
	return func() {
		for _, id := range ids {
			must(f.t, f.c.Boot(context.Background(), id))
		}
	}
}

// runUntil runs the cluster until a node reaches a probe.
func (f *failover) runUntil(probe string) {
	f.t.Helper()
	for end := f.c.Now() + 5*time.Second; f.reached[probe] == 0; f.run(time.Millisecond) {
		if f.c.Now() > end {
			f.t.Fatalf("no node reached %q", probe)
		}
	}
}

func TestPlannedPromotionWaitsForBacklogWithoutStoppingSends(t *testing.T) {
	f := newFailover(t, 20_000)
	var progress []uint64
	for range 7 {
		f.request(time.Second)
		progress = append(progress, expect[NotYet](f.world, "A", Promote{Home: "A", To: "C"}).Behind)
	}
	if len(slices.Compact(progress)) < 5 {
		t.Errorf("the replies show no progress: %v", progress)
	}
	if f.longestGap > 200*time.Millisecond {
		t.Errorf("sends stopped for %v while the mirror was far behind", f.longestGap)
	}
	f.finish()
	if f.longestGap > 2*time.Second {
		t.Errorf("sends stopped for %v", f.longestGap)
	}
}

func TestPlannedPromotionWaitsWhileServingRegionAnswers(t *testing.T) {
	cut := nodes.Quality{Cut: true}
	for name, inject := range map[string]func(f *failover) (heal func()){
		"one group does not answer": func(f *failover) func() {
			return f.degrade([]nodes.ID{"a2"}, f.top.In("C"), cut)
		},
		"the serving groups have no leader": func(f *failover) func() { return f.kill("a2", "a3") },
		"the mirrors have no leader":        func(f *failover) func() { return f.kill("c1", "c3") },
		"only the driver is cut off from the serving region": func(f *failover) func() {
			return f.degrade([]nodes.ID{"c2"}, f.top.In("A"), cut)
		},
		"the new region is cut off": func(f *failover) func() {
			return f.degrade(f.top.In("C"), append(f.top.In("A"), f.top.In("B")...), cut)
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFailover(t, 2000)
			heal := inject(f)
			f.request(8 * time.Second)
			heal()
			f.finish()
		})
	}
}

func TestPlannedPromotionCompletesOverSlowLinks(t *testing.T) {
	f := newFailover(t, 0)
	heal := f.degrade(f.top.In("A"), f.top.In("C"), nodes.Quality{Delay: 800 * time.Millisecond})
	f.run(5 * time.Second)
	patiently[Done](f, "C", Promote{Home: "A", To: "C"})
	heal()
	f.finish()
}

// holdRequestsToDirectory delays the requests of some nodes to the directory, except probes, until release is called.
func (f *failover) holdRequestsToDirectory(from ...nodes.ID) (release func()) {
	undo, err := f.c.DegradeSelected(context.Background(), links(from, f.top.IDs()), nodes.Quality{Hold: true},
		func(_ nodes.Link, body any) bool {
			r, is := body.(replicated.Relay)
			return is && r.Group == Directory && r.Sort() != "probe_directory"
		})
	must(f.t, err)
	return func() { must(f.t, undo(context.Background())) }
}

// strandTakeover stops the node that runs a promotion while its Takeover is in flight. The Takeover arrives when release is
// called.
func (f *failover) strandTakeover() (release func()) {
	f.run(3 * time.Second)
	release = f.holdRequestsToDirectory("c2")
	f.c.Call(client("C"), "c2", Promote{Home: "A", To: "C"}, time.Second, func(any, bool) {})
	f.runUntil("queue: a promotion declares all there is")
	f.run(time.Second)
	f.kill("c2")()
	return release
}

func TestDirectoryRefusesTakeoverAfterSendsResumed(t *testing.T) {
	f := newFailover(t, 0)
	release := f.strandTakeover()
	f.run(3 * time.Second)
	if f.c.Now()-f.lastAck > 200*time.Millisecond {
		t.Errorf("no send has succeeded since %v", f.lastAck)
	}
	release()
	f.run(time.Second)
	if len(f.promoted) > 0 {
		t.Errorf("the late Takeover was accepted: %v", f.promoted)
	}
	f.finish()
}

func TestFreezeOutlastsLeadersUntilDirectoryDecides(t *testing.T) {
	f := newFailover(t, 0)
	until[Done](f.world, "B", 10*time.Second, Lead{Directory, "b1"})
	releaseRevocations := f.holdRequestsToDirectory(append(f.top.In("A"), "c1", "c3")...)
	releaseTakeover := f.strandTakeover()
	f.kill(f.top.In("A")...)()
	f.run(15 * time.Second)
	releaseTakeover()
	f.run(time.Second)
	releaseRevocations()
	if len(f.promoted) == 0 {
		t.Error("the late Takeover was refused")
	}
	f.finish()
}

func TestPromotionIsAbandonedWhenClientStopsAsking(t *testing.T) {
	f := newFailover(t, 0)
	heal := f.degrade([]nodes.ID{"a1"}, f.top.In("C"), nodes.Quality{Cut: true})
	f.request(time.Second)
	f.run(7 * time.Second)
	heal()
	f.run(5 * time.Second)
	if len(f.promoted) > 0 || f.longestGap > 200*time.Millisecond {
		t.Errorf("promoted: %v; sends stopped for %v", f.promoted, f.longestGap)
	}
	f.finish()
}

func TestComparisonMayWaitLongForItsRepair(t *testing.T) {
	w := newWorld(t, "", 1)
	l := w.c.Node("b1").(*replicated.Node).Beside().(*node).machine("B1").lead
	l.group.Wait(comparing("A"), replicated.Asker{}, Compare{"A"})
	l.comparing["A"] = &comparison{}
	w.run(40 * time.Second)
	delete(l.comparing, "A")
	defer func() {
		if recover() == nil {
			t.Error("a request that no comparison will answer went unnoticed")
		}
	}()
	l.checkWaiting(silent{})
}

func TestReplySaysWhetherPromotionMayHaveLeftRecordsOut(t *testing.T) {
	f := newFailover(t, 0)
	check := func(request any, lossy bool) {
		t.Helper()
		first := until[Done](f.world, "B", 10*time.Second, request)
		f.kill(f.top.In("B")...)()
		if again := until[Done](f.world, "B", 10*time.Second, request); first.Lossy != lossy || again != first {
			t.Errorf("%#v got %+v, and %+v after a restart", request, first, again)
		}
		f.run(5 * time.Second)
	}
	check(Promote{Home: "A", To: "A"}, false)
	check(Promote{Home: "A", To: "C"}, false)
	check(PromoteNow{"A", "A"}, true)
	f.cut("A")
	check(Promote{Home: "A", To: "B", Force: true}, true)
}

func TestPromotionFromUnreachableRegionIsRefusedUnlessForced(t *testing.T) {
	for _, gateway := range []string{"B", "C"} {
		f := &failover{world: newWorld(t, "", 1)}
		f.degrade(f.top.In("A"), f.top.In("B"), nodes.Quality{Cut: true})
		at := expect[SendOK](f.world, "A", anonymous("cat", 1, "v", "w"))
		f.run(2 * time.Second)
		f.kill(f.top.In("A")...)
		no := until[Refused](f.world, gateway, 5*time.Second, Promote{Home: "A", To: "B"})
		if !strings.Contains(no.Why, "region C has and region B lacks: 2") {
			t.Errorf("the reason is %q", no.Why)
		}
		no = until[Refused](f.world, gateway, 5*time.Second, Promote{Home: "A", To: "C"})
		if strings.Contains(no.Why, "region B has") {
			t.Errorf("the reason is %q", no.Why)
		}
		f.run(10 * time.Second)
		if len(f.promoted) > 0 {
			t.Fatalf("a refused promotion completed: %v", f.promoted)
		}
		until[Done](f.world, gateway, 5*time.Second, Promote{Home: "A", To: "C", Force: true})
		if got := until[Records](f.world, "C", time.Second, Read{Shard: at.Shard}).Records; len(got) != 2 {
			t.Errorf("region C has the records %v", got)
		}
	}
}

func TestRefusedPromotionDoesNotResume(t *testing.T) {
	f := newFailover(t, 0)
	heal := f.cut("A")
	until[Refused](f.world, "C", 5*time.Second, Promote{Home: "A", To: "C"})
	must(t, heal(t.Context()))
	f.run(5 * time.Second)
	if len(f.promoted) > 0 {
		t.Fatalf("the promotion completed: %v", f.promoted)
	}
	f.finish()
}

func TestUnforcedRequestDoesNotProlongAForcedPromotion(t *testing.T) {
	f := newFailover(t, 0)
	f.degrade([]nodes.ID{"a1"}, f.top.In("C"), nodes.Quality{Cut: true})
	f.c.Call(client("C"), "c2", Promote{Home: "A", To: "C", Force: true}, time.Second, func(any, bool) {})
	f.request(7 * time.Second)
	f.cut("A")
	f.request(5 * time.Second)
}

// A new consumer group joins every 20 ms until the promotion has completed.
func TestPlannedPromotionKeepsEveryGroupThatHasJoined(t *testing.T) {
	f := &failover{world: newWorld(t, "", 1)}
	var joined []string
	for i := 0; len(f.promoted) == 0; i++ {
		if i == 1000 {
			t.Fatal("the promotion did not complete")
		}
		group := fmt.Sprint("g", i)
		f.c.Call(client("A"), "a1", Join{"A", group, "m"}, time.Second, func(answer any, _ bool) {
			if _, is := answer.(Assigned); is {
				joined = append(joined, group)
			}
		})
		f.c.Call(client("C"), "c2", Promote{Home: "A", To: "C"}, time.Second, func(any, bool) {})
		f.run(20 * time.Millisecond)
	}
	f.run(3 * time.Second)
	if len(joined) == 0 {
		t.Fatal("no group has joined")
	}
	for _, s := range until[Described](f.world, "C", 3*time.Second, Describe{"A"}).Shards {
		for _, group := range joined {
			if !slices.ContainsFunc(s.Cursors, func(c Reading) bool { return c.Group == group }) {
				t.Fatalf("shard %v has forgotten the group %s", s.Shard, group)
			}
		}
	}
}
