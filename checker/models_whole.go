package checker

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"faultlab/checker/history"
)

// A reader translates the operations of one object for a checker that needs the whole history.
type reader interface {
	// read returns the translated operation, which the check method later finds in Op.In, or nil if the operation
	// constrains nothing. The error is errUnknownOperation or comes from [call.wrong].
	read(c call, p *premises) (view any, err error)
	// check judges the translated history. It must not modify h, because it is called several times if timestamps are
	// tied.
	check(h *history.History, p *premises) history.Result
}

var errUnknownOperation = errors.New("unknown operation")

// premises holds the inputs of a verdict other than the history: the user's options and the assumptions made so far.
type premises struct {
	Question
	assumptions []string
	readsNull   bool // a read of null counts as the initial value of a number
}

// assume records an assumption. The sentence should have no counts, so that it is printed once for all keys.
func (p *premises) assume(sentence string) {
	if !slices.Contains(p.assumptions, sentence) {
		p.assumptions = append(p.assumptions, sentence)
	}
}

func (p *premises) hasInitial() bool { return p.Initial != nil && p.Initial.Kind != history.Nil }

// The type calls collects the operations on one object, for a [reader] to check.
type calls struct {
	name, words string
	reader      reader
	premises    premises
	h           history.History
}

// whole returns a model that uses a copy of r for each object.
func whole[R any, P interface {
	*R
	reader
}](name, words string, r R, about string) Model {
	return Model{Name: name, About: about, Words: words, open: func(q Question) piece {
		return &calls{name: name, words: words, reader: P(new(r)), premises: premises{Question: q}}
	}}
}

func (w *calls) add(c call) error {
	op := *c.Op
	c.Op = &op // a reader may change the outcome
	view, err := w.reader.read(c, &w.premises)
	if errors.Is(err, errUnknownOperation) {
		return c.wrong("an operation of %s (%s), not %s", w.name, w.words, c.told())
	}
	if err != nil || view == nil {
		return err
	}
	op.In, op.Out = view, nil
	w.h.Ops = append(w.h.Ops, op)
	w.h.End = max(w.h.End, op.Return)
	return nil
}

func (w *calls) answer() Judgement {
	slices.SortStableFunc(w.h.Ops, func(a, b history.Op) int { return cmp.Compare(a.Call, b.Call) })
	w.h.Healed = w.h.End
	h, more := w.h.Apart()
	a := Judgement{Result: w.reader.check(h, &w.premises)}
	if a.Verdict != history.Fail {
		for h := range more {
			if r := w.reader.check(h, &w.premises); r.Verdict == history.Fail {
				a.Result = r
				break
			}
		}
	}
	if w.premises.readsNull {
		w.premises.adviseOnNulls(&a.Result)
	}
	a.Assumptions = w.premises.assumptions
	if found, ok := a.Evidence["examples"].(map[string]history.Result); ok {
		a.Anomalies = map[string][]Example{}
		for name, r := range found {
			a.Anomalies[name] = []Example{{Reason: r.Reason, Ops: r.Ops}}
		}
	}
	return a
}

// viewed returns the translated operation that a [reader] stored in op.In. It serves as a checker's View function.
func viewed[T any](op *history.Op) (T, bool) {
	v, ok := op.In.(T)
	return v, ok
}

// rewritten returns a copy of h in which edit has been applied to each operation.
func rewritten(h *history.History, edit func(op *history.Op)) *history.History {
	c := *h
	c.Ops = slices.Clone(h.Ops)
	for i := range c.Ops {
		edit(&c.Ops[i])
	}
	return &c
}

// attempted lets op take effect at any time, even if it failed, as Jepsen's set and queue checkers do.
func attempted(op *history.Op) {
	op.Call = 0
	if op.Outcome == history.Failed {
		op.Outcome = history.Unknown
	}
}

// operand returns the argument of an update. The completion supplies it if the invocation has none.
// It is Nil only for a failed update.
func operand(c call) (history.Value, error) {
	v := c.asked
	if v.Kind == history.Nil {
		v = c.answered
	}
	if v.Kind == history.Nil && c.Outcome != history.Failed {
		return v, c.wrong("a value for %s, in its invocation or its completion", c.f)
	}
	return v, nil
}

