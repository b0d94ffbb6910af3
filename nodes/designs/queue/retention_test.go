package queue

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"faultlab/nodes/replicated"
)

// overflow sends enough records to the key cat to exceed the limit of a shard without groups.
func (w *world) overflow(region, producer string) {
	w.t.Helper()
	for i := range uint64(maxLines/maxValues + 1) {
		until[SendOK](w, region, 5*time.Second, Send{"A", "cat", producer, 1 + i*maxValues, values(maxValues, 1)})
	}
}

func TestLateGroupReceivesEveryRecord(t *testing.T) {
	w := tunedWorld(t, map[string]int64{"shard-records": maxLines})
	shard := expect[SendOK](w, "A", anonymous("cat", 1, values(1000, 1)...)).Shard
	w.run(12 * time.Second) // the shard logs that its mirrors have the records
	expect[Records](w, "A", Poll{Group: "g", Shard: shard, Max: 10})
	expect[Committed](w, "A", Commit{Group: "g", Shard: shard, Seq: 10})
	w.overflow("A", "p")
	expect[Records](w, "A", Poll{Group: "g", Shard: shard, After: 10})
}

func TestOnlyEntriesOfEarlierReleasesShortenAShardWithAGroup(t *testing.T) {
	for _, configured := range []bool{false, true} {
		m := groupOf()
		if configured {
			m.Do(silent{}, new(m.settings))
		}
		m.Do(silent{}, &claim{Shard: m.list[0].Shard, Group: "g"})
		loaded := groupOf()
		loaded.Load(silent{}, m.Save(nil))
		loaded.Do(silent{}, &put{anonymous("cat", 1, values(2*maxLines, 0)...)})
		if first := loaded.list[0].First; (first == 1) != configured {
			t.Errorf("configured: %v; the first offset is %d", configured, first)
		}
	}
}

func TestGroupThatJoinedOnceReceivesEveryRecord(t *testing.T) {
	for name, between := range map[string]func(*world){
		"at once":         func(*world) {},
		"after a timeout": func(w *world) { w.run(10 * time.Second) },
		"after a return": func(w *world) {
			expect[Assigned](w, "A", Leave{"A", "g", "m"})
			expect[Assigned](w, "A", Join{"A", "g", "m"})
		},
		"after a handover and a merge": func(w *world) {
			w.run(10 * time.Second)
			until[Done](w, "A", 3*time.Second, Split{"A/0000-3fff"})
			until[Done](w, "A", 3*time.Second, Merge{"A/0000-1fff", "A/2000-3fff"})
		},
		"after a promotion": func(w *world) { until[Done](w, "B", 10*time.Second, Promote{Home: "A", To: "B"}) },
	} {
		t.Run(name, func(t *testing.T) {
			w := tunedWorld(t, map[string]int64{"shard-records": maxLines})
			expect[SendOK](w, "A", anonymous("cat", 1, "v"))
			w.run(6 * time.Second)
			expect[Assigned](w, "A", Join{"A", "g", "m"})
			between(w)
			w.overflow("A", "p")
			w.run(12 * time.Second)
			w.overflow("A", "q")
			for _, s := range w.alike("A") {
				expect[Records](w, "C", Read{Shard: s.Shard, Max: 1})
			}
		})
	}
}

func TestRecordsWithoutAGroupAreKeptUpToTheQuota(t *testing.T) {
	w := tunedWorld(t, map[string]int64{"quota-bytes": 3_500_000, "retention": int64(time.Second)})
	w.overflow("A", "p")
	last := expect[SendOK](w, "A", anonymous("cat", 1, values(maxValues, 1)...))
	w.run(12 * time.Second)
	origin := w.c.Node("a1").(*replicated.Node).Beside().(*node).machine("A1")
	before := origin.index
	w.run(time.Second)
	if entries := origin.index - before; entries > 3 {
		t.Errorf("the idle group logged %d entries in 1 s", entries)
	}
	for _, region := range w.top.Regions() {
		expect[Records](w, region, Read{Shard: last.Shard, Max: 1})
	}
	next := anonymous("cat", maxValues+1, "v")
	if no := expect[NotNow](w, "A", next); !strings.Contains(no.Why, "no consumer group") {
		t.Errorf("the refusal is %q", no.Why)
	}
	expect[Committed](w, "A", Commit{Group: "g", Shard: last.Shard, Seq: last.Seq})
	until[SendOK](w, "A", 10*time.Second, next)
}

