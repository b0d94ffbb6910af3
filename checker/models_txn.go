package checker

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/txn"
	"faultlab/internal/cause"
)

// txns collects transactions from a stream for checker/txn. It keeps nothing else of the file.
type txns struct {
	name, words string
	registers   bool
	q           Question
	txns        []txn.Txn
	ops         slab[txn.Op]
	numbers     slab[int64]
	keys        map[int64]*txnKey // those that are numbers
	named       map[string]*txnKey
	values      words
	nulls       map[string]time.Duration // by key, when the first write of null was called
	other       []Example                // replies that do not match the requested steps
	notes       eventNotes

	sawValue, sawNull bool // whether some read returned a value, and whether some register read returned null
	sawInitial        bool // some read returned the value of Question.Initial
}

// words assigns numbers to non-numeric values, because checker/txn handles only numbers.
type words struct {
	number map[word]int64
	text   []string
}

// A word identifies a value by kind and text, because the string "1" differs from the number 1.
type word struct {
	kind history.Kind
	text string
}

// firstWord is the number that [words] assigns to the first non-numeric value. The range up to lastWord is reserved, so
// integers in that range are renumbered like non-numeric values.
const (
	firstWord = math.MinInt64
	lastWord  = math.MinInt64 + 1<<32
)

// of returns the number that represents v in checker/txn.
func (w *words) of(v history.Value) int64 {
	n, whole := v.Int()
	if whole && n >= lastWord {
		return n
	}
	at := word{v.Kind, v.String()}
	if i, known := w.number[at]; known {
		return i
	}
	if w.number == nil {
		w.number = map[word]int64{}
	}
	n = firstWord + int64(len(w.text))
	w.number[at] = n
	w.text = append(w.text, at.text)
	return n
}

// say returns the text of the value that a number stands for.
func (w *words) say(n int64) string {
	if n < lastWord {
		return w.text[n-firstWord]
	}
	return strconv.FormatInt(n, 10)
}

// A slab allocates short slices from large arrays.
type slab[T any] struct{ free []T }

func (s *slab[T]) take(n int) []T {
	if n > len(s.free) {
		s.free = make([]T, max(n, 1<<12))
	}
	list := s.free[:n:n]
	s.free = s.free[n:]
	return list
}

// txnFunctions are the usual function names of a transaction. Elle's own histories have none.
var txnFunctions = []string{"txn", "", "read", "r", "write", "w", "append"}

func (t *txns) add(c call) error {
	v := c.asked
	if v.Kind == history.Nil && c.answered.Kind == history.List {
		v = c.answered // only the completion lists the micro-operations
	}
	usual := slices.Contains(txnFunctions, c.f)
	switch {
	case v.Kind == history.List && !usual:
		t.notes.note(c.at, "an operation whose value is a list of micro-operations is a transaction, whatever its function")
	case v.Kind == history.List:
	case v.Kind != history.Nil || !usual || c.Outcome == history.OK:
		return c.wrong("a transaction of %s (%s), not %s %s", t.name, t.words, c.f, v)
	case c.Outcome != history.Failed:
		t.notes.note(c.at, "a transaction with no micro-operations and an unknown outcome wrote nothing")
	}
	asked := v.List()
	steps, answered := asked, answers(asked, c.answered)
	switch {
	case answered:
		steps = c.answered.List()
	case c.Outcome != history.OK:
		if c.answered.Kind == history.List {
			t.notes.note(c.at, "an info completion that differs from its invocation is ignored")
		}
	case c.answered.Kind == history.Nil && (t.q.skipsNulls() || !slices.ContainsFunc(asked, reads)):
		t.notes.note(c.at, "an ok completion without a value made the writes of its invocation and observed nothing")
	default:
		t.other = append(t.other, mismatchExample(c))
	}
	ops := t.ops.take(len(steps))
	for i, m := range steps {
		op := &ops[i]
		if !t.step(op, c, m) {
			return c.wrong("a transaction of %s (%s), not one with %s", t.name, t.words, m)
		}
		switch {
		case op.Kind != txn.Read:
		case !answered, c.Outcome != history.OK && (op.Nil || echoes(c, i)):
			*op = txn.Op{Kind: txn.Read, Key: op.Key, Nil: true, Unread: true} // a placeholder is not a result
		case op.Nil:
			t.nullRead(op, c, m)
		default:
			t.sawValue = true
		}
	}
	if n := len(t.txns); n == cap(t.txns) {
		t.txns = slices.Grow(t.txns, max(n, 64)) // grow faster than append, which would copy a large history five times
	}
	t.txns = append(t.txns, txn.Txn{Index: c.Index, Client: c.Client, Ops: ops, Call: c.Call, Return: c.Return, Outcome: c.Outcome})
	return nil
}

