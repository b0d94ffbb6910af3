package workload

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/internal/soften"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
)

type enqueue struct {
	Value int64 `json:"value"`
}

type dequeue struct{}

const fifo = "fifo"

func queue() definition {
	return definition{
		name:    "queue",
		aliases: []string{"total-queue"},
		about:   "A queue delivers every acknowledged value.",
		functions: []Function{
			{Name: "enqueue", Params: []Param{{"value", Integer}}, Writing: true, About: "Add the value to the queue."},
			{Name: "dequeue", Writing: true, About: "Remove one value and return it, or return null if the queue is empty."},
		},
		bodies: []any{enqueue{}, dequeue{}, found{}},
		models: []string{atLeastOnce, exactlyOnce, fifo},
		// Brokers commonly redeliver an unacknowledged value after 30 s. Until then it only seems to be lost.
		options: []option{{"settle", wholeSeconds, 45, 1, 600}},
		varies:  variation{mix: true, idleWriters: true, values: true, boundaries: withConsent},
		call: func(body any) (string, []any) {
			if in, ok := body.(enqueue); ok {
				return "enqueue", []any{stored(in.Value)}
			}
			return "dequeue", nil
		},
		reply: func(body any, raw json.RawMessage) (any, error) {
			if _, ok := body.(enqueue); ok {
				return acknowledge(raw)
			}
			value, ok := storedValue(decode(raw))
			if !ok {
				return nil, errors.New("it must return one integer that was enqueued, or null if the queue is empty")
			}
			return found{value}, nil
		},
		class: func(body any) class {
			if _, ok := body.(enqueue); ok {
				return writes
			}
			return reads
		},
		generator:  queueGenerator,
		guarantees: queueGuarantees,
		drains:     true,
	}
}

// queueGenerator keeps a backlog, so that a fault finds values in the queue. The backlog is small enough to drain.
func queueGenerator(s settings) generator {
	const backlog = 100
	var last, queued int64
	return generator{
		readShare: func() float64 {
			if queued > backlog {
				return 0.7
			}
			return s.profile.readShare(0.3)
		},
		next: func(_ *labs.Client, of class) any {
			if of == reads {
				return dequeue{}
			}
			last++
			return enqueue{s.profile.value(last)}
		},
		done: func(_ *labs.Client, op *history.Op) {
			switch out := op.Out.(type) {
			case acknowledged:
				queued++
			case found:
				if queued--; out.Value == nil {
					queued = 0
				}
			}
		},
	}
}

// A tally compares the values that were enqueued with those that were dequeued.
type tally struct {
	enqueued []change // acknowledged
	dequeued map[int64]bool
	unknown  int // dequeues with an unknown outcome; each may have removed one value
}

func newTally(ops []history.Op) *tally {
	t := &tally{dequeued: map[int64]bool{}}
	for i := range ops {
		t.add(&ops[i])
	}
	return t
}

func (t *tally) add(op *history.Op) {
	in, enqueues := op.In.(enqueue)
	switch out, _ := op.Out.(found); {
	case enqueues && op.Outcome == history.OK:
		t.enqueued = append(t.enqueued, change{op, in.Value, fmt.Sprint("enqueue ", in.Value)})
	case !enqueues && op.Outcome == history.Unknown:
		t.unknown++
	case out.Value != nil:
		t.dequeued[*out.Value] = true
	}
}

func (t *tally) delivered(c change) bool { return t.dequeued[c.value] }

// missing returns the acknowledged values that were not dequeued.
func (t *tally) missing() []change { return slices.DeleteFunc(slices.Clone(t.enqueued), t.delivered) }

func queueGuarantees(s settings) []labs.Guarantee {
	statement := "Every dequeued value was enqueued. A value may be dequeued more than once, but not endlessly."
	switch s.Consistency {
	case exactlyOnce:
		statement = "Every dequeued value was enqueued, and is dequeued only once."
	case fifo:
		statement = "Every dequeued value was enqueued, and is dequeued only once, in the real-time order of the enqueues."
	}
	check := func(h *history.History) history.Result {
		t := newTally(h.Ops)
		r := checker.TotalQueue[int64]{
			Duplicates: s.Consistency == atLeastOnce, Ordered: s.Consistency == fifo,
			View: func(op *history.Op) (checker.QueueOp[int64], bool) {
				if in, ok := op.In.(enqueue); ok { // W1 judges the values that were never dequeued
					return checker.QueueOp[int64]{Enqueue: true, Value: in.Value}, t.dequeued[in.Value]
				}
				out, _ := op.Out.(found)
				return checker.QueueOp[int64]{Dequeued: listOf(out.Value)}, true
			},
		}.Check(h)
		if n, _ := r.Evidence["dequeued"].(int); r.Verdict == history.Pass {
			r.Reason = fmt.Sprintf("%s returned enqueued values, with %s",
				plural.Count(n, "dequeue"), plural.Count(n-len(t.dequeued), "duplicate"))
		}
		delete(r.Evidence, "lost")
		if endless := checkRemoval(h); endless.Verdict > r.Verdict {
			return endless
		}
		return r
	}
	return []labs.Guarantee{guarantee("C1", "valid-deliveries", statement, checker.Func(check))}
}

