package nemesis

import (
	"context"

	"faultlab/nodes"
)

var clientCrash = Kind{
	Name:  "client-crash",
	Code:  "W1",
	About: "clients crash during a request and restart later; the outcome of that request is unknown",
	Works: anywhere,
	Check: needNodes,
	Inject: func(_ context.Context, t Target, f Fault) (func(context.Context) error, Strike, error) {
		return injectClientFault(t, f, func(c Clients) ([]nodes.ID, func()) { return c.Crash(f.Nodes) })
	},
}.with(form{"near-one", one}, form{"region", region}, form{"all", allNodes})

// injectClientFault injects a fault into the clients near the targets of f, by calling the function harm.
func injectClientFault(t Target, f Fault, harm func(Clients) (who []nodes.ID, heal func())) (func(context.Context) error, Strike, error) {
	if t.Clients == nil {
		return noHeal, Strike{Why: "no client can be harmed here"}, nil
	}
	who, undo := harm(t.Clients)
	if len(who) == 0 {
		return noHeal, Strike{Why: "no client stands near " + join(f.Nodes)}, nil
	}
	return func(context.Context) error { undo(); return nil }, Strike{Nodes: who, Took: true}, nil
}
