package edge

import (
	"testing"

	"faultlab/checker"
	"faultlab/checker/history"
)

func TestOnlyAPoPThatLostItsDiskInsideTheCutLacksACopy(t *testing.T) {
	cut := history.Window{Kind: "partition", Start: 10, End: 30, Cuts: make([]history.Link, 1)}
	for _, c := range []struct {
		fault history.Window
		away  string
		want  bool
	}{
		{history.Window{Kind: "wipe", Down: []string{"b1"}, End: 15}, "B", true},
		{history.Window{Kind: "wipe", Down: []string{"b1"}, End: 15}, "A", false},
		{history.Window{Kind: "wipe", Down: []string{"b1"}, End: 5}, "B", false},
		{history.Window{Kind: "wipe", Down: []string{"b2"}, End: 15}, "B", false},
		{history.Window{Kind: "kill", Down: []string{"b1"}, End: 15}, "B", false},
	} {
		h := &history.History{Windows: []history.Window{c.fault, cut}}
		if lacksCopy(h, &history.Op{Node: "b1", Call: 20}, c.away, checker.Faults{Active: h.Windows[1:]}) != c.want {
			t.Errorf("%+v with region %s cut off: lacksCopy returned the wrong result, want %t", c.fault, c.away, c.want)
		}
	}
}
