package workload

import (
	"encoding/json"
	"fmt"
	"slices"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
)

type add struct {
	Value int64 `json:"value"`
}

// elements is the reply to a read of a set or a log.
type elements struct {
	Values []int64 `json:"value"`
}

// The consistency models of the set and the counter.
const (
	eventual = "eventual" // a read may be stale
	strong   = "strong"   // a read includes every write that was acknowledged before it started
)

func set() definition {
	return definition{
		name:    "set",
		aliases: []string{"g-set", "set-full", "grow-only-set"},
		about:   "Every acknowledged element stays in a set.",
		functions: []Function{
			{Name: "add", Params: []Param{{"value", Integer}}, Writing: true, About: "Add the value to the set."},
			{Name: "read", About: "Return all values of the set, in any order."},
		},
		bodies:  []any{add{}, read{}, elements{}},
		models:  []string{eventual, strong, exactlyOnce},
		options: []option{settleOption()},
		varies:  collectionVariation(),
		call: func(body any) (string, []any) {
			if in, ok := body.(add); ok {
				return "add", []any{stored(in.Value)}
			}
			return "read", nil
		},
		reply: func(body any, raw json.RawMessage) (any, error) {
			if _, ok := body.(add); ok {
				return acknowledge(raw)
			}
			values, err := integers(decode(raw))
			slices.Sort(values)
			return elements{values}, err
		},
		probe:        func(settings) any { return read{} },
		startsAbsent: true,
		class:        readOrWrite,
		generator:    func(s settings) generator { return collectionGenerator(s, func(n int64) any { return add{n} }) },
		guarantees:   setGuarantees,
		ledger:       setLedger,
		unordered:    true,
	}
}

func setLedger(s settings, ops []history.Op) ledger {
	l := collection(func(body any) (int64, string) {
		return body.(add).Value, fmt.Sprint("add ", body.(add).Value)
	}).ledger(s, ops)
	duplicates := checker.SetDuplicates[int64]{View: setView}.Check(&history.History{Ops: ops})
	l.duplicated, _ = duplicates.Evidence["duplicates"].(int)
	return l
}

func collectionVariation() variation {
	return variation{mix: true, idleWriters: true, values: true, grows: true, boundaries: withConsent}
}

// collectionGenerator inserts 1, 2, 3 and so on into one collection. A read returns the whole collection, so reads
// become rarer as it grows.
func collectionGenerator(s settings, insert func(value int64) any) generator {
	const valuesPerOperation = 50 // the mean number of values that reads add to the history
	var last int64
	return generator{
		readShare: func() float64 { return min(s.profile.readShare(0.25), valuesPerOperation/float64(last+1)) },
		next: func(_ *labs.Client, of class) any {
			if of == reads {
				return read{}
			}
			last++
			return insert(s.profile.value(last))
		},
	}
}

// collection describes the state of a workload that inserts values into one collection.
func collection(inserted func(body any) (value int64, text string)) keyedState {
	return keyedState{
		requests: func([]int64) []any { return []any{read{}} },
		accesses: func(op *history.Op) []access {
			if readOrWrite(op.In) == writes {
				value, text := inserted(op.In)
				return []access{{value: value, write: text}}
			}
			if out, ok := op.Out.(elements); ok {
				return []access{{result: out.Values}}
			}
			return nil
		},
	}
}

// setView converts an operation for the set checkers. The values of a read are sorted, and may repeat.
func setView(op *history.Op) (checker.SetOp[int64], bool) {
	if in, ok := op.In.(add); ok {
		return checker.SetOp[int64]{Element: in.Value}, true
	}
	out, _ := op.Out.(elements)
	return checker.SetOp[int64]{Read: true, All: out.Values}, true
}

func setGuarantees(s settings) []labs.Guarantee {
	c := checker.SetFull[int64]{Strict: true, View: func(op *history.Op) (checker.SetOp[int64], bool) {
		view, ok := setView(op)
		view.All = slices.Compact(slices.Clone(view.All))
		return view, ok
	}}
	statement := "A read returns only values that a client added to the set. " +
		"It includes every value that was acknowledged or read before it started."
	if s.Consistency != strong {
		statement = "A read returns only values that a client added to the set. Stale reads are allowed."
		c.Strict, c.Settled = false, func(*history.Op) bool { return false } // W1 judges losses
	}
	check := func(h *history.History) history.Result {
		r := c.Check(h)
		if r.Verdict == history.Fail && c.Strict {
			return explainDivergence(h, r)
		}
		if r.Verdict == history.Fail {
			return r
		}
		stale, _ := r.Evidence["stale"].(int)
		if r = validReads(h); r.Verdict == history.Pass && stale > 0 {
			r.Reason += fmt.Sprintf("; stale reads missed %s that other reads returned", plural.Count(stale, "value"))
		}
		return r
	}
	duplicates := checker.SetDuplicates[int64]{View: setView}
	if s.Consistency == exactlyOnce {
		return []labs.Guarantee{
			guarantee("C1", "valid-reads", statement, checker.Func(check)),
			guarantee("C2", "no-duplicates", "No read returns a value more than once.", duplicates),
		}
	}
	withDuplicates := func(h *history.History) history.Result {
		r := check(h)
		if found := duplicates.Check(h); found.Verdict == history.Fail {
			r.Reason += "; " + found.Reason
		}
		return r
	}
	return []labs.Guarantee{guarantee("C1", "valid-reads", statement, checker.Func(withDuplicates))}
}

// validReads returns the result for a history in which a checker found no invalid read.
func validReads(h *history.History) history.Result {
	isRead := func(op *history.Op) bool { return readOrWrite(op.In) == reads }
	n := 0
	for i := range h.Ops {
		if op := &h.Ops[i]; isRead(op) && op.Outcome == history.OK {
			n++
		}
	}
	if n == 0 {
		return history.Doubted("no read succeeded%s", commonErrors(h, isRead))
	}
	return history.Passed("%s returned only values that the writes can explain", plural.Count(n, "read"))
}
