package queue

import (
	"fmt"
	"strings"

	"faultlab/labs"
	q "faultlab/nodes/designs/queue"
)

// nextInvalid returns the next invalid request. It names a keyspace, region, group or node that does not exist, or has impossible
// parameters. See isInvalid.
func nextInvalid(w *workload, c *labs.Client) any {
	all := invalidRequests(w, c)
	w.lastInvalid++
	return all[w.lastInvalid%len(all)]
}

func invalidRequests(w *workload, c *labs.Client) []any {
	home := c.Region
	stranger := w.topology.In(w.other(c))[0]
	return []any{
		q.Send{Home: nowhere, Key: "k", Producer: fmt.Sprintf("%s lost %d", producerOf(c), c.Number), Number: 1, Values: []string{"lost"}},
		q.Send{Home: home, Key: "k", Producer: fmt.Sprintf("%s lost %d", producerOf(c), c.Number), Values: []string{"no number"}},
		q.Send{Home: home, Key: "k", Producer: fmt.Sprintf("%s lost %d", producerOf(c), c.Number), Number: 1},
		q.Send{Home: home, Key: "k", Producer: fmt.Sprintf("%s lost %d", producerOf(c), c.Number), Number: 1<<62 + 1, Values: []string{"too high"}},
		q.Describe{Home: nowhere},
		q.Reconcile{Home: nowhere},
		q.Report{Home: nowhere},
		q.Effects{Home: nowhere},
		q.Deliver{Home: nowhere, Names: []string{"lost/1"}},
		q.Join{Home: nowhere, Group: plainGroup, Member: "lost"},
		q.Leave{Home: nowhere, Group: plainGroup, Member: "lost"},
		q.Poll{Home: nowhere, Group: plainGroup, Member: "lost", Shard: q.First(nowhere)[0]},
		q.Commit{Home: nowhere, Group: plainGroup, Member: "lost", Shard: q.First(nowhere)[0], Seq: 1},
		q.Poll{Home: home, Group: plainGroup, Member: "early", Generation: unborn, Shard: q.First(home)[0]},
		q.Commit{Home: home, Group: plainGroup, Member: "early", Generation: unborn, Shard: q.First(home)[0]},
		q.Read{Shard: q.Shard{Range: q.First(home)[0].Range, Epoch: never}},
		q.Promote{Home: home, To: nowhere},
		q.Promote{Home: nowhere, To: home},
		q.Lead{Group: home + "1", Node: stranger},
		q.Lead{Group: nowhere + "1", Node: stranger},
		q.SnapshotNow{Group: nowhere + "1"},
		q.Split{Range: home + "/0005-0005"},
		q.Split{Range: nowhere + "/0000-3fff"},
		q.Split{Range: home + backwards},
		q.Split{Range: home + backwards}, // twice, because a valid split is acknowledged only on the second request
		q.Merge{Left: home + "/0000-3fff", Right: home + "/8000-bfff"},
		q.Merge{Left: home + "/c000-ffff", Right: home + "/0000-3fff"},
		q.Merge{Left: home + backwards, Right: home + "/0001-3fff"},
		q.Merge{Left: home + backwards, Right: home + "/0001-3fff"},
		q.Merge{Left: home + "/0000-3ffe", Right: home + backwards},
		q.Split{Range: home + clipped},
		q.Split{Range: home + clipped},
	}
}

const (
	nowhere = "Z"     // neither a region nor a keyspace
	never   = 999     // an epoch that no shard reaches between two promotions
	unborn  = 1 << 50 // a consumer generation that would need more promotions than any run has

	backwards = "/3fff-0000" // an empty range
	clipped   = "/0-3fff"    // a malformed range: hashes have four digits
)

// isInvalid reports whether a request must never succeed: it has invalid arguments, or it reuses a number.
func isInvalid(in any) bool {
	apart := func(left, right string) bool {
		_, end, ok := q.Shard{Range: left}.Span()
		begin, _, ok2 := q.Shard{Range: right}.Span()
		return ok && ok2 && (int(end)+1 != int(begin) || homeOf(q.Shard{Range: left}) != homeOf(q.Shard{Range: right}))
	}
	switch in := in.(type) {
	case q.Send:
		return in.Home == nowhere || in.Number == 0 || in.Number > 1<<62 || len(in.Values) == 0 || isReuse(in)
	case q.Describe:
		return in.Home == nowhere
	case q.Reconcile:
		return in.Home == nowhere
	case q.Report:
		return in.Home == nowhere
	case q.Effects:
		return in.Home == nowhere
	case q.Read:
		return in.Shard.Epoch == never
	case q.Poll:
		return in.Home == nowhere || in.Generation == unborn
	case q.Commit:
		return in.Home == nowhere || in.Generation == unborn
	case q.Join, q.Leave, q.Deliver:
		return keyspaceOf(in) == nowhere
	case q.Promote:
		return in.Home == nowhere || in.To == nowhere
	case q.Lead:
		return in.Node == "" || !strings.HasPrefix(in.Group, labs.RegionOf(string(in.Node)))
	case q.SnapshotNow:
		return in.Group == nowhere+"1"
	case q.Split:
		from, to, _ := q.Shard{Range: in.Range}.Span()
		return strings.HasSuffix(in.Range, backwards) || homeOf(q.Shard{Range: in.Range}) == nowhere || from == to
	case q.Merge:
		return strings.HasSuffix(in.Left, backwards) || strings.HasSuffix(in.Right, backwards) || apart(in.Left, in.Right)
	}
	return false
}
