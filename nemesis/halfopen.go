package nemesis

import (
	"context"

	"faultlab/nodes"
)

var halfOpen = Kind{
	Name:         "half-open",
	Code:         "N3",
	About:        "a simulated service loses its TCP connections, and its peers are not notified; new connections work",
	OnlyGo:       true,
	NeedsTraffic: true,
	Works:        has[halfOpener],
	Check:        needNodes,
	Lacks:        lacksTCP,
	Options:      []Option{switchOption("outlast", func(f *Fault) *bool { return &f.Outlast })},
	Refuses: func(cluster any, f Fault) string {
		if f.Outlast && !has[silencer](cluster) {
			return "this runtime cannot keep a connection silent after the fault: leave out outlast"
		}
		return ""
	},
	Inject: func(_ context.Context, t Target, f Fault) (func(context.Context) error, Strike, error) {
		if f.Outlast {
			return t.hitTraffic(f, "connections", t.Cluster.(silencer).SilenceConnections, func(w *Strike) string {
				return join(w.Nodes) + " got no TCP data from a service that is not spared"
			})
		}
		return t.hitTraffic(f, "connections", t.Cluster.(halfOpener).HalfOpen, func(w *Strike) string {
			return join(w.Nodes) + " had no TCP connection"
		})
	},
}.with(form{"one", one}).named(form{"leader", leader})

// A silencer is a cluster that can make one connection from each other node permanently silent, unless that node is spared.
type silencer interface {
	SilenceConnections(id nodes.ID, spared ...nodes.ID) (heal func() (connections int), err error)
}

// A halfOpener is a cluster that can end the connections of a node at that node only, except those to the spared nodes.
type halfOpener interface {
	HalfOpen(id nodes.ID, spared ...nodes.ID) (heal func() (connections int), err error)
}
