package queue

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/checker/linear"
	q "faultlab/nodes/designs/queue"
)

// This file has the sequential models with which Porcupine checks Q2, Q4 and Q8. They read only requests and replies,
// and use no other file of this package, so that they cannot share a bug with its checkers. They claim nothing about
// mirrors, duplicates, refusals, late replies, or the end of a shard that a read reports. They also reject violations of
// other guarantees, such as a record that no client sent (Q6), so a rejection is a disagreement only if the run has no
// failure.

// A modelled is a checker with a model for Porcupine.
type modelled[S comparable] struct {
	checker.Checker
	model func() linear.Model[S]
	// view converts successful operations, in the order of their returns. It reads only the requests of h.
	view func(h *history.History, replies []*history.Op) []linear.Op
}

// withShardLogs adds the model that each shard is a log.
func withShardLogs(c checker.Checker) checker.Checker {
	return modelled[*logState]{c, logModel, shardOps}
}

// withKeyLogs adds the model that the sends to each key form a log, across splits and merges.
func withKeyLogs(c checker.Checker) checker.Checker { return modelled[*logState]{c, logModel, keyOps} }

// withCursors adds the model of a consumer group's cursor.
func withCursors(c checker.Checker) checker.Checker {
	return modelled[cursorState]{c, cursorModel, cursorOps}
}

// CrossCheck gives Porcupine the whole history if r is a pass, and otherwise the counterexample of r.
func (m modelled[S]) CrossCheck(h *history.History, r history.Result) history.Result {
	cited := map[content]bool{} // a counterexample includes the acknowledgements of these records
	for _, i := range r.Ops {
		for _, c := range sentBy(&h.Ops[i]) {
			cited[c] = true
		}
		out, _ := h.Ops[i].Out.(q.Records)
		for _, record := range out.Records {
			cited[contentOf(record)] = true
		}
	}
	relevant := func(i int) bool {
		return slices.Contains(r.Ops, i) || slices.ContainsFunc(sentBy(&h.Ops[i]), func(c content) bool { return cited[c] })
	}
	var replies []*history.Op
	for i := range h.Ops {
		if h.Ops[i].Outcome == history.OK && (r.Verdict == history.Pass || relevant(i)) {
			replies = append(replies, &h.Ops[i])
		}
	}
	slices.SortStableFunc(replies, func(a, b *history.Op) int { return cmp.Compare(a.Return, b.Return) })
	return linear.CrossCheck(m.model(), m.view(h, replies), r, linear.Budget{Confirm: h.Confirm})
}

// A content is a record without its offset.
type content struct {
	producer string
	number   uint64
	value    string
}

func contentOf(r q.Record) content { return content{r.Producer, r.Number, r.Value} }

// sentBy returns the records of a send, or none for another operation.
func sentBy(op *history.Op) []content {
	in, _ := op.In.(q.Send)
	all := make([]content, len(in.Values))
	for k, v := range in.Values {
		all[k] = content{in.Producer, in.Number + uint64(k), v}
	}
	return all
}

// A logOp appends or reads consecutive records.
type logOp struct {
	log     string
	shard   q.Shard
	records []q.Record // at least one
	isRead  bool
	follows *logOp // of an append: the append with the next lower offset; no client saw the offsets between the two
}

func (o *logOp) last() q.Record { return o.records[len(o.records)-1] }

// compareStart compares the first offset of o with an offset of a shard. A child shard has a higher epoch than its parents.
func (o *logOp) compareStart(s q.Shard, seq uint64) int {
	return cmp.Or(cmp.Compare(o.shard.Epoch, s.Epoch), cmp.Compare(o.records[0].Seq, seq))
}

func (o *logOp) String() string {
	from, to := o.records[0], o.last()
	if len(o.records) == 1 {
		return fmt.Sprintf("%s/%d at offset %d of %s", from.Producer, from.Number, from.Seq, o.shard)
	}
	return fmt.Sprintf("%s/%d to %s/%d at offsets %d to %d of %s",
		from.Producer, from.Number, to.Producer, to.Number, from.Seq, to.Seq, o.shard)
}

// A logState is a log, as a list of appends. The empty log has neither field.
type logState struct {
	newest *logOp
	older  *logState
}

