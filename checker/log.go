package checker

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"faultlab/checker/history"
	"faultlab/internal/plural"
)

// A LogOp describes the sends, polls and commits that one operation performed as a single transaction.
//
// The polls of failed and unknown operations count too, because a log may deliver only safe records, whatever the outcome of
// the polling operation. The sends of an unknown operation took effect if an OK operation polled one of them.
type LogOp[V comparable] struct {
	Sends []Record[V] // an unknown offset is negative
	Polls []Record[V] // in the order in which they were delivered

	// Moved means that an assignment or a seek changed the client's read positions before its polls. The client keeps its
	// position in the logs listed in Keeps. Its polls of other logs are not compared with its earlier polls.
	Moved bool
	Keeps []string
	// Rebalanced lists the logs whose consumers changed during the operation. Polls of these logs are not compared with the
	// client's earlier polls.
	Rebalanced []string

	Group   string      // the consumer group that polls and commits
	Commits []Record[V] // offsets up to which all records were processed; values are ignored

	assigns, subscribes bool // the client picks its logs itself, or lets the broker move them between its polls
}

// A Record is a value at an offset of a log.
type Record[V comparable] struct {
	Log    string
	Offset int64
	Value  V
}

// The anomalies that Log detects. A failure names the first one in this order. The names are those of Jepsen's Kafka
// workload, where it has one.
const (
	InconsistentOffsets = "inconsistent-offsets"  // two values at one offset
	AbortedRead         = "G1a"                   // a value was polled although its send failed
	PhantomRead         = "phantom"               // a value was polled that no client sent
	FutureRead          = "future-read"           // a value was polled before its send was called
	PrecommittedRead    = "precommitted-read"     // a transaction polled its own send before it committed
	CircularRead        = "G1c"                   // a transaction polled a value that depends on its own sends, or on later ones
	LostWrite           = "lost-write"            // an acknowledged value was never polled, but a later value was
	DuplicateValue      = "duplicate"             // one value at two offsets
	CommitAhead         = "commit-ahead"          // committed past a record that had not been delivered to the group
	PollBackIn          = "int-nonmonotonic-poll" // offsets decreased within one poll
	PollSkipIn          = "int-poll-skip"         // a poll skipped a record
	PollBack            = "nonmonotonic-poll"     // a client's poll went back behind its last one
	PollSkip            = "poll-skip"             // a client's poll skipped a record after its last one
	SendBackIn          = "int-nonmonotonic-send" // offsets decreased within one operation's sends
	SendSkipIn          = "int-send-skip"         // another record lies between two sends of one operation
	SendBack            = "nonmonotonic-send"     // a client's send came before its last one
	RealTimeSend        = "realtime-send"         // a send came before one that was acknowledged before it was called
	Unseen              = "unseen"                // acknowledged, never polled, and nothing after it was: lost at the end, or the readers are slow
)

var logAnomalies = [...]string{InconsistentOffsets, AbortedRead, PhantomRead, FutureRead, PrecommittedRead, CircularRead, LostWrite,
	DuplicateValue, CommitAhead, PollBackIn, PollSkipIn, PollBack, PollSkip, SendBackIn, SendBack, SendSkipIn, RealTimeSend, Unseen}

// Log checks Kafka-style partitioned logs. Each value must be sent only once. A value that was never polled makes the verdict
// undetermined, because a consumer may be slow. Any other anomaly is a failure unless it is allowed.
type Log[V comparable] struct {
	View    func(op *history.Op) (l LogOp[V], ok bool)
	Allow   []string // anomalies that the system is allowed to show
	Forbid  []string // anomalies that are allowed unless listed here: SendSkipIn, as transactions may interleave
	Dense   bool     // offsets have no holes, so omitting one is a skip even if no record is known there
	AtLeast int      // acknowledged sends that were polled that a pass needs; 0: 1

	// Unordered disables the checks on the order of polls and sends, for callers that check order in another view of the
	// history.
	Unordered bool

	unobserved bool // the result of some poll is missing, so a value that no poll shows may not be lost
}

