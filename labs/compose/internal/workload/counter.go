package workload

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
)

// counter returns the counter workload. Every write adds 1 or nothing, so a shortfall in the final value is a number
// of lost writes.
func counter() definition {
	return definition{
		name:    "counter",
		aliases: []string{"g-counter"},
		about:   "A counter counts every acknowledged increment once.",
		functions: []Function{
			{Name: "add", Params: []Param{{"delta", Integer}}, Writing: true,
				About: "Add delta to the counter, which starts at 0."},
			{Name: "read", About: "Return the value of the counter."},
		},
		bodies:  []any{add{}, read{}, found{}},
		models:  []string{eventual, strong},
		options: []option{settleOption()},
		varies:  variation{mix: true, idleWriters: true, boundaries: withConsent},
		call: func(body any) (string, []any) {
			if in, ok := body.(add); ok {
				return "add", []any{in.Value}
			}
			return "read", nil
		},
		reply: func(body any, raw json.RawMessage) (any, error) {
			if _, ok := body.(add); ok {
				return acknowledge(raw)
			}
			value, ok := optionalInteger(decode(raw))
			if !ok {
				return nil, errors.New("it must return an integer, or null if the counter does not exist yet")
			}
			return found{value}, nil
		},
		probe:        func(settings) any { return read{} },
		startsAbsent: true,
		class:        readOrWrite,
		generator: func(s settings) generator {
			return generator{readShare: s.profile.cautiousShare(0.4), next: func(_ *labs.Client, of class) any {
				if of == reads {
					return read{}
				}
				if s.profile.consentedBoundary() {
					return add{0}
				}
				return add{1}
			}}
		},
		guarantees: counterGuarantees,
		ledger:     counterLedger,
	}
}

func counterView(op *history.Op) (checker.CounterOp, bool) {
	if in, ok := op.In.(add); ok {
		return checker.CounterOp{Add: in.Value}, true
	}
	c := checker.CounterOp{Read: true}
	if out, ok := op.Out.(found); ok && out.Value != nil {
		c.Value = *out.Value
	}
	return c, true
}

func counterGuarantees(s settings) []labs.Guarantee {
	if s.Consistency == strong {
		return []labs.Guarantee{guarantee("C1", "valid-reads",
			"A read of the counter includes every increment that was acknowledged before the read started. "+
				"It never exceeds the number of increments sent.",
			checker.Counter{View: counterView})}
	}
	c := checker.SettledCounter{View: counterView, Settled: func(*history.Op) bool { return false }} // W1 judges losses
	return []labs.Guarantee{guarantee("C1", "valid-reads",
		"A read of the counter never exceeds the number of increments sent. Stale reads are allowed.",
		checker.Func(func(h *history.History) history.Result {
			if r := c.Check(h); r.Verdict == history.Fail {
				return r
			}
			return validReads(h)
		}))}
}

func counterLedger(s settings, ops []history.Op) ledger {
	l := ledger{objects: 1, requests: []any{read{}}}
	for i := range ops {
		switch op := &ops[i]; {
		case readOrWrite(op.In) == reads, op.In == add{0}:
		case op.Outcome == history.OK:
			l.acknowledged++
		case op.Outcome == history.Unknown:
			l.bound = "each increment with an unknown outcome can hide a lost one"
		}
	}
	l.summed = &summed{
		noun: "increment", initial: []int64{0}, few: min(max(l.acknowledged/20, 20), 100),
		replicas: s.replicas(),
		effect: func(in any) []term {
			if in, ok := in.(add); ok && in.Value != 0 {
				return []term{{0, in.Value}}
			}
			return nil
		},
		state: func(out any) []int64 {
			if out, ok := out.(found); ok {
				return []int64{*cmp.Or(out.Value, new(int64))}
			}
			return nil
		},
	}
	compare := sinceHeal(ops, readOrWrite)
	l.inspect = func(op *history.Op) []finding {
		c, _ := counterView(op)
		f := compare(op)
		f.lacks = l.acknowledged - int(min(max(c.Value, 0), int64(l.acknowledged)))
		f.detail = fmt.Sprintf("the final read returned %d", c.Value)
		return []finding{f}
	}
	return l
}