// holds reports whether the log has the given records at their offsets.
func (s *logState) holds(records []q.Record) bool {
	for _, r := range slices.Backward(records) {
		for s.newest != nil && s.newest.records[0].Seq > r.Seq {
			s = s.older
		}
		if s.newest == nil || s.newest.last().Seq < r.Seq {
			return false
		}
		if stored := s.newest.records; contentOf(stored[r.Seq-stored[0].Seq]) != contentOf(r) {
			return false
		}
	}
	return true
}

// logModel returns the model of a log: an append gets the next offsets, and a read returns appended records.
func logModel() linear.Model[*logState] {
	notHeld, notNext := errors.New("it lacks these records"), errors.New("it ends at another offset")
	interned := map[logState]*logState{} // equal logs must be equal pointers
	return linear.Model[*logState]{
		Name: "log", Init: new(logState),
		Step: func(s *logState, in, _ any) (*logState, error) {
			o, end := in.(*logOp), s.newest
			switch {
			case o.isRead && s.holds(o.records):
				return s, nil
			case o.isRead:
				return s, notHeld
			case o.follows != end, end != nil && o.compareStart(end.shard, end.last().Seq) <= 0:
				return s, notNext
			}
			next := logState{o, s}
			if interned[next] == nil {
				interned[next] = &next
			}
			return interned[next], nil
		},
		Key: func(in any) string { return in.(*logOp).log },
		Say: func(in, _ any) string {
			if in.(*logOp).isRead {
				return fmt.Sprint("read ", in)
			}
			return fmt.Sprint("send ", in)
		},
		Show: func(s *logState) string {
			if s.newest == nil {
				return "no record"
			}
			return fmt.Sprint("ends with ", s.newest)
		},
	}
}

// An appendList turns replies into appends. An append lasts from the first attempt to send its records until the reply.
// Retries that return the same offset are one append. A record that is stored again, as after a promotion, is another.
type appendList struct {
	logOf     func(q.Send, q.Shard) string
	firstSent map[content]*history.Op
	stored    map[q.Shard]map[uint64]content
	ops       []linear.Op
}

// newAppendList returns the appends of the acknowledged sends.
func newAppendList(h *history.History, replies []*history.Op, logOf func(q.Send, q.Shard) string) *appendList {
	l := &appendList{logOf, make(map[content]*history.Op, len(h.Ops)), map[q.Shard]map[uint64]content{}, make([]linear.Op, 0, len(replies))}
	for i := len(h.Ops) - 1; i >= 0; i-- {
		for _, c := range sentBy(&h.Ops[i]) {
			l.firstSent[c] = &h.Ops[i]
		}
	}
	for _, op := range replies {
		if out, acked := op.Out.(q.SendOK); acked {
			for k, c := range sentBy(op) {
				if seq := out.Seq + uint64(k); l.stored[out.Shard][seq] != c {
					l.add(op, out.Shard, seq, c)
				}
			}
		}
	}
	return l
}

// add adds the append of a record that a reply shows, unless no client had sent that record.
func (l *appendList) add(reply *history.Op, shard q.Shard, seq uint64, c content) {
	send := l.firstSent[c]
	if send == nil || send.Call > reply.Return {
		return
	}
	if l.stored[shard] == nil {
		l.stored[shard] = map[uint64]content{}
	}
	l.stored[shard][seq] = c
	record := q.Record{Seq: seq, Producer: c.producer, Number: c.number, Value: c.value}
	if n := len(l.ops) - 1; n >= 0 && l.ops[n].Index == send.Index && l.ops[n].Return == reply.Return {
		if o := l.ops[n].In.(*logOp); o.shard == shard && o.last().Seq+1 == seq {
			o.records = append(o.records, record)
			return
		}
	}
	op := linear.From(send, &logOp{log: l.logOf(send.In.(q.Send), shard), shard: shard, records: []q.Record{record}}, nil)
	op.Return, op.Outcome = reply.Return, history.OK
	l.ops = append(l.ops, op)
}

// linked returns the appends, with logOp.follows set.
func (l *appendList) linked() []linear.Op {
	all := make([]*logOp, len(l.ops))
	for i := range l.ops {
		all[i] = l.ops[i].In.(*logOp)
	}
	slices.SortStableFunc(all, func(a, b *logOp) int { return a.compareStart(b.shard, b.records[0].Seq) })
	previous := map[string]*logOp{}
	for _, o := range all {
		o.follows = previous[o.log]
		previous[o.log] = o
	}
	return l.ops
}

