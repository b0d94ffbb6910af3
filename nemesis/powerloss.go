package nemesis

import (
	"context"

	"faultlab/internal/unsynced"
	"faultlab/nodes"
)

var powerLoss = Kind{
	Name:  "power-loss",
	Code:  "P2",
	About: "nodes lose power at the same instant; writes that were not synced are lost or torn",
	Works: func(cluster any) bool { return has[Power](cluster) && has[Processes](cluster) },
	Check: needNodes,
	Takes: func(Fault) Loss { return Presence },
	Inject: func(ctx context.Context, t Target, f Fault) (func(context.Context) error, Strike, error) {
		if f.DropAll {
			ctx = unsynced.WithDropAll(ctx)
		}
		return takeDown(ctx, t, f, func(ids []nodes.ID) error { return t.Cluster.(Power).PowerLoss(ctx, ids) })
	},
}.with(form{"one", one}, form{"minority", minority}, form{"all", allNodes}, form{"region", region}, form{"leader", leader}, form{"role", role})
