package settlement

import (
	"testing"
	"time"

	"faultlab/checker/history"
	s "faultlab/nodes/designs/settlement"
)

func TestDiskCorruptionMustBeDetectedAndRepaired(t *testing.T) {
	const ms = time.Millisecond
	block := history.Event{At: 25 * ms, Node: "l1", Event: s.Damaged{Shard: "EU1", Log: "EU1.blocks", How: "changed"}}
	entry := func(how string, count uint64) history.Event {
		return history.Event{At: 25 * ms, Node: "l1", Event: s.Damaged{Shard: "EU1", Log: "EU1.2", Segment: 2, Count: count, How: how}}
	}
	repaired := func(at time.Duration) history.Event {
		return history.Event{At: at, Node: "l1", Event: s.Repaired{Shard: "EU1", Segment: 2}}
	}
	for _, c := range []struct {
		name    string
		form    s.FlipForm
		missing uint64
		events  []history.Event
		why     string
	}{
		{"both are found", s.FlipEntry, 40, []history.Event{entry("changed", 1), block, repaired(time.Second)}, ""},
		{"a cut is found", s.FlipCut, 40, []history.Event{entry("unreadable", 7), block, repaired(time.Second)}, ""},
		{"the entry is not found", s.FlipEntry, 0, []history.Event{block}, "an entry of shard EU1"},
		{"it is not said which", s.FlipEntry, 40, []history.Event{entry("changed", 40), block}, "an entry of shard EU1"},
		{"a hash is not found", s.FlipHash, 0, []history.Event{block}, "an entry of shard EU1"},
		{"the block is not found", s.FlipEntry, 40, []history.Event{entry("changed", 1), repaired(time.Second)}, "a block of shard EU1"},
		{"nothing is said to lack", s.FlipEntry, 0, []history.Event{entry("changed", 1), block, repaired(time.Second)}, "lacks 0 entries"},
		{"it is repaired late", s.FlipEntry, 40, []history.Event{entry("changed", 1), block, repaired(4 * time.Second)}, "had not repaired it"},
	} {
		t.Run(c.name, func(t *testing.T) {
			j, f := factsOf(t, []history.Op{
				{Node: "l1", In: s.Flip{Shard: "EU1", Form: c.form}, Out: s.Done{}, Call: ms, Return: 10 * ms, Outcome: history.OK},
				{Node: "l1", In: s.Scrub{}, Out: s.Scrubbed{Node: "l1", Missing: c.missing}, Call: 20 * ms, Return: 30 * ms, Outcome: history.OK},
			})
			f.h.Events, f.h.End = c.events, 10*time.Second
			judged(t, j.flipsFound(f), c.why)
		})
	}
}
