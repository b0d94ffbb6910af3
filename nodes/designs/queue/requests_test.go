package queue

import (
	"context"
	"math"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
	"faultlab/nodes/pack"
	"faultlab/nodes/wire"
)

// expect sends a request once, and checks the type of its reply.
func expect[T any](w *world, region string, request any) T {
	w.t.Helper()
	reply := w.ask(region, time.Second, request)
	typed, ok := reply.(T)
	if !ok {
		w.t.Errorf("%T%.40v got %#v, want a %T", request, request, reply, typed)
	}
	return typed
}

func anonymous(key string, number uint64, values ...string) Send {
	return Send{Home: "A", Key: key, Number: number, Values: values}
}

func TestReusedNumberIsRefused(t *testing.T) {
	w := newWorld(t, "", 2)
	check := func(when string, n uint64, at SendOK) {
		t.Log(when)
		if got := until[SendOK](w, "A", 3*time.Second, anonymous("yak", n, "a", "b")); got != at {
			t.Errorf("the retry got %v, want %v", got, at)
		}
		if got := expect[SendOK](w, "A", anonymous("yak", n+1, "b")); got.Seq != at.Seq+1 {
			t.Errorf("the retry of the second record got %v", got)
		}
		for _, other := range []Send{
			anonymous("yak", n, "a", "c"), anonymous("emu", n, "a", "b"), anonymous("yak", n+1, "a"),
			anonymous("yak", n, "a", "b", "c"), anonymous("yak", n-1, "z", "a"),
		} {
			expect[Refused](w, "A", other)
		}
	}
	expire := func(at SendOK) {
		generation := at.Shard.generation() * generations
		for _, s := range until[Described](w, "A", time.Second, Describe{"A"}).Shards {
			until[Records](w, "A", 3*time.Second, Poll{Generation: generation, Shard: s.Shard, After: s.End})
			expect[Committed](w, "A", Commit{Generation: generation, Shard: s.Shard, Seq: s.End})
		}
		w.run(time.Minute)
		expect[Gone](w, "A", Read{Shard: at.Shard})
	}
	heal := w.cut("A")
	at := expect[SendOK](w, "A", anonymous("yak", 2, "a", "b"))
	check("without mirrors", 2, at)
	must(t, heal(context.Background()))
	expire(at)
	check("after retention", 2, at)
	until[Done](w, "A", time.Second, Split{at.Shard.Range})
	check("in another group", 2, at)
	until[Done](w, "A", 5*time.Second, Promote{Home: "A", To: "B"})
	check("after a promotion", 2, at)

	at = expect[SendOK](w, "A", anonymous("yak", 9, "a", "b"))
	w.run(time.Second)
	expire(at)
	until[Done](w, "B", time.Second, Split{"A/0000-3fff"})
	for i := range GroupsPerRegion {
		until[Done](w, "B", 3*time.Second, Lead{name("B", i+1), "b1"})
		expect[Done](w, "B", Reload{name("B", i+1)})
	}
	check("from an archive in a snapshot", 9, at)
}

func TestReusedNumberBeyondWindowIsRefusedWhileRecordIsRetained(t *testing.T) {
	m := groupOf()
	for i := range uint64(2 * Window) {
		m.put(silent{}, new(anonymous("cat", i+1, "a")))
	}
	if _, refused := m.put(silent{}, new(anonymous("cat", 1, "b"))).(Refused); !refused {
		t.Error("the send was not refused")
	}
}

