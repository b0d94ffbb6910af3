package queue

import (
	"cmp"
	"slices"
	"time"

	"faultlab/checker/history"
	q "faultlab/nodes/queue"
)

// This file finds promotions and seals in the clients' history, for nodes that emit no events. A client learns of either
// some time after it happened, so the times are less exact than those of events.

// infer fills in f.promotions and f.seals from replies.
func (f *facts) infer() {
	for _, i := range inOrderOfReturn(f.h) {
		op := &f.h.Ops[i]
		switch out := op.Out.(type) {
		case q.SendOK:
			f.sawGeneration(op, homeOf(out.Shard), generationOf(out.Shard))
		case q.Assigned:
			f.sawGeneration(op, keyspaceOf(op.In), regime(out.Generation))
		case q.Described:
			if in, asked := op.In.(q.Describe); asked {
				f.sawGeneration(op, in.Home, out.Generation)
				f.sawLineage(in.Home, out)
				f.sawSeals(op, out.Shards)
			}
		}
	}
	first := map[q.Shard]time.Duration{} // when a send to the shard was first acknowledged
	for i := range f.h.Ops {
		if out, ok := f.h.Ops[i].Out.(q.SendOK); ok && first[out.Shard] == 0 {
			first[out.Shard] = f.h.Ops[i].Return
		}
	}
	for s, end := range f.seals {
		for _, child := range end.children {
			end.at = min(end.at, cmp.Or(first[child], end.at))
		}
		f.seals[s] = end
	}
}

// sawGeneration notes that a reply shows a keyspace after a number of promotions.
func (f *facts) sawGeneration(op *history.Op, home string, generation uint64) {
	list := f.promotions[home]
	if n := len(list); generation > 0 && (n == 0 || list[n-1].Generation < generation) {
		list = append(list, promotion{
			Promoted: q.Promoted{Home: home, Generation: generation},
			earliest: op.Return - promotionKnown, at: op.Return, told: map[string]time.Duration{},
		})
		f.promotions[home] = list
	}
	for _, p := range list {
		if p.Generation <= generation {
			p.told[op.Region] = cmp.Or(p.told[op.Region], op.Return)
		}
	}
}

// sawLineage takes the region of the latest promotion from a description. The serving region also knows the declared ends.
func (f *facts) sawLineage(home string, d q.Described) {
	list := f.promotions[home]
	if len(list) == 0 || list[len(list)-1].Generation != d.Generation {
		return
	}
	p := &list[len(list)-1]
	if p.Region = d.Served; d.Region == d.Served {
		p.ends = map[q.Shard]uint64{}
		for _, s := range d.Shards {
			p.ends[s.Shard] = s.End
		}
	}
}

// sawSeals notes the sealed shards of a description that a split or merge has continued. It finds children by their ranges
// and epochs, because a faulty node may not know their parents.
func (f *facts) sawSeals(op *history.Op, shards []q.State) {
	for _, parent := range shards {
		if !parent.Sealed {
			continue
		}
		end, known := f.seals[parent.Shard]
		for _, child := range shards {
			if !continues(child.Shard, parent.Shard) || slices.Contains(end.children, child.Shard) {
				continue
			}
			between := func(s q.State) bool { return continues(s.Shard, parent.Shard) && continues(child.Shard, s.Shard) }
			if slices.ContainsFunc(shards, between) {
				continue
			}
			if !known {
				end, known = seal{seq: parent.End, at: op.Return}, true
			}
			end.children = append(end.children, child.Shard)
			slices.SortFunc(end.children, compareShards)
			f.seals[parent.Shard] = end
		}
	}
}

// continues reports whether a later shard of the same generation has keys of an earlier one.
func continues(later, earlier q.Shard) bool {
	if later.Epoch <= earlier.Epoch || generationOf(later) != generationOf(earlier) {
		return false
	}
	from, to, ok := later.Span()
	first, last, ok2 := earlier.Span()
	return ok && ok2 && from <= last && first <= to
}
