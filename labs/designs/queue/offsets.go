package queue

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"strings"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	q "faultlab/nodes/designs/queue"
)

// This file judges offsets: none is lost (Q1), each holds one record (Q2), readers get them in sequence (Q3), and they
// follow the order of sends (Q4, Q5).

// complete judges, for Q1, that no shard ends before an acknowledged offset. Polls cannot show that a shard has lost its
// last records.
func (j *judge) complete(h *history.History) history.Result {
	f, last := j.facts(h), lastDescribed(h)
	for _, home := range j.regions {
		op := last[home]
		if op == nil {
			continue
		}
		for _, s := range op.Out.(q.Described).Shards {
			if acked := before(f.acks()[s.Shard], op.Call); s.End < acked {
				return refute(h, []int{f.ackOf(place{s.Shard, acked}), op.Index},
					"shows that shard %s ends at offset %d, but offset %d had been acknowledged", s.Shard, s.End, acked)
			}
		}
	}
	return history.Skipped("no shard ended before an acknowledged offset")
}

// agreement judges Q2 over every offset that any client saw, including tails: in acknowledgements, in reads of shards and
// mirrors, and in reports.
func (j *judge) agreement(h *history.History) history.Result {
	f := j.facts(h)
	type seen struct {
		value *value
		op    int
	}
	at := map[q.Shard]map[uint64]seen{}
	again := 0
	for i := range h.Ops {
		sent, acked := h.Ops[i].Out.(q.SendOK)
		shown, _ := h.Ops[i].Out.(q.Records)
		shard := shown.Shard
		if acked {
			shard = sent.Shard
		}
		m := at[shard]
		if m == nil {
			m = map[uint64]seen{}
			at[shard] = m
		}
		for k, v := range f.values[i] {
			var seq uint64
			switch {
			case acked:
				seq = sent.Seq + uint64(k)
			case k < len(shown.Records):
				seq = shown.Records[k].Seq
			default:
				continue // the reply has no offset for it
			}
			switch there, known := m[seq]; {
			case !known:
				m[seq] = seen{v, i}
			case there.value != v:
				r := refute(h, []int{there.op, i}, "shows record %s at %s, but %s shows record %s there",
					v, place{shard, seq}, cite(&h.Ops[there.op]), there.value)
				r.Keys = append(r.Keys, name(v.Producer, v.Number), name(there.value.Producer, there.value.Number))
				return judging.Against(h, r, f.firstSend(v), f.firstSend(there.value))
			default:
				again++
			}
		}
	}
	for i := range h.Ops {
		out, _ := h.Ops[i].Out.(q.Reported)
		for _, t := range out.Tail {
			for _, r := range t.Records {
				there, known := at[t.Shard][r.Seq]
				if known && (there.value.Producer != r.Producer || there.value.Number != r.Number || there.value.Text != r.Value) {
					return refute(h, []int{there.op, i}, "shows record %s at %s, but %s shows record %s there",
						name(r.Producer, r.Number), place{t.Shard, r.Seq}, cite(&h.Ops[there.op]), there.value)
				}
			}
		}
	}
	if r, replaced := f.replacedUnseen(); replaced {
		return r
	}
	r := history.Passed("all %d repeated observations of an offset found the same record", again).
		Summarized("%d observations of offsets agree", again)
	return judging.Enough(r, again, 50, "offsets were observed twice")
}

// replacedUnseen looks for a record that was first sent after a reply had shown a higher offset of its shard. Its own offset
// held another record at that time, even if no client saw that record.
func (f *facts) replacedUnseen() (_ history.Result, found bool) {
	type reached struct {
		seq uint64
		op  *history.Op
	}
	highest := map[q.Shard][]reached{} // the replies that raised the highest known offset, in the order of their returns
	for _, i := range f.returns() {
		op := &f.h.Ops[i]
		sent, acked := op.Out.(q.SendOK)
		shown, _ := op.Out.(q.Records)
		if op.Outcome != history.OK || shown.Copy || len(f.values[i]) == 0 || !acked && len(shown.Records) < len(f.values[i]) {
			continue
		}
		at := place{shown.Shard, 0}
		if acked {
			at.shard = sent.Shard
		}
		earlier := highest[at.shard]
		for k, v := range f.values[i] {
			if acked {
				at.seq = sent.Seq + uint64(k)
			} else {
				at.seq = shown.Records[k].Seq
			}
			above := sort.Search(len(earlier), func(n int) bool { return earlier[n].seq > at.seq })
			send := f.firstSend(v)
			if above == len(earlier) || send == nil || send.Call > op.Return { // Q6 judges records that were not sent yet
				continue
			}
			if before := earlier[above]; before.op.Return < send.Call {
				r := refute(f.h, []int{before.op.Index, i}, "shows record %s at %s, but %s showed offset %d before that record was sent",
					v, at, cite(before.op), before.seq)
				r.Keys = append(r.Keys, name(v.Producer, v.Number))
				return judging.Against(f.h, r, send), true
			}
		}
		if len(earlier) == 0 || earlier[len(earlier)-1].seq < at.seq {
			highest[at.shard] = append(earlier, reached{at.seq, op})
		}
	}
	return history.Result{}, false
}