// A logState is the working state of one Log check.
type logState[V comparable] struct {
	Log[V]
	h      *history.History
	counts map[string]int
	first  map[string]history.Result
	logs   map[string]*oneLog[V]
	order  []*oneLog[V]
	last   *oneLog[V] // cache of the last lookup, which is usually repeated
	values map[V]*sent
	room   []sent      // preallocated entries for values
	proofs map[int]int // for each unknown operation that took effect, the position of a poll that proves it

	regrouped bool // a subscriber skipped or went back between two polls, which was taken for a rebalance
}

// oneLog is one partition.
type oneLog[V comparable] struct {
	name    string
	at      map[int64]place[V]
	offsets []int64 // the known offsets, sorted after all operations are read
	polled  int64   // the highest polled offset; -1: none
}

// find returns the index of an offset in l.offsets, or the index at which it would be inserted.
func (l *oneLog[V]) find(offset int64) (at int, known bool) {
	if len(l.offsets) > 0 {
		if at := uint64(offset - l.offsets[0]); at < uint64(len(l.offsets)) && l.offsets[at] == offset { // no hole precedes it
			return int(at), true
		}
	}
	return slices.BinarySearch(l.offsets, offset)
}

type place[V comparable] struct {
	value V
	op    int // position of the first operation that reported the value at this offset
}

// A sent holds the known facts about one value that was sent to a log.
type sent struct {
	op      int // position of its send with the most definite outcome; -1: none
	called  int // position of the first send that may have taken effect; -1: none
	log     string
	offset  int64 // its first reported offset; negative: unknown
	at      int   // position of the operation that reported that offset
	polled  int   // position of its first poll; -1: never
	settled bool  // the log's index has it at that offset, so a repeated report can be skipped
	resent  bool  // more than one send may have taken effect
}

// Check judges all of h.
func (c Log[V]) Check(h *history.History) history.Result {
	r, _ := c.check(h)
	return r
}

// check is Check, and also returns the final state.
func (c Log[V]) check(h *history.History) (history.Result, *logState[V]) {
	s := &logState[V]{Log: c, h: h, counts: map[string]int{}, first: map[string]history.Result{}, logs: map[string]*oneLog[V]{}, values: make(map[V]*sent, len(h.Ops)), proofs: map[int]int{}}
	ops, nothing := make([]*LogOp[V], len(h.Ops)), new(LogOp[V])
	for i := range h.Ops {
		ops[i] = nothing
		if l, ok := c.View(&h.Ops[i]); ok {
			ops[i] = new(l)
			for _, r := range l.Sends {
				s.send(i, r)
			}
		}
	}
	for i := range h.Ops {
		for _, r := range ops[i].Polls {
			s.poll(i, r)
		}
		s.precommitted(i, ops[i])
	}
	for i := range h.Ops {
		s.prove(i, ops[i])
	}
	for _, l := range s.order {
		slices.Sort(l.offsets)
	}
	if !c.Unordered {
		s.sequences(ops)
	}
	s.cycles(ops)
	if !c.unobserved {
		s.commits(ops)
	}
	acked, seen := s.losses(ops)
	return s.result(acked, seen), s
}

func (s *logState[V]) note(kind string, ops []int, format string, args ...any) {
	if s.counts[kind]++; s.counts[kind] == 1 {
		s.first[kind] = history.Refuted(ops, format, args...).As(kind)
	}
}

// repeats reports whether this kind of anomaly already has an example, so that the caller need not build another. If
// so, it counts the new occurrence.
func (s *logState[V]) repeats(kind string) bool {
	if s.counts[kind] == 0 {
		return false
	}
	s.counts[kind]++
	return true
}

func (s *logState[V]) log(name string) *oneLog[V] {
	if s.last != nil && s.last.name == name {
		return s.last
	}
	l := s.logs[name]
	if l == nil {
		l = &oneLog[V]{name: name, at: map[int64]place[V]{}, polled: -1}
		s.logs[name] = l
		s.order = append(s.order, l)
	}
	s.last = l
	return l
}

