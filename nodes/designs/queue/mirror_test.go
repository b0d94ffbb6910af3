package queue

import (
	"testing"

	"faultlab/nodes"
)

// A pull returns a limited number of records. The reply must still mention every shard that has more, or the mirror
// would consider itself complete and report a wrong lag.
func TestFullPullReplyListsOmissions(t *testing.T) {
	l := NewLayout(nodes.Topology{Members: []nodes.Member{{ID: "a1", Region: "A"}, {ID: "b1", Region: "B"}}})
	m := newMachine("", l, l.Group("A1"))
	long, pullLines := m.list[0], uint64(m.tuning.MirrorBatch)
	short := m.newShard(First("A")[1])
	m.list = append(m.list, short)
	m.shards[short.Shard] = short
	for range pullLines {
		long.add(Record{Producer: "p", Key: "k"}, 0)
	}
	short.add(Record{Producer: "p", Key: "k"}, 0)
	known := m.index
	for _, left := range []uint64{1, 0} { // the second time it has all of the first
		wanted := Wanted{Home: "A", Generation: m.regime("A").Generation, Known: known, Shards: []Cursor{{long.Shard, pullLines * (1 - left)}, {Shard: short.Shard}}}
		all := m.brought(&Pull{Keyspaces: []Wanted{wanted}}, 1).last
		last := all[0].Shards[len(all[0].Shards)-1]
		if last.Shard != short.Shard || last.End != 1 || uint64(len(last.Records)) != 1-left {
			t.Errorf("it ends with %d records of %v, which ends at %d", len(last.Records), last.Shard, last.End)
		}
	}
}

// Answers to two pulls may come in the other order.
func TestStaleReplyDoesNotRewindCursors(t *testing.T) {
	l := NewLayout(nodes.Topology{Members: []nodes.Member{{ID: "a1", Region: "A"}, {ID: "b1", Region: "B"}}})
	m := newMachine("", l, l.Group("B1"))
	s := m.list[0]
	answer := func(known, seq uint64) *copied {
		u := Update{Shard: s.Shard, After: s.end(), End: 7, First: 1, Cursors: []cursor{{Group: "g", Seq: seq}}}
		for range u.End - u.After {
			u.Records = append(u.Records, Record{Producer: "p", Key: "k"})
		}
		return &copied{From: "A", Keyspaces: []Brought{{Home: "A", Served: true, Known: known, Shards: []Update{u}}}}
	}
	for _, c := range []*copied{answer(1, 3), answer(3, 7), answer(2, 5)} {
		for i := range c.Keyspaces[0].Shards {
			if u := &c.Keyspaces[0].Shards[i]; s.end() > 0 {
				u.After, u.Records = s.end(), nil
			}
		}
		c.apply(silent{}, m)
	}
	if at := s.groups.of("g"); at == nil || at.Seq != 7 {
		t.Errorf("the cursor is at %+v", at)
	}
}

func TestAMirrorThatMissedTheSealOfAnEmptyShardGetsItAgain(t *testing.T) {
	l := NewLayout(nodes.Topology{Members: []nodes.Member{{ID: "a1", Region: "A"}, {ID: "b1", Region: "B"}}})
	origin, mirror := newMachine("", l, l.Group("A1")), newMachine("", l, l.Group("B1"))
	empty := origin.list[0].Shard
	origin.At(5)
	child := birth{Location{Shard{empty.Range, 2}, 2}, []Location{{empty, 1}}}
	(&seal{Shard: empty, Births: []birth{child}}).apply(silent{}, origin)
	mirror.regime("A").known = 5
	for _, want := range []bool{true, false} {
		r := origin.brought(&Pull{Keyspaces: mirror.wanted("A")}, 1)
		all, news := r.last, r.news()
		(&copied{From: "A", Keyspaces: all}).apply(silent{}, mirror)
		if news != want || !mirror.shards[empty].Sealed {
			t.Errorf("the pull has news: %t, want %t; the mirror is sealed: %t", news, want, mirror.shards[empty].Sealed)
		}
	}
}

func TestOnlyAShardWithoutConsumerGroupsDropsRecordsForItsSize(t *testing.T) {
	l := NewLayout(nodes.Topology{Members: []nodes.Member{{ID: "a1", Region: "A"}, {ID: "b1", Region: "B"}}})
	for _, hasGroup := range []bool{false, true} {
		m := newMachine("", l, l.Group("A1"))
		s := m.list[0]
		if hasGroup {
			s.cursor("g")
		}
		m.put(silent{}, &Send{Home: "A", Key: "cat", Producer: "p", Number: 1, Values: make([]string, 2*maxLines)})
		lead := &leader{Group: m.Group, m: m, n: new(node), mirrors: newMirrors(l, m.Group)}
		lead.copies["B1"] = []Cursor{{s.Shard, s.end()}}
		copied, _ := lead.copiedAll(0)
		(&age{Copied: copied}).apply(silent{}, m)
		m.put(silent{}, &Send{Home: "A", Key: "cat", Producer: "o", Number: 1, Values: []string{"v"}})
		if kept := s.First == 1; kept != hasGroup {
			t.Errorf("with a group: %t; the shard starts at offset %d", hasGroup, s.First)
		}
	}
}
