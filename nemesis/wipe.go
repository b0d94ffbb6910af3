package nemesis

import (
	"context"

	"faultlab/nodes"
)

var wipe = Kind{
	Name:  "wipe",
	Code:  "P4",
	About: "nodes lose their whole disk, and rejoin empty under their old names",
	Works: func(cluster any) bool { return has[Wipes](cluster) && has[Processes](cluster) },
	Check: needNodes,
	Takes: func(Fault) Loss { return Promises },
	Inject: func(ctx context.Context, t Target, f Fault) (func(context.Context) error, Strike, error) {
		erase := func(ids []nodes.ID) error { return forEach(ctx, ids, t.Cluster.(Wipes).Wipe) }
		if f.Permanent {
			return lose(ctx, t, f, erase)
		}
		return takeDown(ctx, t, f, erase)
	},
}.with(form{"one", one}, form{"minority", minority}, form{"leader", leader}, form{"region", region}, form{"all", allNodes}).named(form{"zone", zone})
