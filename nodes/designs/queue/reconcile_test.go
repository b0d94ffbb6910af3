package queue

import (
	"slices"
	"testing"
	"time"

	"faultlab/nodes"
)

func TestRepairOfAnEarlierReleaseTruncatesAtSendBoundary(t *testing.T) {
	l := NewLayout(nodes.Topology{Members: []nodes.Member{{ID: "a1", Region: "A"}, {ID: "b1", Region: "B"}}})
	for _, wrong := range []struct {
		name   string
		change func(*Record)
	}{
		{"key", func(r *Record) { r.Key = "other" }},
		{"producer", func(r *Record) { r.Producer = "other" }},
		{"number", func(r *Record) { r.Number += 7 }},
		{"value", func(r *Record) { r.Value = "other" }},
	} {
		for at := range uint64(3) {
			m := newMachine("", l, l.Group("B1"))
			s := m.list[0]
			u := Update{Shard: s.Shard, End: 5, First: 1}
			u.Records = append(u.Records, Record{Producer: "q", Number: 1, Key: "k"}, Record{Producer: "q", Number: 9, Key: "k"})
			for i := range uint64(3) { // one send
				u.Records = append(u.Records, Record{Producer: "p", Number: 1 + i, Key: "k"})
			}
			wrong.change(&u.Records[2+at])
			m.copy(silent{}, &u)
			(&repair{Home: "A", Firsts: []Cursor{{Shard: s.Shard, Seq: 3 + at}}}).apply(silent{}, m)
			if s.end() > 2 || at == 0 && s.end() == 0 {
				t.Errorf("record %d of a send differed in its %s, and the copy is cut back to place %d; the send begins at 3", at+1, wrong.name, s.end())
			}
		}
	}
}

func TestRepairDoesNotTruncateASurveyedMirror(t *testing.T) {
	l := NewLayout(nodes.Topology{Members: []nodes.Member{{ID: "a1", Region: "A"}, {ID: "b1", Region: "B"}}})
	first := First("A")[0]
	for c, want := range map[command]uint64{
		&rewrite{Home: "A", Shards: []Update{{Shard: first}}}: 1,
		&repair{Home: "A", Firsts: []Cursor{{first, 1}}}:      1,

		&repair{Home: "A", Firsts: []Cursor{{first, 1}}, former: formerRepairKind}: 0, // old logs replay unchanged
	} {
		m := newMachine("", l, l.Group("B1"))
		s := m.list[0]
		m.copy(silent{}, &Update{Shard: s.Shard, End: 1, First: 1, Records: []Record{{Producer: "p", Number: 1, Key: "k"}}})
		m.index = 5
		(&survey{Survey{"A"}}).apply(silent{}, m)
		decode(encode(c)).apply(silent{}, m)
		if s.end() != want {
			t.Errorf("after a repair of kind %d, the mirror ends at %d; want %d", c.kind(), s.end(), want)
		}
	}
}

// corruptedMirror returns a world with a sealed shard of 300 records, whose mirror in region B differs at some offsets.
// A consumer group has yet to commit the records.
func corruptedMirror(t *testing.T, offsets ...uint64) (*world, Shard) {
	w := tunedWorld(t, map[string]int64{"retention": int64(10 * time.Second), "mirror-batch": 20})
	s := expect[SendOK](w, "A", anonymous("cat", 1, values(300, 1)...)).Shard
	expect[Records](w, "A", Poll{Group: "g", Shard: s})
	until[Done](w, "A", time.Second, Split{s.Range})
	for _, seq := range offsets {
		until[Done](w, "B", 2*time.Second, Flip{Shard: s, Seq: seq})
	}
	return w, s
}

func TestRepairedMirrorIsPromotedAfterItsOriginHasDroppedTheRecords(t *testing.T) {
	for name, promote := range map[string]any{"planned": Promote{Home: "A", To: "B"}, "forced": PromoteNow{"A", "B"}} {
		t.Run(name, func(t *testing.T) {
			w, s := corruptedMirror(t, 150)
			w.run(2 * time.Second)
			heal, err := w.c.DegradeSelected(t.Context(), links(w.top.In("A"), w.top.In("B")), nodes.Quality{Hold: true},
				func(_ nodes.Link, body any) bool { _, is := body.(Pull); return is })
			must(t, err)
			until[Reconciled](w, "B", 5*time.Second, Reconcile{"A"})
			expect[Committed](w, "A", Commit{Group: "g", Shard: s, Seq: 300})
			until[Gone](w, "A", 30*time.Second, Read{Shard: s})
			must(t, heal(t.Context()))
			until[Done](w, "B", 20*time.Second, promote)
			w.run(3 * time.Second)
			if got := expect[Records](w, "B", Read{Shard: s, After: 300}); got.End != 300 {
				t.Errorf("the shard ends at offset %d", got.End)
			}
		})
	}
}

func TestOneComparisonRepairsEveryCorruptRecord(t *testing.T) {
	for _, offsets := range [][]uint64{{1}, {20}, {21}, {300}, {7, 8, 170, 300}} {
		w, s := corruptedMirror(t, offsets...)
		if got := until[Reconciled](w, "B", 5*time.Second, Reconcile{"A"}).Repaired; !slices.Equal(got, []Cursor{{s, offsets[0]}}) {
			t.Errorf("%v: repaired %v", offsets, got)
		}
		if !slices.Equal(expect[Records](w, "B", Read{Shard: s}).Records, expect[Records](w, "A", Read{Shard: s}).Records) {
			t.Errorf("%v: the mirror still differs", offsets)
		}
	}
}

func TestCorruptRecordThatWasDroppedHidesNoLaterOne(t *testing.T) {
	w, s := corruptedMirror(t, 5, 290)
	expect[Committed](w, "A", Commit{Group: "g", Shard: s, Seq: 220})
	until[Gone](w, "B", 30*time.Second, Read{Shard: s})
	if got := expect[Reconciled](w, "B", Reconcile{"A"}).Repaired; !slices.Equal(got, []Cursor{{s, 290}}) {
		t.Errorf("repaired %v", got)
	}
}
