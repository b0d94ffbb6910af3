package queue

import (
	"fmt"

	q "faultlab/nodes/designs/queue"
)

// actions lists the kinds of disruptive admin requests that the workload sends.
var actions = []string{"bit-flip", "merge", "promote", "reload", "snapshot", "split", "transfer"}

// actionOf implements labs.Lab.Actions.Of.
func actionOf(request any) (kind, text string) {
	if isInvalid(request) {
		return "", ""
	}
	switch in := request.(type) {
	case q.Flip:
		return "bit-flip", fmt.Sprintf("corrupt record %d in a mirror of shard %s", in.Seq, in.Shard)
	case q.Merge:
		return "merge", fmt.Sprintf("merge shards %s and %s", in.Left, in.Right)
	case q.Promote:
		if in.Force {
			return "promote", fmt.Sprintf("promote region %s for keyspace %s, even with a loss", in.To, in.Home)
		}
		return "promote", fmt.Sprintf("promote region %s for keyspace %s", in.To, in.Home)
	case q.PromoteNow:
		return "promote", fmt.Sprintf("promote region %s for keyspace %s by force", in.To, in.Home)
	case q.Reload:
		return "reload", fmt.Sprintf("reload group %s from a snapshot", in.Group)
	case q.SnapshotNow:
		return "snapshot", "take a snapshot of group " + in.Group
	case q.Split:
		return "split", "split shard " + in.Range
	case q.Lead:
		return "transfer", fmt.Sprintf("make %s the leader of group %s", in.Node, in.Group)
	}
	return "", ""
}