func (s *logState[V]) send(i int, r Record[V]) {
	op := &s.h.Ops[i]
	v := s.values[r.Value]
	if v == nil {
		if len(s.room) == 0 {
			s.room = make([]sent, 256)
		}
		v, s.room = &s.room[0], s.room[1:]
		*v = sent{op: i, called: -1, log: r.Log, offset: -1, polled: -1}
		s.values[r.Value] = v
	} else if v.op < 0 || rank(op.Outcome) > rank(s.h.Ops[v.op].Outcome) {
		v.op, v.log, v.settled = i, r.Log, false
	}
	switch {
	case op.Outcome == history.Failed:
	case v.called < 0:
		v.called = i
	default:
		v.resent = true
	}
	if op.Outcome == history.OK && r.Offset >= 0 {
		s.place(i, r, v)
	}
}

// place records a value's offset, and reports conflicts with earlier observations.
func (s *logState[V]) place(i int, r Record[V], v *sent) {
	if v.offset >= 0 && v.offset == r.Offset && v.log == r.Log && v.settled {
		return
	}
	l := s.log(r.Log)
	if there, known := l.at[r.Offset]; known && there.value != r.Value {
		s.note(InconsistentOffsets, indices(s.h, there.op, i), "%s has %v at offset %d of %s, but %s has %v there",
			name(&s.h.Ops[there.op]), there.value, r.Offset, r.Log, name(&s.h.Ops[i]), r.Value)
	} else if !known {
		l.at[r.Offset] = place[V]{r.Value, i}
		l.offsets = append(l.offsets, r.Offset)
		v.settled = v.settled || v.offset < 0
	}
	switch {
	case v.offset < 0:
		v.log, v.offset, v.at = r.Log, r.Offset, i
	case v.offset != r.Offset || v.log != r.Log:
		s.note(DuplicateValue, indices(s.h, v.at, i),
			"record %v is at two offsets: %s reported offset %d of %s, and %s reported offset %d of %s",
			r.Value, name(&s.h.Ops[v.at]), v.offset, logNoun(v.log), name(&s.h.Ops[i]), r.Offset, logNoun(r.Log))
	}
}

// logNoun returns a log's name for a sentence. Some workloads already name their logs "log 3" or "the log".
func logNoun(name string) string {
	if slices.Contains(strings.Fields(name), "log") {
		return name
	}
	return "log " + name
}

func (s *logState[V]) poll(i int, r Record[V]) {
	op, v := &s.h.Ops[i], s.values[r.Value]
	switch {
	case v == nil:
		s.note(PhantomRead, indices(s.h, i), "%s polled %v, which no client sent", name(op), r.Value)
		v = &sent{op: -1, called: -1, offset: -1, polled: -1}
		s.values[r.Value] = v
	case v.op < 0:
	case v.called >= 0 && op.Return < s.h.Ops[v.called].Call:
		s.note(FutureRead, indices(s.h, v.called, i), "%s polled %v before it was sent: %s sent it, and started later", name(op), r.Value, name(&s.h.Ops[v.called]))
	case v.called < 0 && op.Outcome == history.OK:
		s.note(AbortedRead, indices(s.h, v.op, i), "%s polled %v, although %s failed to send it", name(op), r.Value, name(&s.h.Ops[v.op]))
	}
	if op.Outcome == history.OK {
		if v.polled < 0 {
			v.polled = i
		}
		l := s.log(r.Log)
		l.polled = max(l.polled, r.Offset)
	}
	s.place(i, r, v)
}

// precommitted reports records that were polled by the operation that sent them.
func (s *logState[V]) precommitted(i int, l *LogOp[V]) {
	for _, r := range l.Sends {
		if slices.ContainsFunc(l.Polls, func(p Record[V]) bool { return p.Log == r.Log && p.Value == r.Value }) {
			s.note(PrecommittedRead, indices(s.h, i), "%s sent %v and polled it before its own transaction committed", name(&s.h.Ops[i]), r.Value)
		}
	}
}

