package checker

import (
	"cmp"
	"slices"
	"strings"

	"faultlab/checker/history"
)

// A reader makes operations in Jepsen's words those of a checker.
type reader interface {
	// read returns what a checker's View will find in Op.In: ok is false if the model does not know the operation, and
	// nil means that it is passed over.
	read(c call) (view any, ok bool)
	checker(h *history.History) Checker
}

// calls gathers a history for a checker that needs all of it.
type calls struct {
	name, words string
	reader      reader
	h           history.History
}

func whole(name, about, words string, anomalies []string, open func(Question) reader) Model {
	return Model{Name: name, About: about, Words: words, Anomalies: anomalies, open: func(q Question) piece {
		return &calls{name: name, words: words, reader: open(q)}
	}}
}

func (w *calls) add(c call) error {
	view, ok := w.reader.read(c)
	if !ok {
		return c.wrong("an operation of %s (%s), not %s", w.name, w.words, c.told())
	}
	if why, refused := view.(refusal); refused {
		return c.wrong("%s", string(why))
	}
	if view == nil {
		return nil
	}
	op := *c.Op
	op.In, op.Out = view, nil
	w.h.Ops = append(w.h.Ops, op)
	w.h.End = max(w.h.End, op.Return)
	return nil
}

func (w *calls) answer() Judgement {
	slices.SortStableFunc(w.h.Ops, func(a, b history.Op) int { return cmp.Compare(a.Call, b.Call) })
	w.h.Healed = w.h.End
	h, more := w.h.Apart()
	a := Judgement{Result: w.reader.checker(h).Check(h)}
	if a.Verdict != history.Fail {
		for h := range more {
			if r := w.reader.checker(h).Check(h); r.Verdict == history.Fail {
				a.Result = r
				break
			}
		}
	}
	if found, ok := a.Evidence["examples"].(map[string]history.Result); ok {
		a.Anomalies = map[string][]Example{}
		for name, r := range found {
			a.Anomalies[name] = []Example{{Reason: r.Reason, Ops: r.Ops}}
		}
	}
	return a
}

// viewed is the View of what a reader made.
func viewed[T any](op *history.Op) (T, bool) {
	v, ok := op.In.(T)
	return v, ok
}

// attempted takes each attempt, also one that failed, for one that may have taken effect at any time, as Jepsen's checkers
// of sets and queues do.
func attempted(h *history.History, attempt func(view any) bool) {
	for i := range h.Ops {
		if op := &h.Ops[i]; attempt(op.In) {
			op.Call = 0
			if op.Outcome == history.Failed {
				op.Outcome = history.Unknown
			}
		}
	}
}

type setReader struct{ full, tried bool }

func (setReader) read(c call) (any, bool) {
	switch c.f {
	case "add", "broadcast":
		return SetOp[string]{Element: shown(c.asked)}, true
	case "read":
		if c.answered.Kind == history.Nil {
			return nil, true
		}
		return SetOp[string]{Read: true, All: texts(c.answered)}, c.answered.Kind == history.List
	}
	return nil, false
}

func (r setReader) checker(h *history.History) Checker {
	if r.tried {
		attempted(h, func(view any) bool { return !view.(SetOp[string]).Read })
	}
	if r.tried && r.full {
		r.strip(h)
	}
	if r.full {
		return SetFull[string]{View: viewed[SetOp[string]]}
	}
	return Set[string]{View: viewed[SetOp[string]]}
}

// strip takes from reads what nobody tried to add, and what they have twice.
func (setReader) strip(h *history.History) {
	added := map[string]bool{}
	for i := range h.Ops {
		if s := h.Ops[i].In.(SetOp[string]); !s.Read {
			added[s.Element] = true
		}
	}
	for i := range h.Ops {
		s := h.Ops[i].In.(SetOp[string])
		if !s.Read {
			continue
		}
		seen := map[string]bool{}
		s.All = slices.DeleteFunc(slices.Clone(s.All), func(e string) bool {
			again := seen[e]
			seen[e] = true
			return again || !added[e]
		})
		h.Ops[i].In = s
	}
}

type totalReader struct{ ordered, duplicates, tried bool }

func (totalReader) read(c call) (any, bool) {
	switch c.f {
	case "enqueue":
		return QueueOp[string]{Enqueue: true, Value: shown(c.asked)}, true
	case "dequeue":
		if c.answered.Kind == history.Nil {
			return QueueOp[string]{}, true
		}
		return QueueOp[string]{Dequeued: []string{shown(c.answered)}}, true
	case "drain":
		return QueueOp[string]{Dequeued: texts(c.answered), Drain: true}, c.answered.Kind == history.List || c.answered.Kind == history.Nil
	}
	return nil, false
}

func (r totalReader) checker(h *history.History) Checker {
	r.forget(h)
	if r.tried {
		attempted(h, func(view any) bool { return view.(QueueOp[string]).Enqueue })
	}
	return TotalQueue[string]{View: viewed[QueueOp[string]], Ordered: r.ordered, Duplicates: r.duplicates, each: r.tried}
}