// acknowledged checks the value of an update's ok completion, which must repeat the invocation or be a plain
// acknowledgement.
func acknowledged(c call) error {
	if c.Outcome != history.OK || c.answered.Kind == history.Nil || alike(c.asked, c.answered) {
		return nil
	}
	if applied, is := c.answered.Bool(); applied && is {
		return nil
	} else if is {
		return c.wrong("the type fail if %s did not take effect, not ok with the value false", c.told())
	}
	switch strings.ToLower(c.answered.Text()) {
	case "ok", "done", "success", c.f + "_ok", c.f + "-ok":
		return nil
	}
	return c.wrong("a completion that matches the invocation %s, not %s", c.told(), c.answered)
}

// observed reports whether a read has a result to check. Only an ok read does.
func (p *premises) observed(c call) bool {
	if c.Outcome == history.Unknown && c.answered.Kind != history.Nil {
		p.assume("the value of a read that ended in info is not an observation")
	}
	if c.Outcome == history.OK && c.answered.Kind == history.Nil && p.skipsNulls() {
		p.assume("a read of null observed nothing (--null-read unobserved)")
		return false
	}
	return c.Outcome == history.OK
}

// collection checks that a read returned a list or a map, as kind says. Null is the empty collection, because Go and
// Clojure clients write an empty collection that way.
func (p *premises) collection(c call, kind history.Kind) error {
	switch c.answered.Kind {
	case history.Nil:
		if p.NullRead == "" {
			p.assume("a " + c.f + " of null returned an empty collection (see --null-read)")
		}
	case kind:
	default:
		return errUnknownOperation
	}
	return nil
}

// keyName returns the name of an account or a log. JSON has only strings as map keys, so a composite name and a string
// that holds its JSON or EDN form are the same name.
func keyName(v history.Value) string {
	if text := v.Text(); strings.HasPrefix(text, "[") || strings.HasPrefix(text, "{") {
		if composite, err := history.Parse(text); err == nil {
			return shown(composite)
		}
	}
	return named(v)
}

// wholeModels returns the models that check an invariant of the whole history.
func wholeModels() []Model {
	const (
		setWords   = "add v, read [v ...]"
		queueWords = "enqueue v, dequeue v, drain [v ...]"
		logWords   = "send/poll/txn [[send log v] [poll {log [[offset v] ...]}]] (replies to sends have [offset v]), " +
			"assign, subscribe, commit {log offset}, crash"
	)
	log := fails(whole("log", logWords, logReader{},
		"a Kafka-style partitioned log: each acknowledged message is polled, at one offset, in order"))
	log.Anomalies = logAnomalies[:]
	return []Model{
		whole("set", setWords, setReader{},
			"the last read has every acknowledged element, and none whose add failed or was never invoked"),
		whole("jepsen-set", setWords, setReader{jepsen: true},
			"Jepsen's set: like set, but the element of a failed add may appear"),
		whole("exactly-once-set", setWords, setReader{once: true},
			"like set, and no read has an element more often than it was added"),
		whole("set-full", setWords, setReader{full: true},
			"once an element is acknowledged or read, every later read has it; no read has duplicates or unexpected elements"),
		whole("jepsen-set-full", setWords, setReader{full: true, jepsen: true},
			"Jepsen's set-full: the read that starts last has every known element; stale reads, duplicates and unexpected elements pass"),
		whole("total-queue", queueWords, queueReader{},
			"each acknowledged value is dequeued exactly once, and the value of a failed enqueue is never dequeued"),
		whole("jepsen-total-queue", queueWords, queueReader{duplicates: true, jepsen: true},
			"Jepsen's total-queue: like total-queue, but duplicates and the values of failed enqueues may appear"),
		whole("ordered-queue", queueWords, queueReader{ordered: true},
			"each acknowledged value is dequeued exactly once, in order"),
		whole("at-least-once-queue", queueWords, queueReader{duplicates: true},
			"each acknowledged value is dequeued at least once"),
		whole("counter", "add n, read n", counterReader{},
			"each read of a counter lies between the lowest and the highest value that the adds allow"),
		whole("unique-ids", "generate id", idReader{},
			"no id is issued twice"),
		whole("bank", "transfer {from a to b amount n}, read {account n ...}", bankReader{},
			"transfers preserve the total of all accounts, and no balance is negative"),
		log,
		whole("causal-reverse", "write v, read [v ...]", reverseReader{},
			"a read that shows a write also shows every write acknowledged before that one started"),
		whole("monotonic", "read n or {key n ...}, inc key (the reply is the new value: n or {key n})", monotonicReader{},
			"reads and increments have one order, consistent with real time, in which no number decreases"),
		feedModel("watch", false, "a change feed delivers every change once, in the order of its revisions"),
		feedModel("coalescing-watch", true, "like watch, but the feed may omit a change that a later change of the key replaced"),
		ttlModel(),
	}
}
