package controlplane

import (
	"fmt"
	"slices"
	"testing"

	"faultlab/nodes"
)

func yard() nodes.Topology {
	t := nodes.Topology{}
	for _, id := range []nodes.ID{"a1", "a2", "a3"} {
		t.Members = append(t.Members, nodes.Member{ID: id, Region: "A", Zone: "A0"})
	}
	for i := range 4 {
		t.Members = append(t.Members, nodes.Member{ID: nodes.ID(fmt.Sprint("am", i+1)), Region: "A", Zone: fmt.Sprint("A", i%2+1)})
	}
	return t
}

// Each set of alarms is attributed to the fewest and smallest components that explain it.
func TestAlarmsAreAttributedToSmallestCause(t *testing.T) {
	l := NewLayout(yard())
	heard := func(to ...nodes.ID) (all []alarm) {
		for _, from := range l.Controllers["A"] {
			for _, id := range to {
				all = append(all, alarm{from, id, silent})
			}
		}
		return all
	}
	for _, c := range []struct {
		alarms []alarm
		want   []string
	}{
		{heard("am3"), []string{"am3"}},
		{heard("am3")[:1], []string{"a1 - am3"}},
		{heard("am1", "am3"), []string{"A1"}},
		{heard("am1", "am2", "am3", "am4"), []string{"A"}},
		{append(heard("am3"), alarm{"am1", "am3", late}, alarm{"am2", "am3", late}), []string{"am3"}},
		{append(heard("am3"), alarm{"am2", "am2", worn}), []string{"am3", "am2"}},
		{[]alarm{{"a1", "am1", silent}, {"a1", "am2", silent}, {"a1", "am3", silent}}, []string{"a1"}},
	} {
		var got []string
		for left := c.alarms; len(left) > 0; {
			name := l.blame(left)
			got = append(got, name)
			left = slices.DeleteFunc(slices.Clone(left), func(a alarm) bool { return l.explains(name, a) })
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("causes of the alarms %v: got %q, want %q", c.alarms, got, c.want)
		}
	}
}
