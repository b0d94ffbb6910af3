package queue

import (
	"testing"

	"faultlab/nodes"
)

// A silent world hears nothing.
type silent struct{ nodes.Env }

func (silent) Reached(string) {}
func (silent) Emit(any)       {}

func TestDigestDependsOnStateNotHistory(t *testing.T) {
	m, other := groupOf(), groupOf()
	first := m.Sum()
	for i := range uint64(10) {
		m.put(silent{}, &Send{Home: "A", Key: keyOf(m), Producer: "p", Number: i + 1, Values: []string{"v"}})
	}
	(&claim{Shard: m.list[0].Shard, Group: "g", Generation: 2}).apply(silent{}, m)
	m.sinks["A"].deliver([]string{"p/1"}, "")
	(&age{Ms: 5}).apply(silent{}, m)
	if m.Sum() == first {
		t.Error("the state has changed, and its digest has not")
	}
	other.Load(silent{}, m.Save(nil))
	if other.Sum() != m.Sum() {
		t.Error("a member that began with a snapshot has another digest")
	}
	other.list[0].groups.of("g").Generation++
	if other.Sum() == m.Sum() {
		t.Error("a generation is no part of the digest")
	}
}

// keyOf is a key of the group's first shard.
func keyOf(m *machine) string {
	for k := 'a'; ; k++ {
		if m.live("A", HashOf(string(k))) != nil {
			return string(k)
		}
	}
}
