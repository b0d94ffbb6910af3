package queue

import (
	"testing"
	"time"
)

// overflow sends enough records to the key cat to exceed the limit of a shard without groups.
func (w *world) overflow(region, producer string) {
	w.t.Helper()
	for i := range uint64(maxLines/maxValues + 1) {
		until[SendOK](w, region, 5*time.Second, Send{"A", "cat", producer, 1 + i*maxValues, values(maxValues, 1)})
	}
}

func TestLateGroupReceivesEveryRecord(t *testing.T) {
	w := tunedWorld(t, map[string]int64{})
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