// echoes reports whether micro-operation i of a completion only repeats that of a separate invocation.
func echoes(c call, i int) bool {
	asked := c.asked.List()
	return !invocation(c.Op).Uninvoked && i < len(asked) && alike(asked[i], c.answered.List()[i])
}

// nullRead interprets a micro-operation of an ok completion that read null, and notes the assumption.
func (t *txns) nullRead(op *txn.Op, c call, m history.Value) {
	switch parts := m.List(); {
	case len(parts) == 3 && parts[2].Kind != history.Nil: // it has read the initial value
		t.sawInitial = true
	case t.q.skipsNulls():
		op.Unread = true
		t.notes.note(c.at, assumeUnobserved)
	case len(parts) < 3:
		t.notes.note(c.at, "a read without a result returned null")
	case t.q.NullRead != "": // the user has said what null means
	case !t.registers:
		t.notes.note(c.at, "a read of null returned the empty list; see --null-read")
	default:
		t.sawNull = true
	}
}

// mismatchExample returns the example for a reply that does not match its request.
func mismatchExample(c call) Example {
	return Example{Reason: fmt.Sprintf("operation %d requested %s, but the reply was %s",
		c.Index, c.asked, c.answered), Ops: []int{c.Index}}
}

// mismatchFailure returns the failure for a history with replies that do not match their requests.
func mismatchFailure(other []Example) Judgement {
	return Judgement{
		Result: history.Refuted(other[0].Ops, "a reply does not match its request: %s%s",
			other[0].Reason, others(len(other)-1, "reply")),
		Anomalies: map[string][]Example{"wrong-reply": other[:min(len(other), 8)]},
	}
}

// answers reports whether a reply matches the requested steps: it has all of them, in order, with the same keys and the same
// written values.
func answers(asked []history.Value, reply history.Value) bool {
	done := reply.List()
	if reply.Kind != history.List || len(done) != len(asked) {
		return false
	}
	for i, m := range done {
		a, b := asked[i].List(), m.List()
		if len(a) < 2 || len(b) < 2 || reads(asked[i]) != reads(m) || !alike(a[1], b[1]) {
			return false
		}
		if !reads(m) && (len(a) != len(b) || a[0].Text() != b[0].Text() || len(a) > 2 && !alike(a[2], b[2])) {
			return false
		}
	}
	return true
}

func reads(step history.Value) bool {
	parts := step.List()
	return len(parts) > 0 && (parts[0].Text() == "r" || parts[0].Text() == "read")
}

func alike(a, b history.Value) bool {
	n, whole := a.Int()
	if m, also := b.Int(); whole && also {
		return n == m
	}
	return a.Kind == b.Kind && a.String() == b.String()
}

// step parses the Jepsen micro-operation m into op. It returns false if m is not a micro-operation.
func (t *txns) step(op *txn.Op, c call, m history.Value) bool {
	parts := m.List()
	if m.Kind != history.List || len(parts) < 2 || len(parts) > 3 {
		return false
	}
	var v history.Value
	if len(parts) == 3 {
		v = parts[2]
	}
	key := t.key(parts[1])
	op.Key = key.name
	if t.isInitial(parts[1], v) {
		t.notes.note(c.at, "a read of the initial value is shown as a read of nothing")
		v = history.Value{}
	}
	switch f := parts[0].Text(); {
	case f == "append" && !t.registers && len(parts) == 3:
		op.Kind, op.Value = txn.Append, t.values.of(v)
	case (f == "w" || f == "write") && t.registers && len(parts) == 3:
		op.Kind, op.Value = txn.Write, t.values.of(v)
		if v.Kind == history.Nil && c.Outcome != history.Failed {
			if t.nulls == nil {
				t.nulls = map[string]time.Duration{}
			}
			if first, known := t.nulls[op.Key]; !known || c.Call < first {
				t.nulls[op.Key] = c.Call
			}
		}
	case f != "r" && f != "read":
		return false
	case v.Kind == history.Nil:
		op.Kind, op.Nil = txn.Read, true
	case t.registers:
		op.Kind, op.Value = txn.Read, t.values.of(v)
		return v.Kind != history.List && v.Kind != history.Map // it would be a history of lists
	default:
		op.Kind, op.List = txn.Read, t.list(key, v)
		return v.Kind == history.List
	}
	return true
}

