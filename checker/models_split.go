package checker

import (
	"fmt"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/internal/cause"
	"faultlab/internal/plural"
)

// A splitter routes each operation to the [piece] that checks the operation's object.
type splitter struct {
	m      Model
	q      Question
	begun  bool
	paired bool // each value is a pair of a key and a value
	keys   []string
	pieces map[string]piece
	seen   int // operations
	ok     int // operations that succeeded

	origin *history.Origin
	notes  eventNotes

	// An operation without an invocation may have started at any time since the previous operation of its process. A
	// failure with the earliest start is certain. A pass is certain only if the history also passes with the latest
	// start, which is the operation's completion.
	uninvoked *history.Jepsen // the first such completion that did not fail
	instant   *splitter       // judges the opposite reading; nil if the first operations all have invocations
}

func newSplitter(m Model, q Question) *splitter {
	q.adds = new(addResults)
	return &splitter{m: m, q: q, pieces: map[string]piece{}}
}

// begin uses the first operations of a history to decide how to interpret the history, and then adds those operations.
func (s *splitter) begin(ops []history.Op) error {
	s.begun = true
	s.paired = len(ops) > 0 && !s.m.keyed && s.pairs(ops)
	if slices.ContainsFunc(ops, func(op history.Op) bool { return invocation(&op).Uninvoked }) {
		unconfirmed := s.q
		unconfirmed.Confirm = nil // the objects are counted once
		s.instant = newSplitter(s.m, unconfirmed)
		s.instant.paired = s.paired
	}
	for i := range ops {
		if err := s.add(&ops[i]); err != nil {
			return err
		}
	}
	return nil
}

func invocation(op *history.Op) history.Jepsen {
	in, _ := op.In.(history.Jepsen)
	return in
}

// pairs reports whether the operations act on several objects and include keys in their values. That is so if a value
// is marked as keyed, if a read requests [key nil], or if all values look like pairs. A map with a field "key", and a
// pair that starts with a collection, may also be plain values. They count as keyed only if an invocation has a key
// without a value.
func (s *splitter) pairs(ops []history.Op) bool {
	all, doubtful, asks, some := true, false, false, false
	var unkeyed []history.Jepsen // reads of [key nil] that return a collection without a key
	for i := range ops {
		in := invocation(&ops[i])
		if lacksRequest(&ops[i]) {
			continue
		}
		key, rest, isPair := split(in.Value)
		_, _, marked := in.Value.Keyed()
		if marked && in.Value.Kind == history.List {
			return true
		}
		keyOnly := isPair && rest.Kind == history.Nil && key.Kind != history.Nil
		if keyOnly && !marked && !in.Uninvoked && !s.takesSteps() && isRead(function(in)) {
			if s.pair(&ops[i]) {
				s.notes.assume(assumePairs)
				return true
			}
			unkeyed = append(unkeyed, in)
		}
		doubtful = doubtful || marked || key.Kind >= history.List && !s.takesSteps()
		asks, some = asks || keyOnly, true
		all = all && s.pair(&ops[i])
	}
	if len(unkeyed) > 0 {
		s.notes.noteMany(unkeyed[0], len(unkeyed), "a read of [key nil] names no key, since its completion has none")
	}
	if !some || !all || doubtful && !asks {
		return false
	}
	s.notes.assume(assumePairs)
	return true
}

const assumePairs = "each value is a key and a value, as in jepsen.independent, and each key is a separate object"

func isRead(f string) bool { return f == "read" || f == "r" || f == "get" }

// takesSteps reports whether the value of an operation is a list of steps, such as [[r x nil] [w y 1]].
func (s *splitter) takesSteps() bool {
	return s.m.Transactions || s.m.Name == "multi-register" || s.m.Name == "log"
}

// pair reports whether an operation's value can be interpreted as [key value]. A completion may omit the key if its
// value is not a collection. The value of a completion that is not ok is ignored, since it may be an error such as
// :timed-out.
func (s *splitter) pair(op *history.Op) bool {
	out, _ := op.Out.(history.Jepsen)
	if !s.splits(invocation(op)) {
		return false
	}
	if op.Outcome != history.OK || out.Value.Kind < history.List || s.splits(out) {
		return true
	}
	_, result, isPair := split(out.Value)
	return isPair && function(out) == "cas" && result.Kind == history.Bool
}

