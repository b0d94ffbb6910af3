package maelstrom

import (
	"math/rand/v2"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/checker/linear"
	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// LinKV returns the workload lin-kv: a linearizable key-value store.
func LinKV() labs.Lab {
	return plan{
		name:     "lin-kv",
		about:    "a linearizable store of keys and values with compare-and-set (Maelstrom's lin-kv)",
		protocol: keyValueProtocol(),
		fits: func(in, out any) string {
			switch in.(type) {
			case Write:
				return is[WriteOK](out)
			case Cas:
				return is[CasOK](out)
			}
			return is[ReadOK](out)
		},
		work:         func(t nodes.Topology, _ *rand.Rand) *driver { return newKVWork(t, kvLive) },
		asTest:       (*testPlan).asLinKV,
		features:     keyValueFeatures,
		courseChecks: []labs.Guarantee{servesFinalReads()},
		ownGuarantees: func(nodes.Topology) []labs.Guarantee {
			return []labs.Guarantee{{
				ID: "L1", Name: "linearizable",
				Statement: "Reads, writes and compare-and-sets of each key are linearizable. " +
					"Error 20 counts as reading a missing key, and error 22 as a failed comparison on a key that exists.",
				Checker: checker.Func(checkKeys),
				Under:   under,
			}}
		},
	}.lab()
}

// checkKeys is the checker of L1.
func checkKeys(h *history.History) history.Result {
	c := checker.Linearizable[string]{Model: linear.KeyValue(string(null)), View: kvView, Pure: true, AtLeast: 20}
	return orViolation(c.Check(h), comparedMissingKey(h), "wrong-error")
}

// comparedMissingKey returns a violation if a compare-and-set got error 22 before any write could have created its key.
// The model cannot tell a missing key from one with another value.
func comparedMissingKey(h *history.History) history.Result {
	created := map[JSON]*history.Op{} // by key: the first write that did not fail
	for i := range h.Ops {
		if in, is := h.Ops[i].In.(Write); is && h.Ops[i].Outcome != history.Failed && created[in.Key] == nil {
			created[in.Key] = &h.Ops[i]
		}
	}
	for i := range h.Ops {
		op := &h.Ops[i]
		in, isCas := op.In.(Cas)
		e, _ := op.Out.(wire.Error)
		if write := created[in.Key]; isCas && e.Code == wire.Precondition && (write == nil || op.Before(write)) {
			return history.Refuted([]int{op.Index}, "%s answered %s (operation %d) with error 22, but no client had "+
				"written that key; the error for a missing key is 20", op.Node, text(in), op.Index)
		}
	}
	return history.Result{}
}

const (
	kvLive = 5  // keys in use at one time
	kvLife = 60 // requests on a key before a new key replaces it
)

// A kvWork is the workload of lin-kv.
type kvWork struct {
	*driver
	keys  []int64 // in use
	uses  []int
	all   int64              // keys so far
	value map[int64]int64    // the last value generated for each key
	held  map[int64]int64    // the last known value of each key
	own   map[nodes.ID]int64 // by client, the key that only this client writes
	reads *queue[int64]
}

func newKVWork(t nodes.Topology, live int) *driver {
	w := &kvWork{driver: newDriver(t), value: map[int64]int64{}, held: map[int64]int64{}, own: map[nodes.ID]int64{}}
	for range live {
		w.keys, w.uses, w.all = append(w.keys, w.all+1), append(w.uses, 0), w.all+1
	}
	w.draw, w.learn, w.uncontended = w.request, w.observe, w.writeOwnKey
	w.last = func(c *labs.Client, done int) (any, nodes.ID, bool) {
		if w.reads == nil {
			w.reads = newQueue(1, w.all)
		}
		k, ok := w.reads.next(c.ID, done)
		return Read{number(k)}, "", ok
	}
	return w.driver
}

func (w *kvWork) request(c *labs.Client, changing bool) any {
	i := c.Rand.IntN(len(w.keys))
	k := w.keys[i]
	if !changing { // the key stays in use, so that the writes after the last heal find values to compare
		return Read{number(k)}
	}
	if w.uses[i]++; w.uses[i] >= kvLife {
		w.all++
		w.keys[i], w.uses[i] = w.all, 0
	}
	n := c.Rand.IntN(10)
	switch {
	case n < 4:
		return Read{number(k)}
	case n < 7:
		w.value[k]++
		return Write{number(k), number(w.value[k])}
	}
	w.value[k]++
	return Cas{Key: number(k), From: number(w.held[k]), To: number(w.value[k])}
}

// writeOwnKey alternates between a write and a compare-and-set that expects the written value, on a key that no other
// client uses. On a shared key, races and stale reads could make every compare-and-set fail, even in a system that has
// recovered.
func (w *kvWork) writeOwnKey(c *labs.Client) any {
	if w.own[c.ID] == 0 {
		w.all++
		w.own[c.ID] = w.all
	}
	k := w.own[c.ID]
	w.value[k]++
	if w.value[k]%2 == 1 {
		return Write{number(k), number(w.value[k])}
	}
	return Cas{Key: number(k), From: number(w.value[k] - 1), To: number(w.value[k])}
}

// observe records the last known value of a key, so that some compare-and-sets succeed.
func (w *kvWork) observe(_ *labs.Client, op *history.Op, _ history.Phase) {
	if op.Outcome != history.OK {
		return
	}
	switch in := op.In.(type) {
	case Write:
		k, _ := in.Key.whole()
		w.held[k], _ = in.Value.whole()
	case Cas:
		k, _ := in.Key.whole()
		w.held[k], _ = in.To.whole()
	case Read:
		k, _ := in.Key.whole()
		if ok, is := op.Out.(ReadOK); is {
			w.held[k], _ = ok.Value.whole()
		}
	}
}

// kvView maps an operation to the linearizability model. A missing key reads as null. An error that reveals the state is checked
// as an observation, even if the request failed: a compare-and-set may report that the key is missing or has another value.
func kvView(op *history.Op) []linear.Op {
	e, refused := op.Out.(wire.Error)
	found := func(in, out any) []linear.Op {
		look := linear.From(op, in, nil)
		look.Outcome, look.Out = history.OK, out
		return []linear.Op{look}
	}
	switch in := op.In.(type) {
	case Read:
		if refused && e.Code == wire.KeyNotFound {
			return found(linear.Read{Key: string(in.Key)}, string(null))
		}
		value := null
		if ok, is := op.Out.(ReadOK); is && ok.Value != "" {
			value = ok.Value
		}
		return []linear.Op{linear.From(op, linear.Read{Key: string(in.Key)}, string(value))}
	case Write:
		return []linear.Op{linear.From(op, linear.Write{Key: string(in.Key), Value: string(in.Value)}, nil)}
	case Cas:
		cas := linear.CAS{Key: string(in.Key), Old: string(in.From), New: string(in.To)}
		switch {
		case !refused || op.Outcome != history.Failed: // another attempt may have succeeded
		case e.Code == wire.KeyNotFound:
			return found(linear.Read{Key: cas.Key}, string(null))
		case e.Code == wire.Precondition:
			return found(cas, false)
		}
		return []linear.Op{linear.From(op, cas, true)}
	}
	return nil
}

// A queue hands out the final reads. Each item from first to last is handed out twice, to whichever client asks next. A client
// repeats a read that failed.
type queue[T ~int64] struct {
	first, last T
	turns       T // handed out so far
	has         map[nodes.ID]T
	done        map[nodes.ID]int
}

func newQueue[T ~int64](first, last T) *queue[T] {
	return &queue[T]{first: first, last: last, has: map[nodes.ID]T{}, done: map[nodes.ID]int{}}
}

// next returns the item that client c reads next. The parameter done is the number of the client's successful final
// reads. ok is false if no item is left.
func (q *queue[T]) next(c nodes.ID, done int) (thing T, ok bool) {
	if thing, busy := q.has[c]; busy && done == q.done[c] {
		return thing, true
	}
	n := q.last - q.first + 1
	if q.turns >= 2*n {
		return 0, false
	}
	thing = q.first + q.turns%n
	q.turns++
	q.has[c], q.done[c] = thing, done
	return thing, true
}
