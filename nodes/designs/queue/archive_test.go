package queue

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"faultlab/nodes/pack"
)

// Two groups get the same sends, splits and merges. Only one of them archives producers and reloads its snapshots.
func TestArchivedProducersGetTheSameAnswers(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	plain, archiving := groupOf(), groupOf()
	both := []*machine{plain, archiving}
	var declared []Stretch
	for i, s := range First("A") {
		declared = append(declared, Stretch{At: Location{s, i + 1}})
	}
	for _, m := range both {
		(&learnt{Keyspace: Keyspace{"A", 1, "A", declared}}).apply(silent{}, m)
	}
	var sends []Send
	last, restored := map[string]uint64{}, 0
	for step := range 3000 {
		send := Send{Home: "A", Key: fmt.Sprint(r.IntN(100)), Producer: fmt.Sprint("p", r.IntN(2+step%3*step/50)), Values: []string{"v"}}
		if plain.live("A", HashOf(send.Key)) != nil {
			last[send.Producer] += 2 // consecutive numbers would merge into one run when their records are dropped
			send.Number = last[send.Producer]
			sends = append(sends, send)
			for _, send := range []Send{send, sends[r.IntN(len(sends))]} {
				s := archiving.live("A", HashOf(send.Key))
				if _, found := s.archive.find(send.Producer); found && s.producers.get(send.Producer) == nil {
					restored++
				}
				if got, want := archiving.put(silent{}, &send), plain.put(silent{}, &send); got != want {
					t.Fatalf("step %d: %v got %v, want %v", step, send, got, want)
				}
				if !s.stands(send.Producer, send.Number) {
					t.Fatalf("step %d: %v is not on the lineage", step, send)
				}
			}
		}
		if step%40 > 0 {
			continue
		}
		for _, m := range both {
			m.clock++
			for _, s := range m.lives {
				s.drop(max(s.end(), 3) - 2)
				if m == archiving {
					m.archiveIdle(s, false)
				}
				if step%120 == 0 {
					s.cut(s.end())
				}
			}
			if step%200 == 0 {
				splitOrMerge(m)
			}
		}
		loaded := groupOf()
		loaded.Load(silent{}, archiving.Save(nil))
		if loaded.Sum() != archiving.Sum() {
			t.Fatalf("step %d: the snapshot restores another checksum", step)
		}
		*archiving = *loaded
	}
	if restored < 100 {
		t.Errorf("only %d sends came from archived producers", restored)
	}
}

// splitOrMerge splits the only live shard of a group, or merges its two live shards. Each child is handed over encoded.
func splitOrMerge(m *machine) {
	left, right := m.lives[0], m.lives[len(m.lives)-1]
	child := func(from, to uint16) Location {
		return Location{Shard{span{"A", from, to}.String(), left.Epoch + 1}, m.Number}
	}
	parents := []Location{{left.Shard, m.Number}}
	births := []birth{{child(left.from, left.middle()), parents}, {child(left.middle()+1, left.to), parents}}
	if left != right {
		births = []birth{{child(left.from, right.to), append(parents, Location{right.Shard, m.Number})}}
		left.Merging = &merging{Child: births[0].Child.Shard}
	}
	m.end(silent{}, right, births)
	for _, b := range births {
		decode(encode(m.adoption(b, right))).apply(silent{}, m)
	}
}

func TestSnapshotStoresAnInheritedArchiveOnce(t *testing.T) {
	m := groupOf()
	s := m.list[0]
	for i := range uint64(1000) {
		s.remember(fmt.Sprint("p", i), run{1, 1, successor(s.Shard, 1), i + 1, ""}, 0)
	}
	(&age{Ms: archiveEvery}).apply(silent{}, m)
	if s.producers.len() > 0 {
		t.Fatalf("%d idle producers were not archived", s.producers.len())
	}
	before := len(m.Save(nil))
	splitOrMerge(m)
	if after := len(m.Save(nil)); after > before*5/4 {
		t.Errorf("a split grew the snapshot from %d to %d bytes", before, after)
	}
}

func TestAdoptOfEarlierReleasesIsDecoded(t *testing.T) {
	child := Location{First("A")[0], 1}
	entry := pack.Bytes(func(p *pack.Pack) {
		k, zero := byte(6), uint64(0)
		p.Octet(&k)
		packMark(p)
		(&birth{Child: child}).pack(p)
		p.Number(&zero) // generation
		child.Shard.pack(p)
		p.Number(&zero) // producers
		p.Number(&zero) // cursors
	})
	if c := decode(entry).(*adopt); c.Child != child || !slices.Equal(encode(c), entry) {
		t.Errorf("the command is %+v", c)
	}
}

// Each shard of the lineage gets its first record within one step of the clock, and ends before it drops a record.
func TestShortLivedShardsArchiveTheProducersThatTheyInherit(t *testing.T) {
	const promotions = 10
	for former, want := range map[bool]int{false: 1, true: promotions} {
		m := groupOf()
		for generation := range uint64(promotions) {
			var declared []Stretch
			for _, s := range m.list {
				declared = append(declared, Stretch{Location{s.Shard, m.Number}, s.Parents, s.end()})
			}
			m.Do(silent{}, &learnt{Keyspace: Keyspace{"A", generation + 1, "A", declared}})
			m.Do(silent{}, &put{Send{"A", "cat", fmt.Sprint("p", generation), 1, []string{"v"}}})
			m.Do(silent{}, decode(encode(&age{Ms: 5000, former: former})))
		}
		if got := m.lives[0].producers.len(); got != want {
			t.Errorf("former: %v; the last shard has %d unarchived producers, want %d", former, got, want)
		}
		want := m.taken(SendOK{m.list[1].Shard, 1})
		if got := m.Do(silent{}, &put{Send{"A", "cat", "p0", 1, []string{"v"}}}); got != want {
			t.Errorf("former: %v; a retry of the first send got %v, want %v", former, got, want)
		}
	}
}