// isInitial reports whether v is the value that the user says a register starts with. It then stands for null.
func (t *txns) isInitial(key, v history.Value) bool {
	if t.q.Initial == nil || !t.registers || v.Kind == history.Nil {
		return false
	}
	return slices.ContainsFunc(own(*t.q.Initial, shown(key)).Spellings(), func(first history.Value) bool { return alike(first, v) })
}

// list returns the result of a list read as numbers.
func (t *txns) list(key *txnKey, v history.Value) []int64 {
	text, n, ok := v.Digits()
	if ok && key.extend(text) {
		return key.list[:n:n]
	}
	all := v.List()
	list := t.numbers.take(len(all))
	for i, e := range all {
		list[i] = t.values.of(e)
	}
	return list
}

// A txnKey is a key that transactions use. Most reads of a list return the previous result plus a few elements, so only the
// longest list is stored, and other reads share a prefix of it.
type txnKey struct {
	name string
	text []byte // the longest list, as written in the file
	list []int64
}

// extend reports whether the list written in text is a prefix or an extension of the key's longest list. If it is an
// extension, the new elements are added to the longest list.
func (k *txnKey) extend(text string) bool {
	had := len(k.text)
	short := min(had, len(text))
	if string(k.text[:short]) != text[:short] {
		return false
	}
	switch {
	case len(text) == had:
		return true
	case len(text) < had:
		return k.text[short]-'0' > 9
	case had > 0 && text[had]-'0' <= 9: // the list 12 does not extend the list 1
		return false
	}
	k.text = append(k.text, text[had:]...)
	for n := range history.Numbers(strings.TrimLeft(text[had:], " ,")) {
		k.list = append(k.list, n)
	}
	return true
}

// key returns the txnKey for v, and creates it if necessary.
func (t *txns) key(v history.Value) *txnKey {
	n, whole := v.Int()
	if whole {
		if k := t.keys[n]; k != nil {
			return k
		}
	}
	if t.keys == nil {
		t.keys, t.named = map[int64]*txnKey{}, map[string]*txnKey{}
	}
	name := v.String()
	k := t.named[name]
	if k == nil {
		k = &txnKey{name: name}
		t.named[name] = k
	}
	if whole {
		t.keys[n] = k
	}
	return k
}

// check judges the transactions. A read of null from a key to which null was written may have seen that write or the
// initial state. A failure is certain if it needs none of these reads. A pass needs a reading of them that passes.
func (t *txns) check(opts txn.Options) txn.Report {
	var ambiguous []*txn.Op
	var mayFollow []bool // the read may have seen the write
	for _, x := range t.txns {
		for i := range x.Ops {
			op := &x.Ops[i]
			if written, ok := t.nulls[op.Key]; ok && op.Kind == txn.Read && op.Nil && !op.Unread {
				ambiguous, mayFollow = append(ambiguous, op), append(mayFollow, x.Return >= written)
				op.Unread = true
			}
		}
	}
	r := txn.Check(t.txns, opts)
	if len(ambiguous) == 0 || r.Verdict == history.Fail {
		return r
	}
	for _, seesWrite := range []bool{true, false} {
		for i, op := range ambiguous {
			*op = txn.Op{Kind: txn.Read, Key: op.Key, Nil: true}
			if seesWrite && mayFollow[i] {
				op.Nil, op.Value = false, t.values.of(history.Value{})
			}
		}
		if reading := txn.Check(t.txns, opts); reading.Verdict == history.Pass {
			reading.Broken = r.Broken // another reading may satisfy a stronger model
			return reading
		}
	}
	if r.Verdict == history.Pass {
		r.Verdict, r.Holds = history.Undecided(cause.Ambiguous), nil
		r.Reason = fmt.Sprintf("the history may pass only without its reads of null from %s, which can show a write of null "+
			"or the initial state: write other values, or use --null-read unobserved", ambiguous[0].Key)
	}
	return r
}

