package maelstrom

import (
	"strings"
	"testing"
)

func TestEachTopologyHasMaelstromsNeighbours(t *testing.T) {
	for _, c := range []struct {
		name  string
		nodes int
		want  string // the neighbours of n0, n1, ...
	}{
		{"grid", 1, ""},
		{"grid", 5, "3 1|4 2 0|1|0 4|1 3"},
		{"line", 4, "1|0 2|1 3|2"},
		{"total", 3, "1 2|0 2|0 1"},
		{"tree", 6, "1 2|0 3 4|0 5|1|1|2"},
		{"tree2", 6, "1 2|0 3 4|0 5|1|1|2"},
		{"tree3", 6, "1 2 3|0 4 5|0|0|1|1"},
		{"tree4", 6, "1 2 3 4|0 5|0|0|0|1"},
	} {
		top, _ := topology(c.nodes)
		message := testLab(t, BroadcastLab(), func(s *TestSettings) { s.Topology = c.name }).System.Greet(top, "n0").(Topology)
		var lists []string
		for _, id := range top.IDs() {
			lists = append(lists, strings.ReplaceAll(strings.Join(message.Topology[string(id)], " "), "n", ""))
		}
		if got := strings.Join(lists, "|"); got != c.want {
			t.Errorf("%s of %d: got %q, want %q", c.name, c.nodes, got, c.want)
		}
	}
}
