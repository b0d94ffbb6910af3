package queue

import (
	"cmp"
	"slices"
	"time"

	"faultlab/checker/history"
	q "faultlab/nodes/designs/queue"
)

// This file finds promotions and seals in the clients' history, for nodes that emit no events. A client learns of either
// some time after it happened, so the times are less exact than those of events.

// infer fills in f.promotions and f.seals from replies.
func (f *facts) infer() {
	last := map[view][]q.State{} // the description that sawSeals got last
	for _, i := range f.returns() {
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
				if v := (view{out.Region, in.Home}); !slices.EqualFunc(last[v], out.Shards, sameSeal) {
					last[v] = out.Shards
					f.sawSeals(op, out.Shards)
				}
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
			Home: home, Generation: generation,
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

// mayHaveServed is servingDuring for inferred promotions. The generation during op is at least the one that clients had seen,
// and at most that of a later report. A generation whose region is unknown counts.
func (f *facts) mayHaveServed(in q.Promote, op *history.Op) (all []keyspaceGeneration) {
	least, most := f.generation(in.Home, op.Call), f.generation(in.Home, history.Endless)+1
	for _, reports := range f.reports[in.Home] {
		for _, r := range reports {
			if f.h.Ops[r.op].Call > op.Return {
				most = min(most, r.out.Generation)
			}
		}
	}
	for g := least; g <= max(least, most) && g <= least+maxUnseen; g++ {
		if region := f.servedIn(in.Home, g); region == in.To || region == "" {
			all = append(all, keyspaceGeneration{in.Home, g})
		}
	}
	return all
}

// maxUnseen limits a loop over generations, because a faulty node may report any number.
const maxUnseen = 1000

func sameSeal(a, b q.State) bool { return a.Shard == b.Shard && a.Sealed == b.Sealed }

// sawSeals notes the sealed shards of a description that a split or merge has continued. It finds children by their ranges
// and epochs, because a faulty node may not know their parents.
func (f *facts) sawSeals(op *history.Op, shards []q.State) {
	all := make([]spanned, len(shards))
	for i, s := range shards {
		all[i] = spanOf(s.Shard)
	}
	var later []spanned
	for i, parent := range shards {
		if !parent.Sealed {
			continue
		}
		later = later[:0]
		for _, s := range all {
			if s.continues(all[i]) {
				later = append(later, s)
			}
		}
		end, known := f.seals[parent.Shard]
		for _, child := range later {
			if slices.ContainsFunc(later, child.continues) || slices.Contains(end.children, child.Shard) {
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

// A spanned is a shard with its first and last hash. valid is false if its range is malformed.
type spanned struct {
	q.Shard
	first, last uint16
	valid       bool
}

func spanOf(s q.Shard) spanned {
	first, last, valid := s.Span()
	return spanned{s, first, last, valid}
}

// continues reports whether s has keys of an earlier shard of the same generation.
func (s spanned) continues(earlier spanned) bool {
	if s.Epoch <= earlier.Epoch || generationOf(s.Shard) != generationOf(earlier.Shard) {
		return false
	}
	return s.valid && earlier.valid && s.first <= earlier.last && earlier.first <= s.last
}
