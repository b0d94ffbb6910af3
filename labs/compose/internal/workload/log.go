package workload

import (
	"encoding/json"
	"fmt"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
)

// Append appends a value to the log. Its name is exported only because append is a built-in function.
type Append struct {
	Value int64 `json:"value"`
}

// The delivery models of the log and the queue.
const (
	atLeastOnce = "at-least-once"
	exactlyOnce = "exactly-once"
)

func appendLog() definition {
	return definition{
		name:    "log",
		aliases: []string{"append-log", "stream"},
		about:   "All readers of an append-only log see the same values in the same order.",
		functions: []Function{
			{Name: "append", Params: []Param{{"value", Integer}}, Writing: true, About: "Append the value to the log."},
			{Name: "read", About: "Return all values of the log, oldest first."},
		},
		bodies:  []any{Append{}, read{}, elements{}},
		models:  []string{atLeastOnce, exactlyOnce},
		options: []option{settleOption()},
		varies:  collectionVariation(),
		call: func(body any) (string, []any) {
			if in, ok := body.(Append); ok {
				return "append", []any{stored(in.Value)}
			}
			return "read", nil
		},
		reply: func(body any, raw json.RawMessage) (any, error) {
			if _, ok := body.(Append); ok {
				return acknowledge(raw)
			}
			values, err := integers(decode(raw))
			return elements{values}, err
		},
		probe:        func(settings) any { return read{} },
		startsAbsent: true,
		class:        readOrWrite,
		generator: func(s settings) generator {
			return collectionGenerator(s, func(n int64) any { return Append{n} })
		},
		guarantees: logGuarantees,
		ledger: collection(func(body any) (int64, string) {
			return body.(Append).Value, fmt.Sprint("append ", body.(Append).Value)
		}).ledger,
	}
}

func logGuarantees(s settings) []labs.Guarantee {
	c := checker.Log[int64]{View: logView, Allow: []string{checker.LostWrite, checker.Unseen}} // W1 judges losses
	statement := "All reads of the log return prefixes of the same sequence of appended values. " +
		"That sequence respects the real-time order of the appends."
	if s.Consistency == atLeastOnce {
		c.Allow = append(c.Allow, checker.DuplicateValue)
	} else {
		statement += " No value appears twice."
	}
	check := func(h *history.History) history.Result {
		r := c.Check(h)
		delete(r.Evidence, "examples")
		if r.Verdict != history.Pass {
			return r
		}
		if n, _ := r.Evidence[checker.DuplicateValue].(int); n > 0 {
			r.Reason = "all reads agree on the order of the log; some values appear twice"
		} else {
			r.Reason = "all reads agree on the order of the log"
		}
		return r
	}
	return []labs.Guarantee{guarantee("C1", "one-order", statement, checker.Func(check))}
}

// logView converts an operation for the log checker. A value's offset is its index in the result of a read.
func logView(op *history.Op) (checker.LogOp[int64], bool) {
	const name = "the log"
	if in, ok := op.In.(Append); ok {
		return checker.LogOp[int64]{Sends: []checker.Record[int64]{{Log: name, Offset: -1, Value: in.Value}}}, true
	}
	out, ok := op.Out.(elements)
	l := checker.LogOp[int64]{Moved: true}
	for i, value := range out.Values {
		l.Polls = append(l.Polls, checker.Record[int64]{Log: name, Offset: int64(i), Value: value})
	}
	return l, ok
}
