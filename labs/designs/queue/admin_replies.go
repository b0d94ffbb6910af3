package queue

import (
	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	q "faultlab/nodes/designs/queue"
	"faultlab/nodes/replicated"
)

// This file judges the final replies to admin requests by what clients saw (Q46).

// asHandOver implements judging.GroupReplies.Request.
func asHandOver(in any) any {
	if lead, is := in.(q.Lead); is && !isInvalid(in) {
		return replicated.HandOver{Group: lead.Group, Node: lead.Node}
	}
	return in
}

// boundariesAreTrue judges the reply Done to a split or merge. It is false if a shard that the request had to end was open
// during the whole request.
func (j *judge) boundariesAreTrue(h *history.History) history.Result {
	spells, replies := j.facts(h).openSpells(), 0
	for op := range judging.AllOps(h) {
		if op.Outcome != history.OK || isInvalid(op.In) {
			continue
		}
		var lower q.Shard // a range that ends at the boundary
		_, splits := op.In.(q.Split)
		switch in := op.In.(type) {
		case q.Split:
			lower.Range, _ = halves(in.Range)
		case q.Merge:
			lower.Range = in.Left
		default:
			continue
		}
		replies++
		boundary := spanOf(lower).last
		for _, s := range spells {
			mustEnd := s.last == boundary
			if splits {
				mustEnd = s.first <= boundary && boundary < s.last
			}
			if mustEnd && homeOf(s.Shard) == homeOf(lower) && s.from < op.Call && op.Return < s.until {
				return refuteOp(op, []int{s.firstSend, s.lastSend}, "for the boundary at hash %04x got done, but the "+
					"old shard %s accepted records before and after that request", boundary, s.Shard)
			}
		}
	}
	if replies == 0 {
		return judging.Inapplicable("no split or merge got done")
	}
	return history.Passed("%s to splits and merges held", plural.Count(replies, "final reply")).
		Summarized("%s to splits and merges", plural.Count(replies, "reply"))
}

// An openSpell is a period in which a shard was certainly open, with the sends that show its ends.
type openSpell struct {
	spanned
	period
	firstSend, lastSend int
}

// openSpells returns a spell for each shard with records on the canonical lineage. It lasts from the first acknowledgement to
// the first attempt of the last send.
func (f *facts) openSpells() (all []openSpell) {
	indexes := map[q.Shard]int{}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		out, ok := op.Out.(q.SendOK)
		if !ok || len(f.values[i]) == 0 || !f.canonical(out.Shard, out.Seq) || f.endUnknown(out.Shard) {
			continue
		}
		at, known := indexes[out.Shard]
		if !known {
			at = len(all)
			indexes[out.Shard] = at
			all = append(all, openSpell{spanned: spanOf(out.Shard), from: op.Return, firstSend: i})
		}
		if first := f.of(f.values[i][0]).op; f.h.Ops[first].Call > all[at].until {
			all[at].until, all[at].lastSend = f.h.Ops[first].Call, first
		}
	}
	return all
}

// endUnknown reports whether a promotion has ended a shard at an offset that no reply shows.
func (f *facts) endUnknown(s q.Shard) bool {
	return f.generation(homeOf(s), history.Endless) > generationOf(s) && f.limit(s) == ^uint64(0)
}
