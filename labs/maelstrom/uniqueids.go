package maelstrom

import (
	"math/rand/v2"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
)

// UniqueIDs returns the workload unique-ids: nodes generate ids, which must all differ.
func UniqueIDs() labs.Lab {
	return plan{
		name:     "unique-ids",
		about:    "nodes generate globally unique ids of any type (Maelstrom's unique-ids)",
		protocol: uniqueIDsProtocol(),
		fits: func(_, out any) string {
			if ok, is := out.(GenerateOK); is && (ok.ID == "" || ok.ID == null) {
				return "it has no id"
			}
			return is[GenerateOK](out)
		},
		noWrites: true,
		features: idFeatures,
		asTest:   (*testPlan).asUniqueIDs,
		work: func(t nodes.Topology, _ *rand.Rand) *driver {
			d := newDriver(t)
			d.draw = func(*labs.Client, bool) any { return Generate{} }
			d.last = d.everyNode(Generate{})
			return d
		},
		ownGuarantees: func(nodes.Topology) []labs.Guarantee {
			return []labs.Guarantee{{
				ID: "U1", Name: "unique",
				Statement: "No id is issued twice, whether by the same node or by different nodes, even after crashes.",
				Checker: checker.Unique[JSON]{AtLeast: 10, View: func(op *history.Op) (JSON, bool) {
					ok, is := op.Out.(GenerateOK)
					return ok.ID, is
				}},
				Under: under,
			}}
		},
	}.lab()
}
