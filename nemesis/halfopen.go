package nemesis

import (
	"context"

	"faultlab/nodes"
)

var halfOpen = Kind{
	Name:   "half-open",
	Code:   "N3",
	About:  "a simulated service loses its TCP connections, and its peers are not notified; new connections work",
	OnlyGo: true,
	Works:  has[halfOpener],
	Check:  needNodes,
	Lacks:  lacksTCP,
	Inject: func(_ context.Context, t Target, f Fault) (func(context.Context) error, Strike, error) {
		return t.hitTraffic(f, "connections", t.Cluster.(halfOpener).HalfOpen, func(ids []nodes.ID) string {
			return join(ids) + " had no TCP connection"
		})
	},
}.with(form{"one", one}).named(form{"leader", leader})

// A halfOpener is a cluster that can end the connections of a node at that node only, except those to the spared nodes.
type halfOpener interface {
	HalfOpen(id nodes.ID, spared ...nodes.ID) (heal func() (connections int), err error)
}
