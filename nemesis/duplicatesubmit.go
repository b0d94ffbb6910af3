package nemesis

import (
	"context"

	"faultlab/nodes"
)

var duplicateSubmit = Kind{
	Name:  "duplicate-submit",
	Code:  "W2",
	About: "clients send each request to two nodes at once, and use the first reply",
	Works: anywhere,
	Check: needNodes,
	Inject: func(_ context.Context, t Target, f Fault) (func(context.Context) error, Strike, error) {
		return injectClientFault(t, f, func(c Clients) ([]nodes.ID, func()) { return c.Duplicate(f.Nodes) })
	},
}.with(form{"near-one", one}, form{"region", region}, form{"all", allNodes})
