package nemesis

import (
	"cmp"
	"context"
	"time"

	"faultlab/nodes"
)

var upgrade = Kind{
	Name:  "upgrade",
	Code:  "OP",
	About: "nodes restart one after another; with upgrade:bin=PATH they restart with that build",
	Works: has[Processes],
	Check: needNodes,
	Refuses: func(cluster any, f Fault) string {
		if f.Bin+f.Image != "" && !has[Builds](cluster) {
			return "this runtime cannot switch builds: omit bin to restart the nodes with the same build"
		}
		return ""
	},
	Options: []Option{{"bin", "the path of a program", func(f *Fault, text string) bool { f.Bin = text; return text != "" }}},
	// Nodes are down too briefly to count against a quorum. Healing does not undo the upgrade.
	Inject: func(ctx context.Context, t Target, f Fault) (func(context.Context) error, Strike, error) {
		gap := f.For / time.Duration(max(1, len(f.Nodes)))
		return restart(ctx, t, f, gap, func(ctx context.Context, id nodes.ID) error {
			build := f.Bin
			if t.Ground.policy().Images {
				build = cmp.Or(f.Image, t.Ground.Services.Upgrades[id])
			}
			if build == "" {
				return nil
			}
			return t.Cluster.(Builds).Use(ctx, id, build)
		})
	},
}.with(form{"rolling", allNodes}, form{"region", region}, form{"one", one})

// optionImage is the "image" option. It replaces the "bin" option when the nodes are the services of a compose file.
var optionImage = Option{"image", "the name of an image", func(f *Fault, text string) bool {
	f.Image = text
	return text != ""
}}