// keysAsSent judges, for Q6, that each record in a reply has the key of a send of that record. A third-party node
// may omit the key. The workload changes a key when it corrupts a mirror.
func (j *judge) keysAsSent(h *history.History) history.Result {
	f := j.facts(h)
	for i := range h.Ops {
		op := &h.Ops[i]
		report, _ := op.Out.(q.Reported)
		lists := report.Tail
		if out, ok := records(op); ok {
			lists = []q.Tail{{Shard: out.Shard, Records: out.Records}}
		}
		for _, list := range lists {
			for k, r := range list.Records {
				var n *sent
				if len(f.values[i]) > 0 {
					n = f.of(f.values[i][k])
				} else {
					n = f.names[id{r.Producer, r.Number}]
				}
				if n == nil || h.Ops[n.op].In.(q.Send).Key == r.Key || r.Key == "" && len(h.Events) == 0 {
					continue
				}
				if at := (place{list.Shard, r.Seq}); !f.wroteKey(at, r, op) {
					return refute(h, []int{n.op, i}, "shows record %s at %s with key %q, but it was sent with key %q",
						name(r.Producer, r.Number), at, r.Key, h.Ops[n.op].In.(q.Send).Key)
				}
			}
		}
	}
	return history.Skipped("no record had a wrong key")
}

// wroteKey reports whether the workload can have given a record the key that op read.
func (f *facts) wroteKey(at place, r q.Record, op *history.Op) bool {
	flipped := func(c *flipped) bool { return at == place{c.Shard, c.Seq} && f.h.Ops[c.op].Call < op.Return }
	return f.corrupted(op, at.shard) && slices.ContainsFunc(f.flips(), flipped) ||
		slices.ContainsFunc(f.h.Ops, func(o history.Op) bool {
			in, is := o.In.(q.Send)
			return is && in.Producer == r.Producer && in.Key == r.Key && r.Number-in.Number < uint64(len(in.Values))
		})
}

// dense judges Q3: a reply starts right after the requested offset, has no gaps, and is not empty if more records exist.
func (j *judge) dense(h *history.History) history.Result {
	shown := 0
	for i := range h.Ops {
		op := &h.Ops[i]
		out, ok := records(op)
		if !ok {
			continue
		}
		_, after, _ := reading(op.In)
		next := after + 1
		for _, r := range out.Records {
			if r.Seq != next {
				return refute(h, []int{i}, "for shard %s returned offset %d where offset %d was expected", out.Shard, r.Seq, next)
			}
			next++
		}
		shown += len(out.Records)
		if next-1 > max(out.End, after) {
			return refute(h, []int{i}, "returned offset %d of shard %s, but reports that the shard ends at offset %d",
				next-1, out.Shard, out.End)
		}
		if len(out.Records) == 0 && after < out.End {
			return refute(h, []int{i}, "returned no record after offset %d, although shard %s ends at %d", after, out.Shard, out.End)
		}
	}
	return judging.Enough(history.Passed("all %d records were returned in sequence", shown), shown, 50, "records were returned")
}

