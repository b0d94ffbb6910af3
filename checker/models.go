package checker

import (
	"context"
	"fmt"
	"iter"
	"slices"

	"faultlab/checker/history"
	"faultlab/checker/linear"
	"faultlab/checker/txn"
)

// A Model judges histories of somebody else's systems, whose operations are told in Jepsen's words: a function and a
// value. Models holds all of them.
type Model struct {
	Name  string // "cas-register"
	About string
	Words string // its functions with what their values are, as a history is written: "read v, write v"

	// Transactions says that it takes consistency models and options on keys.
	Transactions bool
	// Anomalies are the names that may be looked for alone; nil: none.
	Anomalies []string

	keyed bool // it names objects itself, so that [key value] is no independent history
	whole bool // one piece takes the operations of all keys
	fails bool // what a failed operation told counts too
	open  func(q Question) piece
}

// A Question is how a history is to be read, and what is asked of it.
type Question struct {
	// Initial is what a register holds at first, a counter's first number, a bank's total or its balances by account, and
	// registers with keys as a map; nil: nothing for a register, or 0 where 0 is read and nobody wrote it; 0 for a
	// counter; for a bank the total that most reads have. Model.Begins says whether it will do.
	Initial *history.Value
	// NullRead says what a read without a value says: "initial", that it saw the initial value, or "unobserved",
	// nothing. "": initial for transactions, unobserved for all else.
	NullRead string
	// Mismatch says that a failed compare-and-set, or use of a lease, is known to have been refused: it observed what
	// refuses it. Otherwise it says nothing.
	Mismatch bool
	Txn      txn.Options // for transactions
	Steps    int         // the budget, in steps of search; 0: that of the checker

	// Context, if there is one, ends the work: what is not decided by then is unknown, and the reason its cause.
	Context context.Context
	// Race lets engines run side by side where the first of them has not decided soon. See linear.Budget.
	Race bool
}

func (q Question) budget() linear.Budget {
	return linear.Budget{Steps: q.Steps, Context: q.Context, Race: q.Race}
}

// over is why the work has to end, as a judgement; nil if it has not.
func (q Question) over() *Judgement {
	if q.Context == nil || q.Context.Err() == nil {
		return nil
	}
	return &Judgement{Result: history.Doubted("%s", context.Cause(q.Context))}
}

// A Judgement is what a model says of a history. Ops are the indices of events in its file: of completions, or of the
// invocations of operations that are unknown.
type Judgement struct {
	history.Result
	Anomalies map[string][]Example // by name, with a few examples
	Holds     []string             // of transactions: the strongest consistency models that stand
	Broken    []string             // the weakest that do not

	// Assumptions lists, one sentence each, the facts that the verdict relies on and that the history does not state.
	Assumptions []string
}

// An Example shows one anomaly.
type Example struct {
	Reason string `json:"reason"`
	Ops    []int  `json:"ops"`
	Cycle  []Edge `json:"cycle,omitempty"`
}

// An Edge is one dependency of a cycle of transactions: To comes after From.
type Edge struct {
	From int    `json:"from"`
	To   int    `json:"to"`
	Kind string `json:"kind"` // ww, wr, rw, process or realtime
	Key  string `json:"key,omitempty"`
	Why  string `json:"why"`
}

// ModelNamed finds a model by its name, however it is typed, or by another that is in use for it: kafka, key-value.
func ModelNamed(name string) (Model, bool) {
	switch name = txn.Plain(name); name {
	case "kafka":
		name = "log"
	case "key-value":
		name = "kv"
	}
	i := slices.IndexFunc(Models, func(m Model) bool { return m.Name == name })
	if i < 0 {
		return Model{}, false
	}
	return Models[i], true
}

// A piece judges the operations of one object, or of the whole history.
type piece interface {
	add(c call) error
	answer() Judgement
}

// A call is one operation in Jepsen's words.
type call struct {
	*history.Op
	f        string
	key      string        // of the object that it is on; "" if there is just one
	asked    history.Value // the invocation's value, or the completion's if the invocation has no value
	answered history.Value // the completion's; nothing unless it is OK, or an info event told of something
	at       history.Jepsen
}

// more is a member of the completion, or if that has none of the invocation, that few models need.
func (c call) more(name string) history.Value {
	for _, body := range [...]any{c.Out, c.In} {
		if event, told := body.(history.Jepsen); told && event.More != nil {
			return event.More.Get(name)
		}
	}
	return history.Value{}
}

// told is what the operation asks, for the error that the model does not know it.
func (c call) told() string {
	if c.f == "" {
		return "one without a function"
	}
	return c.f + " " + c.asked.String()
}

// wrong is the error of an operation that the model does not know.
func (c call) wrong(format string, args ...any) error {
	return &history.SyntaxError{Line: int(c.at.Line), Column: int(c.at.Col), Want: fmt.Sprintf(format, args...)}
}

// Judge judges operations in Jepsen's words, as a stream, in any order. An error is one of reading, or a
// *history.SyntaxError for an operation that the model does not know.
//
// Where every value is a pair of a key and a value, as jepsen.independent has it, each key is a history of its own.
func (m Model) Judge(ops iter.Seq2[history.Op, error], q Question) (Judgement, error) {
	if q.Initial != nil {
		if err := m.Begins(*q.Initial); err != nil {
			return Judgement{}, err
		}
	}
	const look = 1000 // operations that tell whether values are pairs
	s := splitter{m: m, q: q, pieces: map[string]piece{}}
	var first []history.Op
	for op, err := range ops {
		if s.seen%1024 == 1023 {
			if over := q.over(); over != nil {
				return *over, nil
			}
		}
		switch {
		case err != nil:
			return Judgement{}, err
		case len(first) < look && !s.begun:
			first = append(first, op)
			continue
		case !s.begun:
			if err := s.begin(first); err != nil {
				return Judgement{}, err
			}
			first = nil
		}
		if err := s.add(&op); err != nil {
			return Judgement{}, err
		}
	}
	if !s.begun {
		if err := s.begin(first); err != nil {
			return Judgement{}, err
		}
	}
	return s.answer(), nil
}

