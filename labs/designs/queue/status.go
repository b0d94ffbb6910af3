package queue

import (
	"slices"

	"faultlab/labs/internal/groups"
	"faultlab/nodes"
	q "faultlab/nodes/designs/queue"
)

// Placement follows the shards for which each group accepts sends. It leaves out mirrors.
func (*workload) Placement(nodes.Topology) groups.Placement {
	open := map[q.Shard]string{} // the group of each shard
	ended := map[q.Shard]bool{}
	end := func(s q.Shard) {
		ended[s] = true
		delete(open, s)
	}
	return groups.Placement{
		Observe: func(event any) {
			switch e := event.(type) {
			case q.Sealed:
				end(e.Shard)
			case q.Serves:
				if ended[e.Shard] || open[e.Shard] == e.Group {
					return
				}
				open[e.Shard] = e.Group
				for other := range open { // a region that is cut off does not seal its shards at a promotion
					if supersedes(e.Shard, other) {
						end(other)
					} else if supersedes(other, e.Shard) {
						end(e.Shard)
					}
				}
			}
		},
		Serves: func(group string) (shards []string) {
			if group == q.Directory {
				return []string{"the directory of keyspaces"}
			}
			for s, owner := range open {
				if owner == group {
					shards = append(shards, "shard "+s.String())
				}
			}
			slices.Sort(shards)
			return shards
		},
	}
}

// supersedes reports whether a holds some keys of b in a later epoch.
func supersedes(a, b q.Shard) bool {
	aFrom, aTo, _ := a.Span()
	bFrom, bTo, _ := b.Span()
	return a.Home() == b.Home() && a.Epoch > b.Epoch && aFrom <= bTo && bFrom <= aTo
}