func TestSnapshotWithoutFingerprintsAgreesWithReplayedLog(t *testing.T) {
	m, loaded := groupOf(), groupOf()
	m.put(silent{}, new(anonymous("cat", 1, "dropped", "kept")))
	m.list[0].drop(2)
	saved := m.Save(nil)
	added := pack.Bytes(func(p *pack.Pack) {
		m.packPins(p)
		m.packSends(p, new(archiveCodec))
	})
	loaded.Load(silent{}, saved[:len(saved)-len(added)])
	for _, send := range []Send{anonymous("cat", 1, "dropped", "kept"), anonymous("cat", 2, "other")} {
		if got, want := loaded.put(silent{}, &send), m.put(silent{}, &send); got != want {
			t.Errorf("%v got %v, want %v", send, got, want)
		}
	}
	if loaded.list[0].digest(true) != m.list[0].digest(true) {
		t.Error("the checksums differ")
	}
}

func TestMirrorTakesNumberThatExpiredProducerUsesAgain(t *testing.T) {
	m := groupOf()
	s := m.newShard(successor(m.list[0].Shard, 1))
	s.remember("p", run{Number: 1, Count: 1, Shard: m.list[0].Shard, Seq: 1}, 0)
	s.add(Record{Producer: "p", Number: 1}, 0)
	s.recognize(&s.producers, 0, s.Lines.len)
	m.checkShard(s)
}

func TestTailRecordWithReusedNumberDoesNotCountAsResent(t *testing.T) {
	w := newWorld(t, "", 2)
	heal := w.cut("A")
	expect[SendOK](w, "A", anonymous("cat", 1, "a"))
	expect[SendOK](w, "A", anonymous("cat", 2, "b"))
	until[Done](w, "B", 10*time.Second, PromoteNow{"A", "B"})
	until[SendOK](w, "B", time.Second, anonymous("cat", 1, "other"))
	must(t, heal(context.Background()))
	w.run(3 * time.Second)
	until[Refused](w, "A", 3*time.Second, Resend{"A"})
	if tail := expect[Reported](w, "A", Report{Home: "A"}).Tail[0]; len(tail.Resent) != 1 || tail.Resent[0] != 1 {
		t.Errorf("the tail is %+v", tail)
	}
}

func TestUnissuedGenerationLocksNoMemberOut(t *testing.T) {
	w := newWorld(t, "", 2)
	for _, s := range First("A") {
		for _, generation := range []uint64{2, 999, generations - 1} {
			expect[Refused](w, "B", Poll{Home: "A", Group: "g", Generation: generation, Shard: s})
			expect[Refused](w, "A", Commit{Home: "A", Group: "g", Generation: generation, Shard: s})
		}
		expect[NotNow](w, "A", Commit{Home: "A", Group: "g", Generation: math.MaxUint64, Shard: s})
		assigned := expect[Assigned](w, "A", Join{"A", "g", "m"})
		expect[Records](w, "A", Poll{Home: "A", Group: "g", Generation: assigned.Generation, Shard: s})
	}
}

func TestImpossibleRequestsAreRefused(t *testing.T) {
	w := newWorld(t, "", 2)
	long := strings.Repeat("n", maxNameBytes+1)
	for _, request := range []any{
		Promote{Home: "A", To: "Z"}, PromoteNow{"", "A"}, Report{Home: "Z"}, Resend{}, Reconcile{"a"}, SnapshotNow{"A5"}, Reload{},
		Lead{}, Lead{"A1", "b1"}, Split{"A/0005-0005"}, Split{"A/3fff-0000"}, Split{"Z/0000-3fff"}, Merge{}, Flip{},
		Merge{"A/c000-ffff", "A/0000-3fff"}, Merge{"A/0000-3fff", "B/4000-7fff"},
		Join{"A", long, "m"}, Leave{"A", "g", long}, Poll{Group: long}, Commit{Group: long}, Deliver{"A", []string{""}},
		anonymous(long, 1, "v"), anonymous("k", 1, make([]string, maxValues+1)...),
		anonymous(long[1:], 1, make([]string, 1000)...),
	} {
		if e := expect[wire.Error](w, "C", request); e.Code != wire.Malformed {
			t.Errorf("a %T got %v", request, e)
		}
	}
	for _, request := range []any{
		Reload{"A1"}, Read{Shard: Shard{"A/0000-3fff", 0}}, Commit{Shard: Shard{"A/0000-0001", 1}},
	} {
		expect[Refused](w, "C", request)
	}
	expect[Records](w, "A", Read{Shard: First("A")[0], After: math.MaxUint64})
	expect[SendOK](w, "A", anonymous(long[1:], 1<<62, strings.Repeat("v", 1<<20), ""))
}

