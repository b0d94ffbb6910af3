package queue

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/anomaly"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	q "faultlab/nodes/designs/queue"
)

// This file judges what consumer groups see: cursors (Q7, Q8), and when the child of a shard is opened to them (Q9).

// A cursorFact is one requested commit, or one cursor in a reply.
type cursorFact struct {
	at    time.Duration
	asked bool
	op    int
	group string
	q.Cursor
}

// cursorFacts returns all cursor facts in time order. A commit counts from its call, and a returned cursor from its reply.
func (f *facts) cursorFacts() []cursorFact {
	list := make([]cursorFact, 0, len(f.h.Ops)/2)
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		switch in := op.In.(type) {
		case q.Commit:
			// A gateway may reject a commit after another of its own attempts took effect.
			if op.Outcome != history.Failed || answers(in, op.Out) {
				list = append(list, cursorFact{op.Call, true, i, in.Home + " " + in.Group, q.Cursor{Shard: in.Shard, Seq: in.Seq}})
			}
			if out, ok := op.Out.(q.Committed); ok {
				list = append(list, cursorFact{op.Return, false, i, in.Home + " " + in.Group, q.Cursor{Shard: in.Shard, Seq: out.Seq}})
			}
		case q.Join:
			if out, ok := op.Out.(q.Assigned); ok {
				for _, c := range out.Shards {
					list = append(list, cursorFact{op.Return, false, i, in.Home + " " + in.Group, c})
				}
			}
		}
	}
	slices.SortStableFunc(list, func(a, b cursorFact) int { return cmp.Compare(a.at, b.at) })
	return list
}

func (f *facts) committed() map[progress][]ack {
	read := map[progress][]ack{}
	for _, c := range f.cursors() {
		if !c.asked {
			p := progress{c.group, c.Shard}
			read[p] = append(read[p], ack{c.at, c.Seq})
		}
	}
	return read
}

// cursors judges that no returned cursor is beyond the offsets that the group's members have tried to commit.
func (j *judge) cursors(h *history.History) history.Result {
	asked := map[progress]uint64{}
	shown := 0
	for _, c := range j.facts(h).cursors() {
		p := progress{c.group, c.Shard}
		switch {
		case c.asked:
			asked[p] = max(asked[p], c.Seq)
		case c.Seq > asked[p]:
			group := strings.TrimPrefix(c.group, homeOf(c.Shard)+" ")
			r := refute(h, []int{c.op},
				"shows committed offset %d for group %s in shard %s, but no consumer had committed beyond offset %d",
				c.Seq, group, c.Shard, asked[p])
			return judging.Against(h, r, lastCommit(h, group, c.Shard, c.at))
		case c.Seq > 0:
			shown++
		}
	}
	return judging.Enough(history.Passed("all %d consumer offsets in replies had been committed by a consumer",
		shown), shown, 50, "committed offsets were returned")
}

// fencing judges that no member polls or commits under a generation after the shard has seen a newer one. A promotion starts a
// new cursor, and Q13 judges the fencing across promotions.
func (j *judge) fencing(h *history.History) history.Result {
	r := checker.Epochs{View: func(op *history.Op) (checker.Epoch, bool) {
		of := func(group, member string, s q.Shard, generation uint64) (checker.Epoch, bool) {
			return checker.Epoch{
				Of:     cursorName(group, s, generation),
				Number: int64(generation), Owner: member,
			}, true
		}
		switch in := op.In.(type) {
		case q.Poll:
			return of(in.Group, in.Member, in.Shard, in.Generation)
		case q.Commit:
			return of(in.Group, in.Member, in.Shard, in.Generation)
		}
		return checker.Epoch{}, false
	}}.Check(h)
	refused := 0
	for i := range h.Ops {
		switch h.Ops[i].In.(type) {
		case q.Poll, q.Commit:
			if _, ok := h.Ops[i].Out.(q.Refused); ok {
				refused++
			}
		}
	}
	if r.Evidence != nil {
		r.Evidence["refused"] = refused
	}
	return r.Sampled(history.Samples{What: "polls or commits were refused", Count: refused, Minimum: 1})
}

// cursorName names a group's cursor in a shard. A promotion starts a new cursor, which may be behind the old one.
func cursorName(group string, s q.Shard, generation uint64) string {
	name := "the committed offset of group " + group + " in shard " + s.String()
	if n := regime(generation); n > 0 {
		name += " after failover " + strconv.FormatUint(n, 10)
	}
	return name
}

// forward is the view for the check that cursors never move back, except in a promotion.
func (j *judge) forward(op *history.Op) (checker.Reading, bool) {
	in, ok := op.In.(q.Commit)
	if !ok {
		return checker.Reading{}, false
	}
	return checker.Reading{
		Of:     cursorName(in.Group, in.Shard, in.Generation),
		Number: int64(op.Out.(q.Committed).Seq),
	}, true
}