// A drain is the final phase of the queue workload. It dequeues until no acknowledged value is missing, or until the
// queue is empty and the wait is over. After a duplicate, it also continues until the queue is empty or [redelivery.endless].
type drain struct {
	ops       []history.Op
	explained func() bool // unknown dequeues explain the values that were missing when the queue was first empty
	tally     *tally
	nodes     []nodes.ID
	failures  map[nodes.ID]int // consecutive
	empty     map[nodes.ID]bool
	turn      int
	settings  settings
	repeats   redelivery
	duplicate bool // a dequeue of the drain has returned a value again
	clock     phaseClock
}

func newDrain(ops []history.Op, ids []nodes.ID, s settings) *drain {
	d := &drain{
		tally: newTally(ops), nodes: ids, settings: s, failures: map[nodes.ID]int{}, empty: map[nodes.ID]bool{},
	}
	enqueued := d.tally.enqueued
	d.ops, d.tally.enqueued = slices.Clone(ops), d.tally.missing()
	d.explained = sync.OnceValue(func() bool {
		return len(unexplained(&history.History{Ops: d.ops, End: math.MaxInt64}, enqueued, d.tally.missing())) == 0
	})
	return d
}

func (d *drain) next(client int) (labs.Request, bool) {
	missing, wait := len(d.tally.missing()), d.settings.wait()
	empty := !slices.ContainsFunc(d.nodes, func(id nodes.ID) bool { return !d.empty[id] })
	if empty && missing <= d.tally.unknown && d.explained() {
		wait = min(wait, catchUpWithin)
	}
	awaitsEmpty := d.duplicate && !d.repeats.emptied && !d.repeats.endless() && d.clock.elapsed < d.settings.wait()
	drained := missing == 0 && !awaitsEmpty || empty && d.clock.elapsed >= wait
	awaitsDuplicates := client == 0 && d.clock.elapsed < d.settings.readFor
	if len(d.nodes) == 0 || drained && !awaitsDuplicates {
		return labs.Request{}, false
	}
	d.turn++
	r := labs.Request{Body: dequeue{}, To: []nodes.ID{d.nodes[d.turn%len(d.nodes)]}}
	if empty || drained {
		r.Rest = 2 * firstRest
	}
	return r, true
}

func (d *drain) done(_ int, op *history.Op) {
	d.clock.observe(op)
	if out, _ := op.Out.(found); out.Value != nil && d.tally.dequeued[*out.Value] {
		d.duplicate = true
	}
	d.tally.add(op)
	d.ops = append(d.ops, *op)
	d.repeats.observe(op)
	node := nodes.ID(op.Node)
	if out, ok := op.Out.(found); ok {
		d.failures[node], d.empty[node] = 0, out.Value == nil
	} else if d.failures[node]++; d.failures[node] >= downAfter && len(d.nodes) > 1 {
		d.nodes = slices.DeleteFunc(d.nodes, func(id nodes.ID) bool { return id == node })
	}
}

// auditQueue decides which acknowledged values were lost.
func auditQueue(s settings, h *history.History) audit {
	t := newTally(h.Ops)
	a := audit{losses: labs.Losses{Acknowledged: len(t.enqueued)}}
	if len(t.enqueued) == 0 {
		return a.noWrites(queue(), h)
	}
	missing := t.missing()
	var emptied, delivered *history.Op // the last final dequeues without a value, and with a value for the first time
	owed := newTally(slices.DeleteFunc(slices.Clone(h.Ops), func(op history.Op) bool { return isFinal(&op) })).missing()
	seen := map[int64]bool{}
	for i := range h.Ops {
		op := &h.Ops[i]
		switch out, ok := op.Out.(found); {
		case !ok || !isFinal(op):
		case out.Value == nil:
			emptied = op
		case !seen[*out.Value]: // a stale replica may repeat its values permanently
			seen[*out.Value] = true
			delivered = op
			if slices.ContainsFunc(owed, func(c change) bool { return c.value == *out.Value }) {
				a.lacking = emptied
			}
		}
	}
	if len(missing) == 0 {
		return a.intact("", "every acknowledged value was dequeued (%s)", plural.Count(len(t.enqueued), "value"))
	}
	lack := fmt.Sprintf("no dequeue returned %s", plural.Count(len(missing), "acknowledged value"))
	excuse := fmt.Sprintf("%s with an unknown outcome", plural.Count(t.unknown, "dequeue"))
	a.losses.AtLeast = t.unknown > 0
	switch {
	case emptied == nil || delivered != nil && delivered.Call > emptied.Call:
		return a.undecided("%s, but the queue was not drained%s", lack, commonErrors(h, isFinal))
	case len(missing) <= t.unknown:
		if rest := unexplained(h, t.enqueued, missing); len(rest) > 0 {
			a = a.undecided("%s, and for %d of them no dequeue had an unknown outcome near their turn, so they were probably "+
				"lost; the first is %q, acknowledged at %s", lack, len(rest), rest[0].text, judging.Seconds(rest[0].op.Return))
			a.result.Ops = []int{rest[0].op.Index}
			return a
		}
		return a.intact(fmt.Sprintf("%s, which %s can explain", lack, excuse), "the queue was drained")
	case soften.Running(h, finalStart(h), emptied.Call) < s.lostAfter():
		return a.undecided("%s, but the drain ended too early to rule out a late delivery", lack)
	case t.unknown > 0:
		a.losses.Note = fmt.Sprintf("%s; %s can explain %d of those listed", lack, excuse, t.unknown)
	}
	return a.lost(h, len(missing)-t.unknown, missing, []int{missing[0].op.Index, emptied.Index}, "")
}
