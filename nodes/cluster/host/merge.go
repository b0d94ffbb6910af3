package host

import "faultlab/nodes"

// A merger is an immutable body that can be combined with a later body to the same node, such as raftlog.Raft. Under
// load, merging saves most of the messages between nodes, which are the largest cost of a write.
type merger interface {
	MergeOutgoing(next any) (merged any, ok bool)
}

// merge combines the mergers among messages that are about to be sent. An absorbed message becomes the zero value.
// None of the messages may still wait for an fsync, because a merged message takes the earlier position.
func merge(ready []held) {
	last := map[nodes.ID]*held{}
	for i := range ready {
		x := &ready[i]
		if x.unencoded == nil {
			continue
		}
		if earlier := last[x.to]; earlier != nil {
			if merged, ok := earlier.unencoded.MergeOutgoing(x.unencoded); ok {
				earlier.unencoded = merged.(merger)
				*x = held{}
				continue
			}
		}
		last[x.to] = x
	}
}