// forget takes from dequeues of unknown outcome what nobody enqueued: it is a word that says why they failed.
func (totalReader) forget(h *history.History) {
	enqueued := map[string]bool{}
	for i := range h.Ops {
		if q := h.Ops[i].In.(QueueOp[string]); q.Enqueue {
			enqueued[q.Value] = true
		}
	}
	for i := range h.Ops {
		op := &h.Ops[i]
		q := op.In.(QueueOp[string])
		if op.Outcome == history.Unknown && len(q.Dequeued) == 1 && !enqueued[q.Dequeued[0]] && !strings.ContainsAny(q.Dequeued[0][:1], "-0123456789[{#") {
			op.In = QueueOp[string]{Drain: q.Drain}
		}
	}
}

type counterReader struct{ initial int64 }

func (*counterReader) read(c call) (any, bool) {
	switch c.f {
	case "add", "increment", "decrement":
		by, ok := c.asked.Int()
		if c.f == "decrement" {
			by = -by
		}
		return CounterOp{Add: by}, ok
	case "read":
		n, ok := c.answered.Int()
		if !ok {
			return nil, c.answered.Kind == history.Nil
		}
		return CounterOp{Read: true, Value: n}, true
	}
	return nil, false
}

func (r *counterReader) checker(*history.History) Checker {
	return Counter{View: viewed[CounterOp], Initial: r.initial}
}

type idReader struct{}

func (idReader) read(c call) (any, bool) {
	if c.answered.Kind == history.Nil {
		return nil, c.f == "generate"
	}
	return shown(c.answered), c.f == "generate"
}

func (idReader) checker(*history.History) Checker {
	return Unique[string]{View: viewed[string], AtLeast: 2}
}

type monotonicReader struct{}

func (monotonicReader) read(c call) (any, bool) {
	n, ok := c.answered.Int()
	switch {
	case c.f != "read" || c.answered.Kind == history.Nil:
		return nil, true
	case !ok:
		return nil, false
	}
	return Reading{Of: "the number", Number: n}, true
}

func (monotonicReader) checker(*history.History) Checker {
	return Monotonic{View: viewed[Reading], Compared: true}
}

// wholeModels returns the models that check an invariant of the whole history.
func wholeModels() []Model {
	return []Model{
		whole("set", "what was added is in the last read, and nothing else (Jepsen's set lets failed additions show: jepsen-set)", "add v, read [v ...]", nil, func(Question) reader { return setReader{} }),
		whole("jepsen-set", "what was added is in the last read, and nothing that nobody tried to add, as Jepsen's set has it", "add v, read [v ...]", nil, func(Question) reader { return setReader{tried: true} }),
		whole("set-full", "what was added stays in all later reads, once it was known, and no read has more, or anything twice (Jepsen's set-full lets that pass: jepsen-set-full)", "add v, read [v ...]", nil, func(Question) reader { return setReader{full: true} }),
		whole("jepsen-set-full", "what was added stays in all later reads, once it was known, whatever else they have, as Jepsen's set-full has it", "add v, read [v ...]", nil, func(Question) reader { return setReader{full: true, tried: true} }),
		whole("total-queue", "what was enqueued comes out, once (Jepsen's total-queue lets it come out twice, and failed enqueues too: jepsen-total-queue)", "enqueue v, dequeue v, drain [v ...]", nil, func(Question) reader { return totalReader{} }),
		whole("jepsen-total-queue", "what was enqueued comes out, perhaps more than once, and nothing that nobody tried to enqueue, as Jepsen's total-queue has it", "enqueue v, dequeue v, drain [v ...]", nil, func(Question) reader { return totalReader{duplicates: true, tried: true} }),
		whole("ordered-queue", "what was enqueued comes out, once and in order", "enqueue v, dequeue v, drain [v ...]", nil, func(Question) reader { return totalReader{ordered: true} }),
		whole("at-least-once-queue", "what was enqueued comes out, perhaps more than once", "enqueue v, dequeue v, drain [v ...]", nil, func(Question) reader { return totalReader{duplicates: true} }),
		whole("counter", "each read of a counter lies between the least and the most that it can be", "add n, read n", nil, func(q Question) reader { return &counterReader{initial: number(q.Initial)} }),
		whole("unique-ids", "no id is given twice", "generate id", nil, func(Question) reader { return idReader{} }),
		whole("bank", "money moves between accounts and is neither made nor lost, and no account is below 0", "transfer {from a to b amount n}, read {account n ...}", nil, func(q Question) reader { return &bankReader{total: q.Initial} }),
		fails(whole("log", "a partitioned log as Kafka has it: what is sent is polled, at one place, in order", "send/poll/txn [[send log v] [poll {log [[offset v] ...]}]] (replies to sends have [offset v]), assign, subscribe, commit {log offset}", logAnomalies[:], func(q Question) reader { return logReader{only: q.Txn.Anomalies} })),
		whole("causal-reverse", "no read shows what was written without what had been acknowledged before that", "write v, read [v ...]", nil, func(Question) reader { return reverseReader{} }),
		whole("monotonic", "numbers that are read never go back in real time", "read n", nil, func(Question) reader { return monotonicReader{} }),
	}
}
