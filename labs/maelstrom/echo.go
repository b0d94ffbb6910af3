package maelstrom

import (
	"fmt"
	"math/rand/v2"
	"strconv"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
)

// EchoLab returns the workload echo: a node replies with the payload of the request.
func EchoLab() labs.Lab {
	return plan{
		name:     "echo",
		about:    "a node returns the payload of each request (Maelstrom's echo)",
		protocol: echoProtocol(),
		fits:     func(_, out any) string { return is[EchoOK](out) },
		noWrites: true,
		features: echoFeatures,
		asTest:   (*testPlan).asEcho,
		work: func(t nodes.Topology, _ *rand.Rand) *driver {
			d := newDriver(t)
			d.draw = func(c *labs.Client, _ bool) any {
				return Echo{JSON(strconv.Quote(fmt.Sprintf("please echo %d", c.Rand.IntN(128))))}
			}
			d.last = d.everyNode(Echo{`"the last"`})
			return d
		},
		ownGuarantees: func(nodes.Topology) []labs.Guarantee {
			return []labs.Guarantee{{
				ID: "E1", Name: "echoes",
				Statement: "Each echo_ok returns the payload of its echo request.",
				Checker: checker.Oracle{AtLeast: 10, Answers: func(h *history.History) ([]checker.Answer, error) {
					var all []checker.Answer
					for i := range h.Ops {
						if op := &h.Ops[i]; op.Outcome == history.OK {
							all = append(all, checker.Answer{
								About: fmt.Sprintf("the payload that %s echoed to client %s (operation %d)",
									op.Node, op.Client, op.Index),
								Op:  op.Index,
								Got: op.Out.(EchoOK).Echo.short(), Want: op.In.(Echo).Echo.short(),
							})
						}
					}
					return all, nil
				}},
				Under: under,
			}}
		},
	}.lab()
}