// sealsAgree judges Q39, by the events of nodes.
func (j *judge) sealsAgree(h *history.History) history.Result {
	f := j.facts(h)
	parents := map[q.Shard][]q.Shard{}
	for s, end := range f.seals {
		for _, c := range end.children {
			parents[c] = append(parents[c], s)
		}
	}
	for i := range h.Events {
		e := &h.Events[i]
		switch b := e.Event.(type) {
		case q.Sealed:
			end, known := f.seals[b.Shard]
			if !known || !slices.ContainsFunc(b.Children, func(c q.Shard) bool { return generationOf(c) == generationOf(b.Shard) }) {
				continue
			}
			if end.seq != b.Seq || !slices.Equal(end.children, b.Children) {
				return refute(h, nil,
					"node %s sealed shard %s at offset %d with child shards %s at %s, but another replica sealed it at offset %d with child shards %s",
					e.Node, b.Shard, b.Seq, shardList(b.Children), e.At, end.seq, shardList(end.children))
			}
		case q.Serves:
			of := parents[b.Shard]
			slices.SortFunc(of, compareShards)
			for _, p := range of {
				if end := f.seals[p]; e.At < end.at {
					return refute(h, nil, "node %s served shard %s from %s, but its parent shard %s was sealed only at %s",
						e.Node, b.Shard, e.At, p, end.at).As(anomaly.OutOfOrder)
				}
			}
		}
	}
	if len(f.seals) == 0 {
		return judging.Missing(h, "no shard was split or merged")
	}
	return history.Passed("all replicas agree on the final offsets of %s", plural.Count(len(f.seals), "split or merged shard"))
}

func shardList(shards []q.Shard) string {
	var names []string
	for _, s := range shards {
		names = append(names, s.String())
	}
	return judging.List(names)
}

// sealed judges, for Q9, that no record is acknowledged or returned beyond the seal of its shard.
func (j *judge) sealed(h *history.History) history.Result {
	f := j.facts(h)
	for i := range h.Ops {
		switch out := h.Ops[i].Out.(type) {
		case q.SendOK:
			last := out.Seq + uint64(len(h.Ops[i].In.(q.Send).Values)) - 1
			if end, known := f.seals[out.Shard]; known && last > end.seq {
				return refute(h, []int{i}, "got offset %d of shard %s, but that shard was sealed at offset %d",
					last, out.Shard, end.seq)
			}
		case q.Records:
			n := len(out.Records)
			if end, known := f.seals[out.Shard]; known && n > 0 && out.Records[n-1].Seq > end.seq {
				return citing(refute(h, []int{i}, "returned offset %d of shard %s, but that shard was sealed at offset %d",
					out.Records[n-1].Seq, out.Shard, end.seq), f.ackOf(place{out.Shard, out.Records[n-1].Seq}))
			}
		}
	}
	if len(f.seals) == 0 {
		return judging.Missing(h, "no shard was split or merged")
	}
	return history.Passed("no record was appended beyond the final offsets of %s", plural.Count(len(f.seals), "split or merged shard")).
		Summarized("%s", plural.Count(len(f.seals), "split or merged shard"))
}

func compareShards(a, b q.Shard) int {
	return cmp.Or(cmp.Compare(a.Range, b.Range), cmp.Compare(a.Epoch, b.Epoch))
}

// opened judges that a group gets records of the child of a split or merge only after it has sent commits for all records of
// the parents. A run without a split or merge is not judged.
func (j *judge) opened(h *history.History) history.Result {
	f := j.facts(h)
	parents := map[q.Shard][]q.Cursor{}
	for _, s := range slices.SortedFunc(maps.Keys(f.seals), compareShards) {
		end := f.seals[s]
		for _, c := range end.children {
			if generationOf(c) == generationOf(s) {
				parents[c] = append(parents[c], q.Cursor{Shard: s, Seq: min(end.seq, f.limit(s))})
			}
		}
	}
	if len(parents) == 0 {
		return judging.Missing(h, "no shard was split or merged")
	}
	var polls []int
	for i := range h.Ops {
		in, ok := h.Ops[i].In.(q.Poll)
		if out, shown := records(&h.Ops[i]); ok && shown && len(out.Records) > 0 && parents[in.Shard] != nil {
			polls = append(polls, i)
		}
	}
	slices.SortStableFunc(polls, func(a, b int) int { return cmp.Compare(h.Ops[a].Return, h.Ops[b].Return) })
	asked := map[progress]uint64{}
	commits := f.cursors()
	shown := 0
	for _, i := range polls {
		op := &h.Ops[i]
		in := op.In.(q.Poll)
		commits = noteCommits(asked, commits, op.Return)
		for _, p := range parents[in.Shard] {
			if done := asked[progress{in.Home + " " + in.Group, p.Shard}]; done < p.Seq {
				r := citing(refute(h, []int{i},
					"gave group %s records of shard %s, but the group had committed only %d of the %d records of its parent shard %s",
					in.Group, in.Shard, done, p.Seq, p.Shard), f.ackOf(place{p.Shard, done + 1}))
				return judging.Against(h, r, lastCommit(h, in.Group, p.Shard, op.Return))
			}
		}
		shown++
	}
	if shown == 0 {
		return judging.Missing(h, "no record was polled from a shard that a split or merge created")
	}
	r := history.Passed("in %s of a shard created by a split or merge, the consumer group had first committed all "+
		"records of the old shards", plural.Count(shown, "poll")).
		Summarized("%s after a split or merge", plural.Count(shown, "poll"))
	r.Evidence = map[string]any{"children": len(parents), "polls": shown}
	return r
}
