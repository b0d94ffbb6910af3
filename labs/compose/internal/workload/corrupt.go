package workload

import (
	"encoding/json"
	"fmt"
	"slices"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/wire"
)

// corruptCode marks the reply of an operation that returned corrupt data. The outcome of the operation is unknown.
// Saved runs contain the number.
const corruptCode wire.Code = 1000

// paddingCode is like corruptCode, for a value whose padding has changed.
const paddingCode wire.Code = 1001

// violationCode is like corruptCode, for an operation in which an assertion of the client was false.
const violationCode wire.Code = 1002

// Violation returns the reply of an operation that reported a violation. It fails the workload's first guarantee.
func Violation(function, details string) any {
	return wire.Error{Code: violationCode, Text: fmt.Sprintf("%s reported the violation %.600q", function, details)}
}

// A Corruption tells corrupt data from a mistake of the client, in one run. A function that has returned valid data
// converts data correctly, so the system is the source of a later invalid value. The zero value is ready for use.
type Corruption struct {
	proven map[string]bool // the functions that have returned valid data
}

// Screen takes the value that a function returned, and the results of Workload.Reply for it. It returns the same
// results, unless the value is corrupt data. It then returns a reply that violates the workload's first guarantee.
func (c *Corruption) Screen(function string, value json.RawMessage, reply any, invalid error) (any, error) {
	if invalid == nil {
		if !c.proven[function] && carriesData(reply) {
			if c.proven == nil {
				c.proven = map[string]bool{}
			}
			c.proven[function] = true
		}
		return reply, nil
	}
	// A null or a boolean comes from the client's own logic, such as a branch without a return statement.
	_, boolean := decode(value).(bool)
	if !c.proven[function] || boolean || len(value) == 0 || decode(value) == nil {
		return nil, invalid
	}
	text := fmt.Sprintf("%s returned %s", function, abbreviate(encode(decode(value))))
	return wire.Error{Code: corruptCode, Text: text}, nil
}

// carriesData reports whether a reply has a value from the system. An empty result has none, because a client may
// return it without converting anything.
func carriesData(reply any) bool {
	switch reply := reply.(type) {
	case modelResult: // only the model knows which values are valid
		return false
	case committed:
		return slices.ContainsFunc(reply.Steps, func(s step) bool {
			return s.action == stepRead && (s.value != nil || len(s.list) > 0)
		})
	}
	empty := []string{"", "null", "true", "false", "0", "[]", "{}", `"compacted"`}
	return !slices.Contains(empty, string(returned(&history.Op{Out: reply})))
}

// uncorrupted wraps c so that it fails if an operation returned corrupt data or reported a violation.
func uncorrupted(c checker.Checker) checker.Checker {
	return checker.Func(func(h *history.History) history.Result {
		for i := range h.Ops {
			op := &h.Ops[i]
			e, _ := op.Out.(wire.Error)
			if e.Code == violationCode {
				call, _ := op.In.(modelCall)
				return history.Refuted([]int{op.Index}, "%s at %s", e.Text, judging.Seconds(op.Return)).As("asserted " + call.F)
			}
			if e.Code == corruptCode || e.Code == paddingCode {
				if e.Code == corruptCode {
					e.Text += ", although its earlier values were valid"
				}
				when := judging.Seconds(op.Return)
				if fault := precedingFault(h, op.Return); fault != "" {
					when.Text += ", " + fault
				}
				return history.Refuted([]int{op.Index}, "corrupt data: %s; %s answered (#%d) at %s",
					e.Text, op.Node, op.Index, when).As("corrupt")
			}
		}
		return c.Check(h)
	})
}