// shardOps returns the appends and reads of each shard. A send without an acknowledgement gets its offset from the first
// read that returns it. A promotion starts new shards, so the records that it leaves out stay in their logs.
func shardOps(h *history.History, replies []*history.Op) []linear.Op {
	appends := newAppendList(h, replies, func(_ q.Send, s q.Shard) string { return s.String() })
	var reads []linear.Op
	for _, op := range replies {
		out, _ := op.Out.(q.Records)
		if out.Copy || len(out.Records) == 0 {
			continue
		}
		for _, r := range out.Records {
			if _, taken := appends.stored[out.Shard][r.Seq]; !taken {
				appends.add(op, out.Shard, r.Seq, contentOf(r))
			}
		}
		read := &logOp{log: out.Shard.String(), shard: out.Shard, records: out.Records, isRead: true}
		reads = append(reads, linear.From(op, read, nil))
	}
	return append(appends.linked(), reads...)
}

// Each promotion of a keyspace starts a new block of shard epochs, and one of consumer generations; see protocol.md.
const (
	epochBlock      = 1000
	generationBlock = 1_000_000
)

// keyOps returns the appends of each key that has at least two. A promotion starts a new log, because a region that is
// cut off still appends to the old one.
func keyOps(h *history.History, replies []*history.Op) []linear.Op {
	count := map[string]int{}
	ops := newAppendList(h, replies, func(in q.Send, s q.Shard) string {
		log := fmt.Sprintf("key %s of %s, promotion %d", in.Key, in.Home, s.Epoch/epochBlock)
		count[log]++
		return log
	}).linked()
	return slices.DeleteFunc(ops, func(op linear.Op) bool { return count[op.In.(*logOp).log] < 2 })
}

// A cursorState is a group's committed offset in a shard, and the newest generation that the shard has served.
type cursorState struct{ seq, generation uint64 }

// A cursorOp is a commit, whose output is the committed offset, or a poll, which has no output.
type cursorOp struct {
	cursor string
	cursorState
	// highest is the highest offset that the group had tried to commit when the reply arrived. Any such attempt may have
	// moved the cursor without a reply, or before a promotion.
	highest uint64
}

// cursorModel returns the model of a cursor: only commits move it, only forward, and never in an outdated generation.
func cursorModel() linear.Model[cursorState] {
	outdated, elsewhere := errors.New("it has a newer generation"), errors.New("it is at another offset")
	return linear.Model[cursorState]{
		Name: "cursor",
		Step: func(s cursorState, in, out any) (cursorState, error) {
			o := in.(cursorOp)
			switch seq, isCommit := out.(uint64); {
			case o.generation < s.generation:
				return s, outdated
			case !isCommit:
				return cursorState{s.seq, o.generation}, nil
			case seq < max(s.seq, o.seq) || seq > o.highest:
				return s, elsewhere
			default:
				return cursorState{seq, o.generation}, nil
			}
		},
		Key: func(in any) string { return in.(cursorOp).cursor },
		Say: func(in, out any) string {
			o := in.(cursorOp)
			if out == nil {
				return fmt.Sprintf("poll in generation %d", o.generation)
			}
			return fmt.Sprintf("commit %d in generation %d: cursor at %d", o.seq, o.generation, out)
		},
		Show: func(s cursorState) string { return fmt.Sprintf("cursor at %d, generation %d", s.seq, s.generation) },
	}
}

// cursorOps returns the polls and commits of each cursor. A promotion starts a new cursor.
func cursorOps(h *history.History, replies []*history.Op) (ops []linear.Op) {
	type owner struct {
		group string
		shard q.Shard
	}
	highest, uncalled := map[owner]uint64{}, h.Ops
	add := func(op *history.Op, o owner, request cursorState, out any) {
		cursor := fmt.Sprintf("group %s in %s, promotion %d", o.group, o.shard, request.generation/generationBlock)
		ops = append(ops, linear.From(op, cursorOp{cursor, request, highest[o]}, out))
	}
	for _, op := range replies {
		for ; len(uncalled) > 0 && uncalled[0].Call <= op.Return; uncalled = uncalled[1:] {
			if in, ok := uncalled[0].In.(q.Commit); ok {
				o := owner{in.Group, in.Shard}
				highest[o] = max(highest[o], in.Seq)
			}
		}
		switch in := op.In.(type) {
		case q.Poll:
			add(op, owner{in.Group, in.Shard}, cursorState{generation: in.Generation}, nil)
		case q.Commit:
			add(op, owner{in.Group, in.Shard}, cursorState{in.Seq, in.Generation}, op.Out.(q.Committed).Seq)
		}
	}
	return ops
}
