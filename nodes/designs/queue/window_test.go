package queue

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"faultlab/nodes"
)

// groupOf returns the machine of group A1 of a topology with one region.
func groupOf() *machine {
	l := NewLayout(nodes.Topology{Members: []nodes.Member{{ID: "a1", Region: "A"}, {ID: "a2", Region: "A"}, {ID: "a3", Region: "A"}}})
	return newMachine("", l, l.Group("A1"))
}

func TestIdleProducerExpiresAfterWindow(t *testing.T) {
	m := groupOf()
	s := m.list[0]
	for i := range 1000 {
		s.remember(fmt.Sprint("p", i), run{1, 1, s.Shard, uint64(i + 1), ""}, m.clock)
	}
	(&age{Ms: m.tuning.ProducerExpiry.Milliseconds()}).apply(silent{}, m)
	s.remember("p7", run{2, 1, s.Shard, 1001, ""}, m.clock)
	if how, _ := s.standing("p8", 1, 1); how != taken {
		t.Errorf("within the window a name that was taken is %v", how)
	}
	(&age{Ms: 1}).apply(silent{}, m)
	if s.producers.len() != 1 {
		t.Errorf("%d producers are remembered after the window, not the one that has sent since", s.producers.len())
	}
	if how, _ := s.standing("p7", 1, 1); how != taken {
		t.Errorf("a name of a producer that has sent since is %v", how)
	}
	if how, _ := s.standing("p8", 1, 1); how != fresh {
		t.Errorf("after the window a name is %v", how)
	}
}

// A tail's records may be resent at any time, and must not be appended twice.
func TestProducerActiveSincePromotionDoesNotExpire(t *testing.T) {
	m := groupOf()
	s := m.list[0]
	s.remember("p", run{1, 1, successor(s.Shard, 1), 1, ""}, m.clock)
	(&age{Ms: 2 * m.tuning.ProducerExpiry.Milliseconds()}).apply(silent{}, m)
	if !s.stands("p", 1) {
		t.Error("it is forgotten")
	}
}

func TestDeduplicationStateIsBoundedByWindow(t *testing.T) {
	s := groupOf().list[0]
	for i := range uint64(3 * Window) {
		s.remember("p", run{i + 1, 1, s.Shard, i + 1, ""}, 0)
	}
	if n := len(s.producers.get("p").Runs); n != Window {
		t.Errorf("%d are remembered", n)
	}
	if how, _ := s.standing("p", 1, 1); how != forgotten {
		t.Errorf("the oldest is %v", how)
	}
}

// Retention keeps records that a consumer group has not read, so a rejected commit must not create a new group.
func TestRejectedCommitDoesNotBlockRetention(t *testing.T) {
	m := groupOf()
	s := m.list[0]
	if _, refused := m.commit(nil, &commit{Shard: s.Shard, Group: "nobody", Seq: 7}).(Refused); !refused || len(s.groups) > 0 {
		t.Errorf("refused: %v, and %d groups are waited for", refused, len(s.groups))
	}
	if got := m.commit(nil, &commit{Shard: s.Shard, Group: "g"}); got != (Committed{}) || len(s.groups) != 1 {
		t.Errorf("%v, and %d groups are waited for", got, len(s.groups))
	}
}

func TestProducerCloneSharesNoState(t *testing.T) {
	in := First("A")[0]
	for name, change := range map[string]func(*producer){
		"a send goes on":    func(p *producer) { p.grow(run{6, 1, in, 3, ""}) },
		"one comes last":    func(p *producer) { p.take(run{9, 1, in, 3, ""}) },
		"one comes between": func(p *producer) { p.take(run{3, 1, in, 3, ""}) },
	} {
		for changed := range 2 {
			var tables [2]producerTable
			p := tables[0].add(&producer{Name: "p"})
			p.take(run{1, 1, in, 1, ""})
			p.take(run{5, 1, in, 2, ""})
			before := slices.Clone(p.Runs)
			tables[1] = tables[0].clone()
			change(tables[changed].edit("p"))
			both := [2]*producer{tables[0].get("p"), tables[1].get("p")}
			if slices.Equal(both[changed].Runs, before) || !slices.Equal(both[1-changed].Runs, before) {
				t.Errorf("%s in number %d: they have %v and %v", name, changed, both[0].Runs, both[1].Runs)
			}
		}
	}
}

func TestARetryBetweenResendBatchesIsNotRefused(t *testing.T) {
	m := groupOf()
	s := m.list[0]
	tail := []Record{
		{Producer: "other", Number: 1, Key: "k"},
		{Producer: "p", Number: 7, Key: "k"}, {Producer: "p", Number: 8, Key: "k"}, // one send
		{Producer: "other", Number: 2, Key: "k"},
	}
	for size, want := range map[int]int{1: 1, 2: 3, 3: 3, 4: 4, 5: 4} {
		if got := len(nextBatch(tail, size)); got != want {
			t.Errorf("a batch of size %d has %d records, want %d", size, got, want)
		}
	}
	for _, r := range nextBatch(tail, 2) {
		s.add(r, m.clock)
	}
	s.recognize(&s.producers, 0, s.Lines.len)
	if how, where := s.standing("p", 7, 2); how != taken || where.Seq != 2 {
		t.Errorf("the retry is %v at offset %d, want %v at offset 2", how, where.Seq, taken)
	}
}

func TestSealedShardKeepsProducersUntilAllRegionsHaveADescendant(t *testing.T) {
	m := groupOf()
	parent := m.list[0]
	send := func(number uint64) any {
		return m.put(silent{}, &Send{Home: "A", Key: keyOf(m), Producer: "p", Number: number, Values: []string{"v"}})
	}
	pass := func(d time.Duration) { (&age{Ms: d.Milliseconds()}).apply(silent{}, m) }
	first := send(1)
	child := Location{Shard{parent.Range, parent.Epoch + 1}, m.Number}
	(&seal{parent.Shard, []birth{{child, []Location{{parent.Shard, m.Number}}}}}).apply(silent{}, m)
	parent.drop(2)
	send(2)
	if pass(youngFor); parent.producers.len() != 1 {
		t.Fatal("the parent dropped its producers, although a region may lack its child")
	}
	m.shards[child.Shard].drop(2)
	m.handovers = []*handover{{From: parent.Shard}}
	if pass(time.Second); parent.producers.len() != 1 {
		t.Fatal("the parent dropped its producers during a handover")
	}
	m.handovers = nil
	before := m.Sum()
	if pass(0); parent.producers.len()+parent.base.len() != 0 || m.Sum() == before {
		t.Fatalf("the parent still has %d producers", parent.producers.len())
	}
	if again := send(1); again != first {
		t.Errorf("a retry got %v, and the first attempt %v", again, first)
	}
}
