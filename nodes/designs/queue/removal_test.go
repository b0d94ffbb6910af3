package queue

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
)

// smallQuota returns a world whose quota is full after one large send, and whose records expire within seconds.
func smallQuota(t *testing.T) *failover {
	return &failover{world: tunedWorld(t, map[string]int64{
		"quota-bytes": 10_000, "retention": int64(time.Second), "clock-step": int64(time.Second),
	})}
}

// wipe gives nodes empty disks, and returns a function that starts them.
func (f *failover) wipe(ids ...nodes.ID) (restart func()) {
	restart = f.kill(ids...)
	for _, id := range ids {
		must(f.t, f.c.Wipe(f.t.Context(), id))
	}
	return restart
}

// fill makes keyspace C exceed the quota with a record that consumer group g has polled. It returns the record's commit.
func (f *failover) fill(number uint64) Commit {
	at := until[SendOK](f.world, "C", 10*time.Second, Send{"C", "cat", "p", number, values(1, 20_000)})
	generation := until[Assigned](f.world, "C", 5*time.Second, Join{"C", "g", "m"}).Generation
	until[Records](f.world, "C", 5*time.Second, Poll{Group: "g", Generation: generation, Shard: at.Shard, After: at.Seq - 1})
	return Commit{Group: "g", Generation: generation, Shard: at.Shard, Seq: at.Seq}
}

// expectFull checks the reason for which the given regions refuse sends to their own keyspaces, in each of their groups.
func (f *failover) expectFull(reason string, regions ...string) {
	f.t.Helper()
	for _, region := range regions {
		for _, key := range []string{"cat", "hen", "owl"} {
			if no := expect[NotNow](f.world, region, Send{region, key, "late", 1, values(1, 1)}); !strings.Contains(no.Why, reason) {
				f.t.Errorf("region %s refuses key %s with %q, want %q", region, key, no.Why, reason)
			}
		}
	}
}

func TestQuotaRefusalNamesConsumerGroup(t *testing.T) {
	f := smallQuota(t)
	f.fill(1)
	f.run(5 * time.Second)
	f.expectFull(`consumer group "g" has not committed`, "A", "B", "C")
}

func TestRemovalOfLostRegionFreesTheQuota(t *testing.T) {
	for name, lose := range map[string]func(f *failover) (afterFailover func()){
		"down": func(f *failover) func() { f.kill("a1", "a2", "a3"); return func() {} },
		"two disks empty": func(f *failover) func() {
			intact, empty := f.kill("a1"), f.wipe("a2", "a3")
			return func() { intact(); empty() }
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := smallQuota(t)
			restart := lose(f)
			until[Refused](f.world, "B", 10*time.Second, RemoveRegion{"A"}) // it still serves its keyspace
			until[Done](f.world, "B", 10*time.Second, Promote{Home: "A", To: "B", Force: true})
			restart()
			until[Committed](f.world, "C", 5*time.Second, f.fill(2))
			f.run(8 * time.Second)
			f.expectFull("region A has not mirrored", "B", "C")

			until[Done](f.world, "B", 10*time.Second, RemoveRegion{"A"})
			f.kill("b1", "b2", "b3", "c1", "c2", "c3")()
			until[Done](f.world, "C", 10*time.Second, RemoveRegion{"A"})
			for number := uint64(3); number < 6; number++ {
				until[Committed](f.world, "C", 5*time.Second, f.fill(number))
			}
			until[SendOK](f.world, "B", 10*time.Second, numbered(2))
			until[Refused](f.world, "B", 5*time.Second, numbered(1)) // no mirror in A has to confirm that
			until[Done](f.world, "C", 10*time.Second, Promote{Home: "A", To: "C"})
		})
	}
}

func TestRemovedRegionResendsItsTailButIsNeverPromoted(t *testing.T) {
	f := smallQuota(t)
	heal := f.cut("A")
	expect[SendOK](f.world, "A", numbered(1))
	until[Done](f.world, "B", 10*time.Second, Promote{Home: "A", To: "B", Force: true})
	until[Done](f.world, "B", 10*time.Second, RemoveRegion{"A"})
	commit := f.fill(1)
	until[Committed](f.world, "C", 5*time.Second, commit)
	f.run(5 * time.Second)
	f.ask("A", time.Second, PromoteNow{"C", "A"}) // region A does not know of its removal yet
	must(t, heal(t.Context()))
	f.run(5 * time.Second)
	for _, request := range []any{
		Promote{Home: "A", To: "A"}, PromoteNow{"C", "A"}, Read{Shard: commit.Shard}, Describe{"C"}, Reconcile{"C"},
	} {
		expect[Refused](f.world, "A", request)
	}
	if len(f.promoted) != 1 {
		t.Errorf("the promotions are %v", f.promoted)
	}
	until[Done](f.world, "A", 10*time.Second, Resend{"A"})
	if tail := until[Reported](f.world, "A", 5*time.Second, Report{Home: "A"}).Tail; len(tail) != 1 || len(tail[0].Resent) != 1 {
		t.Errorf("the tail is %+v", tail)
	}
}

func TestDirectoryRefusesTakeoverOfRegionThatWasRemovedMeanwhile(t *testing.T) {
	f := newFailover(t, 0)
	until[Done](f.world, "B", 10*time.Second, Promote{Home: "C", To: "B"})
	until[Done](f.world, "B", 10*time.Second, Lead{Directory, "b1"})
	releaseRevocations := f.holdRequestsToDirectory(append(f.top.In("A"), "c1", "c3")...)
	releaseTakeover := f.strandTakeover()
	until[Done](f.world, "B", 10*time.Second, RemoveRegion{"C"})
	releaseTakeover()
	f.run(time.Second)
	releaseRevocations()
	if p, promoted := f.promoted["A1"]; promoted {
		t.Errorf("the late Takeover was accepted: %v", p)
	}
	until[SendOK](f.world, "A", 5*time.Second, numbered(1))
}

func TestLastRegionRunsAloneAndCannotBeRemoved(t *testing.T) {
	f := smallQuota(t)
	for _, region := range []string{"A", "B"} {
		restart := f.wipe(f.top.In(region)...)
		until[Done](f.world, "C", 20*time.Second, Promote{Home: region, To: "C", Force: true})
		until[Done](f.world, "C", 10*time.Second, RemoveRegion{region})
		restart() // the directory needs its voter back
		f.run(10 * time.Second)
	}
	expect[Refused](f.world, "C", RemoveRegion{"C"})
	for number := uint64(1); number < 4; number++ {
		until[Committed](f.world, "C", 5*time.Second, f.fill(number))
	}
	if reply := fmt.Sprint(f.ask("C", time.Second, RemoveRegion{"c"})); !strings.Contains(reply, "not one of the regions") {
		t.Errorf("a misspelt region got %s", reply)
	}
}
