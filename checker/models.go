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

// A Model checks histories of third-party systems whose operations are in Jepsen's format: a function and a value. Models
// lists the built-in ones.
type Model struct {
	Name  string // "cas-register"
	About string
	Words string // its functions and their values, as written in a history: "read v, write v"

	// Transactions means that the model accepts consistency models and key options.
	Transactions bool
	// Anomalies lists the anomalies that can be selected individually. nil: none.
	Anomalies []string

	keyed bool // it handles keys itself, so [key value] does not denote independent histories
	whole bool // one piece takes the operations of all keys
	fails bool // the results of failed operations count too
	open  func(q Question) piece

	starlark  bool
	overdraft bool // a bank's balances may be negative
}

// A Question holds the options for interpreting and checking a history.
type Question struct {
	// Initial is the initial state: a register's value, a counter's number, a bank's total or its balances by account, or a
	// map for registers with keys. Model.Begins validates it. If Initial is nil:
	//   - a register starts empty, or at 0 if 0 is read and never written;
	//   - a counter starts at 0;
	//   - a bank has the total of its first read, or the most common total if that read is doubtful.
	Initial *history.Value
	// NullRead is the meaning of a read without a value: "initial" (it saw the initial value) or "unobserved" (it saw
	// nothing, as in Knossos's files). "" means "initial".
	NullRead string
	// Mismatch means that a failed compare-and-set or use of a lease was definitely rejected, and so observed a state that
	// causes the rejection. Otherwise such a failure constrains nothing.
	Mismatch bool
	Txn      txn.Options // for transactions
	Steps    int         // the budget in search steps; 0: the checker's default

	// Context, if not nil, cancels the check. Undecided results are then unknown, with the context's cause as the reason.
	Context context.Context
	// Race runs the search engines concurrently if the first one does not decide quickly. See linear.Budget.
	Race bool
	// Confirm, if not nil, has Porcupine repeat the checks of linearizability, and collects its results.
	Confirm *history.Confirmation

	adds *addResults // shared by the keys of one history
}

// skipsNulls reports whether a read of null observed nothing.
func (q Question) skipsNulls() bool { return q.NullRead == "unobserved" }

// adviseOnNulls names the option for Knossos's convention in the failure of a history that has reads of null.
func (q Question) adviseOnNulls(r *history.Result) {
	if r.Verdict == history.Fail && q.NullRead == "" {
		r.Reason += "; if null means that a read's result was not recorded, as in Knossos's files, use --null-read unobserved"
	}
}

func (q Question) budget() linear.Budget {
	b := linear.Budget{Steps: q.Steps, Context: q.Context, Race: q.Race, Confirm: q.Confirm}
	if q.Steps > defaultSearchSteps {
		b.States = q.Steps / 10 // as in the default budget
	}
	return b
}

// defaultSearchSteps is the search's step limit when linear.Budget has its zero value.
const defaultSearchSteps = 20_000_000

// over returns an unknown judgement with the cause if the context is done, and nil otherwise.
func (q Question) over() *Judgement {
	if q.Context == nil || q.Context.Err() == nil {
		return nil
	}
	return &Judgement{Result: history.Doubted("%s", context.Cause(q.Context))}
}

// A Judgement is a model's result for a history. Ops holds indices of events in the history's file: completions, or
// invocations for operations with an unknown outcome.
type Judgement struct {
	history.Result
	Anomalies map[string][]Example // by name, with a few examples
	Holds     []string             // for transactions: the strongest consistency models that hold
	Broken    []string             // the weakest models that are violated

	// Assumptions lists, one sentence each, the facts that the verdict relies on and that the history does not state.
	Assumptions []string

	bug error // of a Starlark model; Judge returns it in place of the judgement
}

// doubt makes a pass unknown, because the history may hide a violation.
func (j *Judgement) doubt(format string, args ...any) {
	if j.Verdict == history.Pass {
		j.Result, j.Holds, j.Broken = history.Doubted(format, args...), nil, nil
	}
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

// ModelNamed returns the model with the given name, in any spelling. It also accepts aliases such as kafka and key-value.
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

// A piece collects and judges one independent part of a history: the operations on one object, or else all operations.
type piece interface {
	add(c call) error // c.Op is valid only during the call
	answer() Judgement
}

// A call is one operation in Jepsen's format.
type call struct {
	*history.Op
	f        string
	key      string        // the object that it acts on; "" if there is only one
	asked    history.Value // the invocation's value, or the completion's if the invocation has no value
	answered history.Value // the completion's value; empty unless the outcome is OK or an info event has a value
	at       history.Jepsen
}

// more returns the named field of history.Jepsen.More, which few models need. The field comes from the completion, or
// from the invocation if the completion has no extra fields.
func (c call) more(name string) history.Value {
	for _, body := range [...]any{c.Out, c.In} {
		if event, told := body.(history.Jepsen); told && event.More != nil {
			return event.More.Get(name)
		}
	}
	return history.Value{}
}

// told formats the request for the error message about an operation that the model does not know.
func (c call) told() string {
	if c.f == "" {
		return "one without a function"
	}
	return c.f + " " + c.asked.String()
}

// wrong returns the syntax error for an operation that the model does not accept.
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

// Judge checks a stream of operations in Jepsen's format, which may be in any order. The error is that of
// [Model.Accepts], a read error, a *history.SyntaxError for an operation that the model does not know, or an error that
// wraps ErrModelBug.
//
// If every value is a pair of a key and a value, as in jepsen.independent, each key is a separate history.
func (m Model) Judge(ops iter.Seq2[history.Op, error], q Question) (Judgement, error) {
	if err := m.Accepts(q); err != nil {
		return Judgement{}, err
	}
	q.Txn.Anomalies = m.spell(q.Txn.Anomalies)
	const look = 1000 // operations that are examined to decide whether values are pairs
	s := newSplitter(m, q)
	var first []history.Op
	var current history.Op // a pointer to the loop variable would allocate for each operation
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
		current = op
		if err := s.add(&current); err != nil {
			return Judgement{}, err
		}
	}
	if !s.begun {
		if err := s.begin(first); err != nil {
			return Judgement{}, err
		}
	}
	if err := s.origin.Unread(); err != nil {
		return Judgement{}, err
	}
	j := s.judgement()
	if j.bug != nil {
		return Judgement{}, j.bug
	}
	return j, nil
}

// named returns the name of a value that is also used as a map key. JSON turns numeric keys into strings, so 1 and "1" have
// the same name.
func named(v history.Value) string {
	if v.Kind == history.Text {
		return v.Text()
	}
	return shown(v)
}

// shown returns the canonical text of a value, which is the form in which models store values. Two values have the same
// text only if they are equal. The text has no bytes below ' ', because encoded model states use those bytes as
// separators.
func shown(v history.Value) string { return v.String() }
