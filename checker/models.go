package checker

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"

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
	// nothing. "": unobserved for counters and for registers that are never deleted, initial for all else.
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
	b := linear.Budget{Steps: q.Steps, Context: q.Context, Race: q.Race}
	if q.Steps > defaultSearchSteps {
		b.States = q.Steps / 10 // as in the default budget
	}
	return b
}

// defaultSearchSteps is the number of steps in the zero linear.Budget.
const defaultSearchSteps = 20_000_000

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

	bug error // of a Starlark model; Judge returns it in place of the judgement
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
	case "change-feed":
		name = "watch"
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
	want := abridged(fmt.Sprintf(format, args...), 500)
	return c.at.Origin.Wrap(&history.SyntaxError{Line: int(c.at.Line), Column: int(c.at.Col), Want: want})
}

// abridged cuts a text that may quote a large value to about the given number of bytes.
func abridged(text string, most int) string {
	if len(text) <= most {
		return text
	}
	return strings.ToValidUTF8(text[:most], "") + "..."
}

// Judge judges operations in Jepsen's words, as a stream, in any order. An error is one of reading, or a
// *history.SyntaxError for an operation that the model does not know, or wraps ErrModelBug.
//
// Where every value is a pair of a key and a value, as jepsen.independent has it, each key is a history of its own.
func (m Model) Judge(ops iter.Seq2[history.Op, error], q Question) (Judgement, error) {
	if q.Initial != nil {
		if err := m.Begins(*q.Initial); err != nil {
			return Judgement{}, err
		}
	}
	const look = 1000 // operations that tell whether values are pairs
	s := newSplitter(m, q)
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
	j := s.judgement()
	if j.bug != nil {
		return Judgement{}, j.bug
	}
	return j, nil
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