func TestMissingShardIsRefusedLikeImpossibleShard(t *testing.T) {
	w := newWorld(t, "", 2)
	want := expect[Refused](w, "A", Read{Shard: Shard{"A/0000-3fff", 0}})
	for _, request := range []any{Poll{Home: "A"}, Commit{Home: "A"}, Read{}} {
		if got := expect[Refused](w, "A", request); got != want {
			t.Errorf("a %T got %v, want %v", request, got, want)
		}
	}
}

func TestSplitsAndMergesStopAtLastEpoch(t *testing.T) {
	w := &world{t: t, reached: map[string]int{}, sums: map[Cursor]uint64{}}
	w.top.Members = []nodes.Member{{ID: "a1", Region: "A"}}
	c, err := sim.Start(nodes.Spec{System: System(), Topology: w.top, Seed: 1, Observer: w})
	must(t, err)
	w.c = c
	w.run(time.Second)
	for range lastEpoch / 2 {
		until[Done](w, "A", time.Second, Split{"A/4000-7fff"})
		until[Done](w, "A", time.Second, Merge{"A/4000-5fff", "A/6000-7fff"})
	}
	expect[Refused](w, "A", Split{"A/4000-7fff"})
	until[Refused](w, "A", time.Second, Merge{"A/0000-3fff", "A/4000-7fff"})
	until[Refused](w, "A", time.Second, Merge{"A/4000-7fff", "A/8000-bfff"})
	expect[SendOK](w, "A", anonymous("hen", 1, "v"))
}

func TestMirrorsLearnThatLargeShardDroppedRecords(t *testing.T) {
	m := groupOf()
	for i := range uint64(2 * maxLines / maxValues) {
		m.At(i + 1)
		m.put(silent{}, new(anonymous("cat", 1+i*maxValues, make([]string, maxValues)...)))
		m.check()
	}
}

func TestPullOfLargeRecordsIsBoundedAndKeepsSendsWhole(t *testing.T) {
	m := groupOf()
	value := strings.Repeat("v", m.tuning.transferBytes/3+1)
	for i := range uint64(5) {
		m.put(silent{}, new(anonymous("cat", 1+2*i, value, value)))
	}
	reloadState(m)
	r := m.brought(&Pull{Keyspaces: groupOf().wanted("A")}, 1)
	if got := len(r.last[0].Shards[0].Records); got != 4 || !r.more {
		t.Errorf("the reply has %d records", got)
	}
}

func TestCommitOfUnknownShardGetsReplyWhenAllRemoteLeadersHaveMoved(t *testing.T) {
	w := newWorld(t, "", 1)
	w.top.RoundTrips = []nodes.RoundTrip{{A: "A", B: "C", Time: 120 * time.Millisecond}}
	c, err := sim.Start(nodes.Spec{System: System(), Topology: w.top, Seed: 1, Observer: w})
	must(t, err)
	w.c = c
	for i := range GroupsPerRegion {
		g := NewLayout(w.top).Group(name("A", i+1))
		until[Done](w, "A", 5*time.Second, Lead{g.Name, g.Voters[1]})
	}
	must(t, c.Kill(context.Background(), "c1"))
	must(t, c.Boot(context.Background(), "c1"))
	var reply any
	c.Call(client("C"), "c1", Commit{Shard: Shard{"A/0000-1fff", 2}}, 2*time.Second, func(b any, _ bool) { reply = b })
	w.run(2 * time.Second)
	if _, rejected := reply.(NotNow); !rejected {
		t.Errorf("the reply is %#v", reply)
	}
}
