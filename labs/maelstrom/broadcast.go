package maelstrom

import (
	"math/rand/v2"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
)

// BroadcastLab returns the workload broadcast: a message sent to one node must reach all nodes.
func BroadcastLab() labs.Lab {
	return plan{
		name:     "broadcast",
		about:    "a message sent to one node reaches all nodes (Maelstrom's broadcast)",
		protocol: broadcastProtocol(),
		fits: func(in, out any) string {
			switch in.(type) {
			case Broadcast:
				return is[BroadcastOK](out)
			case Topology:
				return is[TopologyOK](out)
			}
			if ok, is := out.(ReadOK); is {
				if _, list := ok.Messages.list(); !list {
					return "its messages field is not a list"
				}
			}
			return is[ReadOK](out)
		},
		work: func(t nodes.Topology, _ *rand.Rand) *driver {
			return newSetWork(t, func(e JSON) any { return Broadcast{e} }, broadcastView)
		},
		ownGuarantees: func(t nodes.Topology) []labs.Guarantee { return setGuarantees(t, "B", "message", broadcastView) },
		features:      broadcastFeatures,
		courseChecks:  []labs.Guarantee{servesFinalReads()},
		greet:         func(t nodes.Topology, _ nodes.ID) any { return neighbours(t, grid) },
		asTest: func(p *testPlan) {
			p.asSet("B", "message", broadcastView)
			p.greet = func(t nodes.Topology, _ nodes.ID) any { return neighbours(t, layouts()[p.Topology]) }
		},
	}.lab()
}

func broadcastView(op *history.Op) (s checker.SetOp[JSON], ok bool) {
	switch in := op.In.(type) {
	case Broadcast:
		return checker.SetOp[JSON]{Element: in.Message}, true
	case Read:
		if reply, ok := op.Out.(ReadOK); ok {
			s.All, _ = reply.Messages.list()
		}
		s.Read = true
		return s, true
	}
	return s, false
}