// lacksRequest reports whether an operation's request is missing from the history, which records only that the
// operation did not succeed and perhaps why.
func lacksRequest(op *history.Op) bool {
	in := invocation(op)
	out, answered := op.Out.(history.Jepsen)
	return op.Outcome != history.OK && in.Value.Kind == history.Text && answered && out.Event == in.Event
}

// splits reports whether the value of an event has the shape [key value].
func (s *splitter) splits(j history.Jepsen) bool {
	if _, _, marked := j.Value.Keyed(); marked {
		return true
	}
	if _, _, long := j.Value.Digits(); long {
		return false
	}
	list := j.Value.List()
	if j.Value.Kind != history.List || len(list) != 2 || list[0].Kind == history.Nil {
		return false
	}
	if s.takesSteps() && list[0].Kind >= history.List { // a composite key, or the first of two steps
		steps := list[1].List()
		return list[1].Kind == history.List && len(steps) > 0 && steps[0].Kind == history.List
	}
	return !s.m.Transactions && function(j) != "cas" || list[1].Kind == history.List
}

// split separates a key from its value. A value without a key is returned unchanged.
func split(v history.Value) (key, rest history.Value, ok bool) {
	if key, rest, ok = v.Keyed(); ok {
		return key, rest, true
	}
	if list := v.List(); v.Kind == history.List && len(list) == 2 {
		return list[0], list[1], true
	}
	return history.Value{}, v, false
}

func (s *splitter) add(op *history.Op) error {
	in, ok := op.In.(history.Jepsen)
	if !ok {
		return fmt.Errorf("checker: operation %d is not in Jepsen's format: its request has the type %T", op.Index, op.In)
	}
	if s.instant != nil {
		late := *op
		if in.Uninvoked {
			late.Call = late.Return
		}
		if err := s.instant.add(&late); err != nil {
			return err
		}
	}
	if in.Uninvoked && op.Outcome != history.Failed && !(lacksRequest(op) && isRead(function(in))) {
		s.notes.note(in, "a completion without an invocation is an operation that started after the previous one of its process")
		if s.uninvoked == nil {
			s.uninvoked = new(in)
		}
	}
	out, answered := op.Out.(history.Jepsen)
	c := call{Op: op, f: function(in), asked: in.Value, at: in}
	op.Index, s.origin = in.Event, in.Origin
	if answered {
		c.answered, op.Index = out.Value, out.Event
	}
	if c.f == "" {
		c.f = function(out)
	}
	if out.F != "" && function(out) != c.f {
		c.at = out
		return c.wrong("a completion of %s, which was invoked in %s, and not one of %s", c.f, lineOf(in), out.F)
	}
	if op.Outcome == history.Failed && !s.m.fails {
		c.answered = history.Value{}
	}
	s.seen++
	if op.Outcome == history.OK {
		c.at = out
		s.ok++
	}
	if s.paired && lacksRequest(op) && isRead(c.f) {
		return nil // the result of the read is irrelevant
	}
	if err := s.takeKey(&c, out); err != nil {
		return err
	}
	if op.Outcome != history.OK && c.answered.Kind == history.Text && c.f != "dequeue" {
		c.answered = history.Value{} // the text is an error reason
	}
	if c.asked.Kind == history.Nil && op.Outcome == history.OK {
		c.asked = c.answered
	}
	key := c.key
	if s.m.whole {
		key = ""
	}
	p := s.pieces[key]
	if p == nil {
		p = s.m.open(s.q)
		s.pieces[key] = p
		s.keys = append(s.keys, key)
	}
	return p.add(c)
}

