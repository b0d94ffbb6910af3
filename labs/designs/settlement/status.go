package settlement

import (
	"faultlab/labs/internal/groups"
	"faultlab/nodes"
)

// Placement names the accounts of each group. A group is one shard, and accounts never move.
func (*workload) Placement(nodes.Topology) groups.Placement {
	return groups.Placement{Serves: func(group string) []string { return []string{"accounts " + group + "/*"} }}
}