// prove determines whether an unknown operation took effect. If one of its sends was polled, the whole operation did.
func (s *logState[V]) prove(i int, l *LogOp[V]) {
	if s.h.Ops[i].Outcome != history.Unknown {
		return
	}
	for _, r := range l.Sends {
		if v := s.values[r.Value]; v.op == i && v.polled >= 0 {
			s.proofs[i] = v.polled
			break
		}
	}
	if _, proved := s.proofs[i]; !proved {
		return
	}
	for _, r := range l.Sends {
		if r.Offset >= 0 {
			s.place(i, r, s.values[r.Value])
		}
	}
}

// landed reports whether an operation's sends are known to have taken effect.
func (s *logState[V]) landed(i int) bool {
	_, proved := s.proofs[i]
	return proved || s.h.Ops[i].Outcome == history.OK
}

// commits looks for records before a committed offset that had not been delivered to the group.
func (s *logState[V]) commits(ops []*LogOp[V]) {
	type who struct{ group, log string }
	type cursor struct {
		delivered []bool // by position in the log's offsets
		next      int    // all of the log's offsets before this one were delivered
	}
	cursors := map[who]*cursor{}
	byEnd := make([]int, 0, len(s.h.Ops)) // polls
	for i := range s.h.Ops {
		if s.h.Ops[i].Outcome == history.OK && len(ops[i].Polls) > 0 {
			byEnd = append(byEnd, i)
		}
	}
	sortBy(byEnd, func(i int) int64 { return int64(s.h.Ops[i].Return) })
	get := func(group, log string) *cursor {
		c := cursors[who{group, log}]
		if c == nil {
			c = &cursor{delivered: make([]bool, len(s.log(log).offsets))}
			cursors[who{group, log}] = c
		}
		return c
	}
	ended := 0
	for i := range s.h.Ops {
		op := &s.h.Ops[i]
		if op.Outcome != history.OK || len(ops[i].Commits) == 0 {
			continue
		}
		for ; ended < len(byEnd) && s.h.Ops[byEnd[ended]].Return <= op.Call; ended++ {
			var c *cursor
			polls := ops[byEnd[ended]].Polls
			for k, r := range polls {
				if k == 0 || r.Log != polls[k-1].Log {
					c = get(ops[byEnd[ended]].Group, r.Log)
				}
				if at, known := s.log(r.Log).find(r.Offset); known {
					c.delivered[at] = true
				}
			}
		}
		for _, r := range ops[i].Commits {
			c, l := get(ops[i].Group, r.Log), s.log(r.Log)
			for c.next < len(l.offsets) && c.delivered[c.next] {
				c.next++
			}
			if c.next < len(l.offsets) && l.offsets[c.next] <= r.Offset {
				at := l.offsets[c.next]
				s.note(CommitAhead, indices(s.h, l.at[at].op, i), "%s committed offset %d of %s for group %s, although %v, at offset %d, had not been delivered to the group",
					name(op), r.Offset, r.Log, ops[i].Group, l.at[at].value, at)
			}
		}
	}
}

