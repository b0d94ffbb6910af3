package maelstrom

import (
	"math/rand/v2"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
)

// GSet returns the workload g-set: an eventually consistent, grow-only set.
func GSet() labs.Lab {
	return plan{
		name:     "g-set",
		about:    "an eventually consistent, grow-only set (Maelstrom's g-set)",
		protocol: setProtocol(),
		fits: func(in, out any) string {
			if _, add := in.(Add); add {
				return is[AddOK](out)
			}
			if ok, is := out.(ReadOK); is {
				if _, list := ok.Value.list(); !list {
					return "its value is not a list"
				}
			}
			return is[ReadOK](out)
		},
		work: func(t nodes.Topology, _ *rand.Rand) *driver {
			return newSetWork(t, func(e JSON) any { return Add{Element: e} }, gsetView)
		},
		ownGuarantees: func(t nodes.Topology) []labs.Guarantee { return setGuarantees(t, "S", "element", gsetView) },
		asTest:        func(p *testPlan) { p.asSet("S", "element", gsetView) },
	}.lab()
}

func gsetView(op *history.Op) (s checker.SetOp[JSON], ok bool) {
	switch in := op.In.(type) {
	case Add:
		return checker.SetOp[JSON]{Element: in.Element}, true
	case Read:
		if reply, ok := op.Out.(ReadOK); ok {
			s.All, _ = reply.Value.list()
		}
		s.Read = true
		return s, true
	}
	return s, false
}