func TestGroupThatHasLeftHoldsBackExpiryUntilItCommits(t *testing.T) {
	w := tunedWorld(t, map[string]int64{"retention": int64(10 * time.Second)})
	generation := expect[Assigned](w, "A", Join{"A", "visitor", "m"}).Generation
	expect[Records](w, "A", Poll{Group: "visitor", Generation: generation, Shard: First("A")[3]})
	expect[Assigned](w, "A", Leave{"A", "visitor", "m"})
	shard := expect[SendOK](w, "A", anonymous("cat", 1, "v")).Shard
	expect[Committed](w, "A", Commit{Group: "g", Shard: shard, Seq: 1})
	w.run(20 * time.Second)
	expect[Records](w, "A", Read{Shard: shard})
	expect[Committed](w, "A", Commit{Group: "visitor", Shard: shard, Seq: 1})
	until[Gone](w, "A", 10*time.Second, Read{Shard: shard})
}

func TestJoinTakesEffectAlthoughALeaderLosesItsProposal(t *testing.T) {
	w := newWorld(t, "", 1)
	until[Done](w, "A", 3*time.Second, Lead{"A2", "a2"})
	w.run(time.Second)
	w.c.Call(client("A"), "a2", Lead{"A2", "a3"}, time.Second, func(any, bool) {})
	expect[Assigned](w, "A", Join{"A", "g", "m"})
	if !w.retainsFor("g") {
		t.Error("a shard does not know the group")
	}
}

func TestReleaseOfAnEarlierLogRemovesOnlyReservedCursors(t *testing.T) {
	m := groupOf()
	m.Do(silent{}, &claim{Shard: m.list[0].Shard, Group: "polled"})
	for _, group := range []string{"joined", "polled"} {
		m.Do(silent{}, &reserve{"A", 0, group})
		m.Do(silent{}, decode(encode(&release{"A", 0, group})))
	}
	if got := fmt.Sprint(m.describe("A").Shards[0].Cursors); got != "[{polled 0}]" {
		t.Errorf("the shard has the cursors %s", got)
	}
}

func TestChildKnowsAGroupThatJoinedDuringItsHandover(t *testing.T) {
	from := groupOf()
	to := newMachine("", from.layout, from.layout.Group("A2"))
	to.Do(silent{}, new(to.settings))
	parent := from.list[0]
	child := Location{Shard{parent.Range, parent.Epoch + 1}, to.Number}
	from.Do(silent{}, &reserve{"A", 0, "left"})
	from.Do(silent{}, &seal{parent.Shard, []birth{{child, []Location{{parent.Shard, from.Number}}}}})
	sent := encode(from.adoption(parent.Births[0], parent))
	to.Do(silent{}, &reserve{"A", 0, "joined"})
	to.Do(silent{}, &claim{Shard: to.list[0].Shard, Group: "polled"})
	to.Do(silent{}, decode(sent))
	if got := fmt.Sprint(to.describe("A").Shards[1].Cursors); got != "[{joined 0} {polled 0}]" {
		t.Errorf("the child has the cursors %s", got)
	}
}

func TestShardWithoutGroupsKeepsTheLoggedNumberOfRecords(t *testing.T) {
	const limit = 32
	for records, wantFirst := range map[int]uint64{limit + 1: 1, limit + 2: 3} {
		m := groupOf()
		logged := m.settings
		logged.ShardRecords = limit
		m.Do(silent{}, &logged)
		loaded := groupOf()
		loaded.Load(silent{}, m.Save(nil))
		loaded.Do(silent{}, &put{anonymous("cat", 1, values(records, 0)...)})
		s := loaded.list[0]
		loaded.Do(silent{}, &expire{[]Cursor{{Shard: s.Shard, Seq: s.end()}}})
		if s.First != wantFirst {
			t.Errorf("with %d records, the first offset is %d", records, s.First)
		}
	}
}

func TestRecordsExpireAlthoughNoLeaderLastsForAClockStep(t *testing.T) {
	w := tunedWorld(t, map[string]int64{"retention": int64(10 * time.Second)})
	shard := expect[SendOK](w, "A", anonymous("cat", 1, "v")).Shard
	expect[Committed](w, "A", Commit{Group: "g", Shard: shard, Seq: 1})
	for turn := range 15 {
		until[Done](w, "A", 3*time.Second, Lead{"A1", w.top.In("A")[(turn+1)%3]})
		w.run(2 * time.Second)
	}
	expect[Gone](w, "A", Read{Shard: shard})
}
