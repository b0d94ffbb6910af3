package labs

import (
	"testing"

	"faultlab/nodes"
)

func TestWeakestGuaranteeIsViolatedByMostBugs(t *testing.T) {
	lab := Lab{
		Topology:   func(int) (nodes.Topology, error) { return nodes.Topology{}, nil },
		Guarantees: func(nodes.Topology) []Guarantee { return []Guarantee{{ID: "P1"}, {ID: "P2"}, {ID: "P3"}} },
	}
	if g, any := lab.Weakest(); any {
		t.Errorf("%s, and there is no bug", g.ID)
	}
	lab.System.Bugs = []nodes.Bug{{Refutes: []string{"P3"}}, {Refutes: []string{"P2", "P1"}}, {Refutes: []string{"P3", "P2"}}}
	if g, _ := lab.Weakest(); g.ID != "P2" {
		t.Errorf("%s", g.ID)
	}
}
