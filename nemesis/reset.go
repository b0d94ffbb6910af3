package nemesis

import (
	"context"
	"errors"

	"faultlab/nodes"
)

var reset = Kind{
	Name:   "reset",
	Code:   "N3",
	About:  "the TCP connections of simulated services break once; data that was already sent still arrives",
	OnlyGo: true,
	Works:  has[resets],
	Check:  needNodes,
	Lacks:  lacksTCP,
	Inject: func(_ context.Context, t Target, f Fault) (func(context.Context) error, Strike, error) {
		ids, why := t.aim(f)
		spared := t.Ground.sparedPeers(f.Kind, ids)
		var errs []error
		for _, id := range ids {
			errs = append(errs, t.Cluster.(resets).ResetConnections(id, spared...))
		}
		return noHeal, Strike{Nodes: ids, Took: len(ids) > 0, Why: why}, errors.Join(errs...)
	},
}.with(form{"one", one}, form{"all", allNodes}, form{"leader", leader})

// resets is a cluster that can break the connections of a node, except those to the spared nodes.
type resets interface {
	ResetConnections(id nodes.ID, spared ...nodes.ID) error
}
