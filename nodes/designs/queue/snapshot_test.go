package queue

import (
	"slices"
	"testing"

	"faultlab/nodes"
)

// A member that lost its disk begins with a snapshot, and may be handed the leadership while a promotion waits.
func TestSnapshotPreservesFrozenKeyspaces(t *testing.T) {
	l := NewLayout(nodes.Topology{Members: []nodes.Member{{ID: "a1", Region: "A"}, {ID: "b1", Region: "B"}}})
	m := newMachine("", l, l.Group("A1"))
	loaded := func() []string {
		again := newMachine("", l, m.Group)
		again.Load(nil, m.Save(nil))
		return again.still()
	}
	if got := loaded(); got != nil {
		t.Errorf("%v hold still unasked", got)
	}
	m.Do(nil, &freeze{Freeze{Home: "A"}})
	if got := loaded(); !slices.Equal(got, []string{"A"}) {
		t.Errorf("%v hold still, and A was asked to", got)
	}
	m.Do(nil, &age{Ms: 3 * m.tuning.ClockStep.Milliseconds()})
	if got := loaded(); got == nil {
		t.Error("time has ended the freeze")
	}
	m.Do(nil, &revoke{Home: "A"})
	if got := loaded(); got != nil {
		t.Errorf("%v hold still for ever", got)
	}
}