// takeKey moves the key from the values of a call to c.key, if the history has keys. out is the completion.
func (s *splitter) takeKey(c *call, out history.Jepsen) error {
	if !s.paired && c.asked.Kind < history.List { // only a collection can hold a key
		return nil
	}
	key, asked, isPair := split(c.asked)
	if of, _, marked := out.Value.Keyed(); marked && out.Value.Kind == history.List && isPair && named(of) != named(key) {
		c.at = out
		return c.wrong(wantSameKey, key, of)
	}
	if !s.paired {
		if _, _, marked := c.asked.Keyed(); marked && c.asked.Kind == history.List && !s.m.keyed {
			return c.wrong("a value without a key, since the earlier operations have no key")
		}
		return nil
	}
	if !s.pair(c.Op) {
		return c.wrong("a key with its value, since other operations have a key")
	}
	c.key, c.asked = key.String(), asked
	of, answered, isPair := split(c.answered)
	if isPair && c.Outcome == history.OK && named(of) != named(key) {
		return c.wrong(wantSameKey, key, of)
	}
	c.answered = answered
	return nil
}

const wantSameKey = "the key of the invocation, %s, not %s"

// judgement returns the verdict on the whole history, with all assumptions.
func (s *splitter) judgement() Judgement {
	a := s.answer()
	if s.ok == 0 {
		a.doubt("there is nothing to judge: no operation succeeded (%s)", plural.Count(s.seen, "operation"))
	}
	if a.Verdict == history.Pass && s.uninvoked != nil {
		if why, doubtful := s.dependsOnStart(); doubtful {
			a.doubt("the completion in %s has no invocation, so its start time is unknown%s", lineOf(*s.uninvoked), why)
		}
	}
	a.Assumptions = slices.Concat(s.origin.Assumptions(), s.notes.sentences(), a.Assumptions)
	return a
}

// dependsOnStart reports whether a pass may depend on when the operations without invocations started, and why.
func (s *splitter) dependsOnStart() (why string, depends bool) {
	if s.instant == nil {
		return "", true
	}
	late := s.instant.answer()
	if late.Verdict != history.Fail {
		searches := s.m.whole || s.m.Transactions
		return ": " + late.Reason, searches && late.Verdict != history.Pass
	}
	// The transaction checker treats a value that was never written as an initial value, and states that assumption. Such a
	// failure does not depend on order.
	unwritten := len(late.Anomalies) == 1 && late.Anomalies["garbage-read"] != nil
	return "; the history fails if operations happen in the order of their completions: " + late.Reason, !unwritten
}

// answer judges all parts of the history. If adds return numbers, it tries both conventions for them.
func (s *splitter) answer() Judgement {
	a := s.worst()
	if a.Verdict == history.Fail && s.q.adds.returnValue {
		s.q.adds.previous = true
		if other := s.worst(); other.Verdict != history.Fail {
			return other
		}
	}
	return a
}

// worst returns the worst judgement among the separately checked parts of the history, with the anomalies and
// assumptions of all parts.
func (s *splitter) worst() Judgement {
	a := Judgement{Anomalies: map[string][]Example{}}
	if len(s.keys) == 0 {
		a.Result = history.Doubted("there is nothing to judge: the history has no operations")
		return a
	}
	assumed := map[string]bool{}
	for i, key := range s.keys {
		if over := s.q.over(); over != nil && a.Verdict < history.Undetermined {
			return *over
		}
		one := s.pieces[key].answer()
		if one.bug != nil {
			return one
		}
		if one.Verdict == history.NotJudged {
			one.Result = one.Because(cause.Untested)
		}
		for _, assumption := range one.Assumptions {
			if !assumed[assumption] {
				a.Assumptions, assumed[assumption] = append(a.Assumptions, assumption), true
			}
		}
		for name, examples := range one.Anomalies {
			a.Anomalies[name] = append(a.Anomalies[name], examples...)
		}
		if i == 0 || one.Verdict > a.Verdict {
			a.Result, a.Holds, a.Broken = one.Result, one.Holds, one.Broken
			if s.paired && !s.m.whole && one.Verdict != history.Pass {
				a.Reason = "key " + key + ": " + a.Reason
			}
		}
	}
	if len(s.keys) > 1 && a.Verdict == history.Pass {
		a.Reason = fmt.Sprintf("each of %d keys passes separately; for example, key %s: %s", len(s.keys), s.keys[0], a.Reason)
	}
	return a
}

// function returns an event's function name in lower case, so that "Put" and "put" are the same function.
func function(event history.Jepsen) string { return strings.ToLower(event.F) }