// A splitter hands operations to the pieces that they belong to.
type splitter struct {
	m      Model
	q      Question
	begun  bool
	paired bool // each value is a pair of a key and a value
	keys   []string
	pieces map[string]piece
	seen   int // operations
}

func (s *splitter) begin(ops []history.Op) error {
	s.begun = true
	s.paired = len(ops) > 0 && !s.m.keyed && s.pairs(ops)
	for i := range ops {
		if err := s.add(&ops[i]); err != nil {
			return err
		}
	}
	return nil
}

// pairs says that operations are on several objects, each with the key of its own: since one says so itself, or since
// all of them look like it. Maps with a member "key" may also be what is written, unless one asks for a key alone.
func (s *splitter) pairs(ops []history.Op) bool {
	all, maps, asks := true, false, false
	for i := range ops {
		in, _ := ops[i].In.(history.Jepsen)
		if mute(&ops[i]) {
			continue
		}
		_, rest, named := in.Value.Keyed()
		if named && in.Value.Kind == history.List {
			return true
		}
		maps = maps || named
		asks = asks || named && rest.Kind == history.Nil
		all = all && s.pair(&ops[i])
	}
	return all && (asks || !maps)
}

// pair says that an operation may be on one key of several. What one that is not ok was answered counts for nothing,
// since it may be a word that says why: :timed-out.
func (s *splitter) pair(op *history.Op) bool {
	in, _ := op.In.(history.Jepsen)
	out, answered := op.Out.(history.Jepsen)
	return s.splits(in) && (!answered || op.Outcome != history.OK || out.Value.Kind == history.Nil || s.splits(out))
}

// mute says that all there is of an operation is that it did not succeed, and perhaps a word that says why: nobody wrote
// down what it asked.
func mute(op *history.Op) bool {
	in, _ := op.In.(history.Jepsen)
	out, answered := op.Out.(history.Jepsen)
	return op.Outcome != history.OK && in.Value.Kind == history.Text && answered && out.Event == in.Event
}

func (s *splitter) splits(j history.Jepsen) bool {
	if _, _, named := j.Value.Keyed(); named {
		return true
	}
	list := j.Value.List()
	if j.Value.Kind != history.List || len(list) != 2 || list[0].Kind == history.List || list[0].Kind == history.Map || list[0].Kind == history.Nil {
		return false
	}
	return !s.m.Transactions && j.F != "cas" || list[1].Kind == history.List
}

// split takes a key from its value; a value without one stays as it is.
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
		return fmt.Errorf("checker: operation %d is not told in Jepsen's words: %T", op.Index, op.In)
	}
	out, answered := op.Out.(history.Jepsen)
	c := call{Op: op, f: in.F, asked: in.Value, at: in}
	op.Index = in.Event
	if answered {
		c.answered, op.Index = out.Value, out.Event
	}
	if c.f == "" {
		c.f = out.F
	}
	if op.Outcome == history.Failed && !s.m.fails {
		c.answered = history.Value{}
	}
	s.seen++
	if op.Outcome == history.OK {
		c.at = out
	}
	switch {
	case s.paired:
		if mute(op) && (c.f == "read" || c.f == "r") {
			return nil // whatever it would have read
		}
		if !s.pair(op) {
			return c.wrong("a key with its value, as other operations have one")
		}
		key, asked, _ := split(c.asked)
		c.key, c.asked = key.String(), asked
		if c.answered.Kind != history.Nil {
			of, answered, keyed := split(c.answered)
			if keyed && op.Outcome == history.OK && named(of) != named(key) {
				return c.wrong("%s, the key that was asked for, and not %s", key, of)
			}
			c.answered = answered
		}
	case !s.m.keyed:
		if _, _, keyed := in.Value.Keyed(); keyed && in.Value.Kind == history.List {
			return c.wrong("no key with its value, since the operations before it have none")
		}
	}
	if op.Outcome != history.OK && c.answered.Kind == history.Text && c.f != "dequeue" {
		c.answered = history.Value{} // a word that says why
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

// answer is the worst of the pieces, with the anomalies of all.
func (s *splitter) answer() Judgement {
	a := Judgement{Anomalies: map[string][]Example{}}
	if s.seen == 0 {
		a.Result = history.Doubted("there is nothing to judge: the history has no operations")
		return a
	}
	for i, key := range s.keys {
		if over := s.q.over(); over != nil && a.Verdict < history.Undetermined {
			return *over
		}
		one := s.pieces[key].answer()
		if one.Verdict == history.NotJudged {
			one.Verdict = history.Undetermined
		}
		for _, assumption := range one.Assumptions {
			if !slices.Contains(a.Assumptions, assumption) {
				a.Assumptions = append(a.Assumptions, assumption)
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
		a.Reason = fmt.Sprintf("each of %d keys by itself; %s: %s", len(s.keys), s.keys[0], a.Reason)
	}
	return a
}

// named is the name of a thing that stands in maps as a key too, where JSON makes a text of a number: 1 and "1" are one.
func named(v history.Value) string {
	if v.Kind == history.Text {
		return v.Text()
	}
	return shown(v)
}

// shown is a value as models hold it: equal values alike and others not, and without the bytes below ' ' that states
// are put together with.
func shown(v history.Value) string { return v.String() }
