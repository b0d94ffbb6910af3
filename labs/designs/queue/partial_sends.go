package queue

import (
	"cmp"
	"slices"
	"sort"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	q "faultlab/nodes/designs/queue"
)

// A batch is the range of offsets of a multi-record send.
type batch struct {
	first, last uint64
	op          int
}

// torn judges Q35. A region may be promoted with the mirrors that it has, so a mirror that ends within a send would break the
// send's atomicity. The check uses the ends that mirrors report. It exempts tails, which a resend appends again.
func (j *judge) torn(h *history.History) history.Result {
	f := j.facts(h)
	batches := map[q.Shard][]batch{}
	for i := range h.Ops {
		if out, ok := h.Ops[i].Out.(q.SendOK); ok {
			in := h.Ops[i].In.(q.Send)
			if n := uint64(len(in.Values)); n > 1 && !f.names[id{in.Producer, in.Number}].tail {
				batches[out.Shard] = append(batches[out.Shard], batch{out.Seq, out.Seq + n - 1, i})
			}
		}
	}
	for _, list := range batches {
		slices.SortFunc(list, func(a, b batch) int { return cmp.Or(cmp.Compare(a.first, b.first), cmp.Compare(b.last, a.last)) })
	}
	within := func(end q.Cursor) (b batch, ok bool) {
		list := batches[end.Shard]
		at := sort.Search(len(list), func(i int) bool { return list[i].first > end.Seq }) - 1
		if at < 0 || list[at].last <= end.Seq {
			return b, false
		}
		return list[at], true
	}
	for _, home := range j.regions {
		for _, p := range f.promotions[home] {
			for _, end := range p.Declared {
				if b, torn := within(end); torn {
					r := refute(h, []int{b.op},
						"got offsets %d to %d of shard %s, but failover %d ended that shard at offset %d",
						b.first, b.last, end.Shard, p.Generation, end.Seq)
					return f.afterFailover(r, end.Shard)
				}
			}
		}
	}
	looked := 0
	for i := range h.Ops {
		op := &h.Ops[i]
		var ends []q.Cursor
		if out, ok := records(op); ok && out.Copy {
			ends = []q.Cursor{{Shard: out.Shard, Seq: out.End}}
		} else if out, ok := op.Out.(q.Described); ok && out.Region != out.Served {
			for _, s := range out.Shards {
				if s.First <= s.End {
					ends = append(ends, q.Cursor{Shard: s.Shard, Seq: s.End})
				}
			}
		}
		for _, end := range ends {
			looked++
			if b, torn := within(end); torn {
				return refute(h, []int{b.op, i},
					"shows that region %s's mirror of shard %s ends at offset %d, inside the send at offsets %d to %d",
					op.Region, end.Shard, end.Seq, b.first, b.last)
			}
		}
	}
	if looked == 0 {
		return judging.Inapplicable("no reply showed where a mirror ends")
	}
	return history.Passed("in %s, no mirror held only part of the records of a send",
		plural.Count(looked, "observation")).
		Summarized("%s of whole sends", plural.Count(looked, "observation"))
}