// DOT returns the example's cycle as a Graphviz graph for the named anomaly, or "" if the example is not a cycle.
func (e Example) DOT(anomaly string) string { a := e.cycle(anomaly); return a.DOT() }

// SVG returns the example's cycle as a standalone image, or "" if the example is not a cycle.
func (e Example) SVG(anomaly string) string { a := e.cycle(anomaly); return a.SVG() }

func (e Example) cycle(anomaly string) txn.Anomaly {
	a := txn.Anomaly{Name: anomaly}
	for _, s := range e.Cycle {
		a.Cycle = append(a.Cycle, txn.Step{From: s.From, To: s.To, Edge: s.Kind, Key: s.Key, Why: s.Why})
	}
	return a
}

func (t *txns) answer() Judgement {
	opts := t.q.Txn
	opts.Steps, opts.Registers, opts.StartsEmpty = t.q.Steps, t.registers, t.q.Initial != nil
	if len(t.values.text) > 0 {
		opts.Word = t.values.say
	}
	if t.sawNull && !t.sawValue {
		t.notes.assume("every read returned null, which is taken as the initial state; see --null-read")
	}
	r := t.check(opts)
	a := Judgement{Result: r.Result(), Holds: r.Holds, Broken: r.Broken, Anomalies: map[string][]Example{}}
	for name, found := range r.Anomalies {
		for _, x := range found {
			e := Example{Reason: x.Reason, Ops: x.Ops}
			for _, s := range x.Cycle {
				e.Cycle = append(e.Cycle, Edge{s.From, s.To, s.Edge, s.Key, s.Why})
			}
			a.Anomalies[name] = append(a.Anomalies[name], e)
		}
	}
	if r.OutOfSteps {
		a.Reason += "; raise --budget"
	}
	if a.Verdict == history.Pass && showsNoWrite(t.txns, t.sawInitial) {
		a.Result, a.Holds = nothingObserved(), nil
	}
	if t.registers && t.q.Initial == nil && r.Counts["garbage-read"] > 0 {
		t.notes.assume("a value that no transaction wrote is gone once its key is written; if the keys start with a value, " +
			"pass it with --initial")
	}
	if len(t.other) > 0 {
		wrong := mismatchFailure(t.other)
		a.Result, a.Holds = wrong.Result, nil
		maps.Copy(a.Anomalies, wrong.Anomalies)
	}
	a.Assumptions = append(t.notes.sentences(), r.Assumed...)
	return a
}

// transactionModels returns the models that check transactions for isolation anomalies.
func transactionModels() []Model {
	return []Model{
		transactions("list-append", "transactions that append to lists and read them satisfy the chosen consistency model",
			"txn [[append key v] [r key [v ...]]]", false),
		transactions("rw-register", "transactions that write and read registers satisfy the chosen consistency model",
			"txn [[w key v] [r key v]]", true),
		longFork(),
	}
}

// longFork returns the rw-register model restricted to the long-fork anomaly. The restriction does not apply if the
// [Question] selects consistency models or anomalies.
func longFork() Model {
	m := transactions("long-fork", "no two reads disagree about which of two writes came first",
		"txn [[w key v]], txn [[r key v] [r key v]]", true)
	open := m.open
	m.open = func(q Question) piece {
		if len(q.Txn.Models) == 0 && len(q.Txn.Anomalies) == 0 {
			q.Txn.Anomalies = []string{"long-fork"}
		}
		return open(q)
	}
	return m
}

func transactions(name, about, words string, registers bool) Model {
	return Model{Name: name, About: about, Words: words, Transactions: true, Anomalies: txn.Anomalies(), open: func(q Question) piece {
		return &txns{name: name, words: words, registers: registers, q: q}
	}}
}
