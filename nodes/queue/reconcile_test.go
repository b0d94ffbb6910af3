package queue

import (
	"testing"

	"faultlab/nodes"
)

// A region may be promoted at any moment, so even a mirror under repair must end at the boundary of a send.
func TestMirrorRepairTruncatesAtSendBoundary(t *testing.T) {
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
	for former, want := range map[kind]uint64{0: 1, formerRepairKind: 0} { // old logs replay unchanged
		m := newMachine("", l, l.Group("B1"))
		s := m.list[0]
		m.copy(silent{}, &Update{Shard: s.Shard, End: 1, First: 1, Records: []Record{{Producer: "p", Number: 1, Key: "k"}}})
		m.index = 5
		(&survey{Survey{"A"}}).apply(silent{}, m)
		decode(encode(&repair{Home: "A", Firsts: []Cursor{{s.Shard, 1}}, former: former})).apply(silent{}, m)
		if s.end() != want {
			t.Errorf("after a repair of kind %d, the mirror ends at %d; want %d", former, s.end(), want)
		}
	}
}