// producerOrder judges that each producer's numbers rise along each shard, and along the lineage of each key. Tail records are
// exempt, because a resend appends them at the end.
func (j *judge) producerOrder(h *history.History) history.Result {
	f := j.facts(h)
	type stands struct {
		id
		of [2]string // the shard, and the key with its keyspace
		place
		op int
	}
	list := make([]stands, 0, len(f.names))
	asked, again := make(map[id]bool, len(f.names)), 0
	for i := range h.Ops {
		in, ok := h.Ops[i].In.(q.Send)
		if !ok {
			continue
		}
		if name := (id{in.Producer, in.Number}); asked[name] {
			again++
		} else {
			asked[name] = true
		}
		if _, refused := h.Ops[i].Out.(q.Refused); refused {
			again++
		}
		key := "key " + in.Key + " of " + in.Home
		for k := range in.Values {
			name := id{in.Producer, in.Number + uint64(k)}
			if n := f.of(f.values[i][k]); n.op == i && n.placed && !n.tail && !n.expired {
				list = append(list, stands{name, [2]string{f.called(n.at.shard), key}, n.at, i})
			}
		}
	}
	for by := range 2 {
		// Usually numbers and offsets both rise in call order, and no sorting is needed.
		last, rising := map[[2]string]*stands{}, true
		for i := 0; i < len(list) && rising; i++ {
			b := &list[i]
			line := [2]string{b.producer, b.of[by]}
			a := last[line]
			rising = a == nil || a.number < b.number && order(a.shard, a.seq) < order(b.shard, b.seq)
			last[line] = b
		}
		if rising {
			continue
		}
		slices.SortFunc(list, func(a, b stands) int {
			return cmp.Or(strings.Compare(a.producer, b.producer), strings.Compare(a.of[by], b.of[by]), cmp.Compare(order(a.shard, a.seq), order(b.shard, b.seq)), cmp.Compare(a.number, b.number))
		})
		for i := 1; i < len(list); i++ {
			a, b := list[i-1], list[i]
			if a.producer == b.producer && a.of[by] == b.of[by] && b.number <= a.number {
				return refute(h, []int{a.op, b.op}, "put record %s at %s, after record %s at %s, which violates the producer's sequence order",
					name(b.producer, b.number), b.place, name(a.producer, a.number), a.place)
			}
		}
	}
	r := history.Passed("all %d records are in producer order, despite %d retried or late sends", len(list), again).
		Summarized("%d records in producer order", len(list))
	return judging.Enough(r, again, 3, "sends were retried or late")
}

// fifo judges Q4: along the lineage of a key, a send that was called after another was acknowledged comes after it.
func (j *judge) fifo(h *history.History) history.Result {
	f := j.facts(h)
	r := checker.Monotonic{Strict: true, AtLeast: 50, View: func(op *history.Op) (checker.Reading, bool) {
		in, ok := op.In.(q.Send)
		if !ok || f.passed[op.Index] {
			return checker.Reading{}, false
		}
		// If an expired send was appended twice, a retry may return the older offset.
		if n := f.names[id{in.Producer, in.Number}]; n.tail || n.expired && n.op != op.Index {
			return checker.Reading{}, false
		}
		out := op.Out.(q.SendOK)
		return checker.Reading{Of: "key " + in.Key + " of " + in.Home, Number: order(out.Shard, out.Seq)}, true
	}}.Check(f.merged)
	switch {
	case r.Verdict == history.Pass:
		r.Reason = fmt.Sprintf("all %d acknowledged sends are in real-time order", r.Evidence["readings"])
		r = r.Summarized("%d sends in real-time order", r.Evidence["readings"])
	case r.Verdict == history.Fail && len(r.Ops) == 2:
		earlier, later := &f.merged.Ops[r.Ops[0]], &f.merged.Ops[r.Ops[1]]
		a, b := earlier.Out.(q.SendOK), later.Out.(q.SendOK)
		ops, shown := r.Ops, ""
		if _, answered := h.Ops[later.Index].Out.(q.SendOK); !answered && len(f.values[later.Index]) > 0 {
			// The offset is known only from a retry or a poll.
			retry, poll := f.firstWith(place{b.Shard, b.Seq}, f.values[later.Index][0])
			if i := max(retry, poll); i >= 0 {
				ops, shown = append([]int{i}, ops...), ", as "+cite(&h.Ops[i])+" shows"
			}
		}
		return refute(h, ops, "for key %s got %s%s, but an earlier send had been acknowledged with %s at %s; a later send must come later in the log",
			later.In.(q.Send).Key, place{b.Shard, b.Seq}, shown, place{a.Shard, a.Seq}, earlier.Return)
	}
	return r
}