// losses returns the number of acknowledged values, and how many of them were polled. It reports lost values as anomalies.
func (s *logState[V]) losses(ops []*LogOp[V]) (acked, seen int) {
	type who struct{ client, log string }
	type delivery struct{ send, poll int }
	after := sync.OnceValue(func() map[who]delivery { // the last send of a client to a log that was polled
		last := map[who]delivery{}
		for i := range s.h.Ops {
			for _, r := range ops[i].Sends {
				if poll := s.values[r.Value].polled; poll >= 0 {
					last[who{s.h.Ops[i].Client, r.Log}] = delivery{i, poll}
				}
			}
		}
		return last
	})
	for i := range s.h.Ops {
		op := &s.h.Ops[i]
		proof, proved := s.proofs[i]
		if op.Outcome != history.OK && !proved {
			continue
		}
		for _, r := range ops[i].Sends {
			v := s.values[r.Value]
			if v.op != i {
				continue
			}
			missed := !s.unobserved && v.polled < 0 && v.offset >= 0 && s.log(v.log).polled > v.offset
			if proved {
				if missed && !s.repeats(LostWrite) {
					poll, got := s.pollPast(ops, v)
					s.note(LostWrite, indices(s.h, i, proof, poll), "%s sent %v to offset %d of %s, and took effect, since %s polled another of its values; no successful poll returned it, although %s polled %v at offset %d",
						name(op), r.Value, v.offset, v.log, name(&s.h.Ops[proof]), name(&s.h.Ops[poll]), got.Value, got.Offset)
				}
				continue
			}
			acked++
			if v.polled >= 0 {
				seen++
				continue
			}
			later, known := after()[who{op.Client, r.Log}]
			switch {
			case missed && s.repeats(LostWrite):
			case missed:
				poll, got := s.pollPast(ops, v)
				s.note(LostWrite, indices(s.h, i, poll), "%s sent %v to offset %d of %s and was acknowledged; no successful poll returned it, although %s polled %v at offset %d",
					name(op), r.Value, v.offset, v.log, name(&s.h.Ops[poll]), got.Value, got.Offset)
			case known && !s.unobserved && op.Before(&s.h.Ops[later.send]):
				s.note(LostWrite, indices(s.h, i, later.send, later.poll), "%s sent %v to %s and was acknowledged; no successful poll returned it, although %s polled a later value of %s",
					name(op), r.Value, r.Log, name(&s.h.Ops[later.poll]), name(&s.h.Ops[later.send]))
			default:
				s.note(Unseen, indices(s.h, i), "%s sent %v to %s and was acknowledged; no poll returned it or any later value", name(op), r.Value, r.Log)
			}
		}
	}
	return acked, seen
}

// pollPast returns the position of the successful poll that best shows the loss of v, and the first record that the
// poll returned at or after v's offset. It prefers a poll that started after v's send completed. The caller must ensure
// that some poll returned such a record.
func (s *logState[V]) pollPast(ops []*LogOp[V], v *sent) (poll int, got Record[V]) {
	poll = -1
	follows := func(i int) bool { return s.h.Ops[v.op].Before(&s.h.Ops[i]) }
	for i := range s.h.Ops {
		if s.h.Ops[i].Outcome != history.OK {
			continue
		}
		for _, r := range ops[i].Polls {
			if r.Log != v.log || r.Offset < v.offset {
				continue
			}
			if poll < 0 || r.Offset < got.Offset || r.Offset == got.Offset && follows(i) && !follows(poll) {
				poll, got = i, r
			}
		}
	}
	return poll, got
}

func (s *logState[V]) result(acked, seen int) history.Result {
	evidence := map[string]any{"acknowledged": acked, "polled": seen}
	var bad []string
	for _, kind := range logAnomalies {
		if n := s.counts[kind]; n > 0 {
			evidence[kind] = n
			if !slices.Contains(s.Allow, kind) && (kind != SendSkipIn || slices.Contains(s.Forbid, kind)) {
				bad = append(bad, kind)
			}
		}
	}
	r := history.Passed("polls returned %s in order and at the right offsets, and none is missing", plural.Count(seen, "acknowledged value"))
	switch {
	case len(bad) > 0:
		r = s.first[bad[0]]
		if bad[0] == Unseen {
			r = history.Doubted("%s: either it was lost from the end of the log, or the polls lagged%s", r.Reason, others(s.counts[Unseen]-1, "value"))
		} else if len(bad) > 1 {
			r.Reason = fmt.Sprintf("%s (also found: %s)", r.Reason, strings.Join(bad[1:], ", "))
		}
	case seen < or(s.AtLeast, 1):
		r = history.Scarce("only %s polled; the minimum is %d", plural.Count(seen, "acknowledged value"), or(s.AtLeast, 1))
	}
	if len(s.first) > 0 {
		evidence["examples"] = s.first // of each kind that was found
	}
	r.Evidence = evidence
	return r
}
