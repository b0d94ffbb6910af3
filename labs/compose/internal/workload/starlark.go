package workload

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
)

// modelCall is an operation of a Starlark model or of the workload custom.
// lab check --model reads these fields from a saved history.
type modelCall struct {
	F    string          `json:"f"`
	Args json.RawMessage `json:"args"`
	// Polled marks a final read that lab may repeat. Only the last result of each node is judged.
	Polled bool `json:"polled,omitempty"`
}

// Describe presents the call in a trace under the name of the client's function.
func (c modelCall) Describe() nodes.Description {
	return nodes.Description{Type: c.F, Text: string(c.Args), Body: c.Args}
}

// modelResult is the reply to a modelCall.
type modelResult struct {
	Value json.RawMessage `json:"value"`
}

// Describe presents the value that the client's function returned.
func (r modelResult) Describe() nodes.Description {
	return nodes.Description{Type: "result", Text: string(r.Value), Body: json.RawMessage(encode(r))}
}

// A starModel is the workload of a Starlark file.
type starModel struct {
	name    string
	program checker.Starlark
	writing []string
	// bug is the first error from the model's "generate" or "final" function in a run. Such an error is rare, because
	// [Starlark] tries both functions when it loads the model.
	bug atomic.Pointer[error]
}

// Starlark returns the workload that a Starlark file defines. An error starts with name and a line.
func Starlark(name, source string) (Workload, error) {
	program, err := checker.LoadStarlark(name, []byte(source))
	if err != nil {
		return Workload{}, err
	}
	params, writing, err := program.Functions()
	if err != nil {
		return Workload{}, err
	}
	m := &starModel{name: name, program: program, writing: writing}
	d := definition{
		name: name, about: "The operations are linearizable according to the model in " + name + ".",
		bodies:  []any{modelCall{}, modelResult{}},
		models:  []string{"linearizable"},
		call:    func(body any) (string, []any) { return body.(modelCall).F, nil },
		reply:   starReply,
		options: []option{settleOption()},
		polls:   true,
		class:   m.class,
		guarantees: func(s settings) []labs.Guarantee {
			return []labs.Guarantee{guarantee("C1", "linearizable",
				"The operations are linearizable according to "+name+".", s.timedPolls(earliest(checker.Func(m.check))))}
		},
	}
	for _, f := range slices.Sorted(maps.Keys(params)) {
		var untyped []Param
		for _, param := range params[f] {
			untyped = append(untyped, Param{param, Any})
		}
		d.functions = append(d.functions, Function{
			Name: f, Params: untyped, Writing: slices.Contains(writing, f), Optional: true,
			About: "Return the result that step in " + name + " expects.",
		})
	}
	w := d.workload()
	w.Validate = func(c Config) error { return errors.Join(d.validate(c), m.validate(d, c)) }
	w.New = func(c Config, r *rand.Rand) labs.Workload { return m.newDriver(d, d.settings(c), r) }
	w.Request = func(body any) (string, json.RawMessage) { return starRequest(body.(modelCall), params) }
	w.Complete = func(lab *labs.Lab, c Config) {
		d.complete(lab, c)
		lab.Display.AsCall = func(op *history.Op) (string, json.RawMessage, json.RawMessage) {
			function, args := w.Request(op.In)
			return function, args, returned(op)
		}
		demanded := lab.Internal.Demanded
		lab.Internal.Demanded = func(t nodes.Topology, demands labs.Demands) []labs.Guarantee {
			return excuseRejections(demanded(t, demands))
		}
	}
	return w, nil
}

// validate requires the client to define one of the model's write functions. If the model has no write function, any
// function suffices.
func (m *starModel) validate(d definition, c Config) error {
	var missing []string
	for _, f := range d.functions {
		switch {
		case f.Name == "setup" || f.Name == "leader" || f.Name == "hello":
			return fmt.Errorf("%s generates the function %s, but lab calls that function itself: rename it", m.name,
				f.Name)
		case f.Writing || len(m.writing) == 0:
			missing = append(missing, "\n  "+f.Signature())
		}
	}
	defined := func(f Function) bool { return (f.Writing || len(m.writing) == 0) && slices.Contains(c.Defined, f.Name) }
	if c.Defined == nil || slices.ContainsFunc(d.functions, defined) {
		return nil
	}
	return fmt.Errorf("the client does not define the functions that %s generates; add:%s", m.name,
		strings.Join(missing, ""))
}

func (m *starModel) class(body any) class {
	if len(m.writing) > 0 && !slices.Contains(m.writing, body.(modelCall).F) {
		return reads
	}
	return writes
}

// starRequest puts the arguments in the order of the function's parameters. An argument that the operation lacks is
// null.
func starRequest(call modelCall, params map[string][]string) (string, json.RawMessage) {
	var args map[string]json.RawMessage
	if _, known := params[call.F]; !known || json.Unmarshal(call.Args, &args) != nil {
		return call.F, call.Args
	}
	names := slices.Clone(params[call.F])
	for _, name := range slices.Sorted(maps.Keys(args)) {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	for i, name := range names {
		names[i] = encode(name) + ":" + encode(args[name])
	}
	return call.F, json.RawMessage("{" + strings.Join(names, ",") + "}")
}

func starReply(_ any, raw json.RawMessage) (any, error) {
	const maxResult = 256 << 10 // bytes; the model's limit for a value is four times as much
	if len(raw) > maxResult {
		return nil, fmt.Errorf("a result must not exceed %d KiB", maxResult>>10)
	}
	if _, err := new(history.Plain).Decode(raw); err != nil {
		return nil, fmt.Errorf("it must be a JSON value: %w", err)
	}
	return modelResult{slices.Clone(raw)}, nil
}

// check judges a run through the same code as lab check --model.
func (m *starModel) check(h *history.History) history.Result {
	j, succeeded, err := m.judge(h)
	if bug := m.bug.Load(); bug != nil {
		err = *bug
	}
	switch {
	case errors.Is(err, checker.ErrModelBug):
		return history.Doubted("the model has a bug, so the system was not judged: %v", err)
	case err != nil:
		return history.Doubted("the model cannot read the history: %v", err)
	case j.Verdict != history.Fail && succeeded < minimumSamples:
		return history.Scarce("only %d of the operations succeeded; the minimum is %d%s",
			succeeded, minimumSamples, commonErrors(h, func(*history.Op) bool { return true }))
	}
	answered := func(op history.Op) bool { return isFinal(&op) && op.Outcome == history.OK }
	if why := commonErrors(h, isFinal).Text; j.Verdict == history.Pass && why != "" && !slices.ContainsFunc(h.Ops, answered) {
		return history.Doubted("no node answered the final reads%s", why)
	}
	return j.Result
}

func (m *starModel) judge(h *history.History) (j checker.Judgement, succeeded int, err error) {
	var plain history.Plain
	ops := slices.Clone(h.Ops)
	for i := range ops {
		op := &ops[i]
		if op.In, err = plain.Decode([]byte(encode(op.In))); err != nil {
			return j, 0, err
		}
		result, ok := op.Out.(modelResult)
		if op.Out = nil; ok {
			if op.Out, err = plain.Decode([]byte(encode(result))); err != nil {
				return j, 0, err
			}
			succeeded++
		}
	}
	ops = history.InJepsen(ops)
	j, err = m.program.Model().Judge(func(yield func(history.Op, error) bool) {
		for i := 0; i < len(ops) && yield(ops[i], nil); i++ {
		}
	}, checker.Question{Confirm: h.Confirm})
	return j, succeeded, err
}

// excuseRejections turns a failure of the recovery guarantee R1 into unknown if its evidence is operations that
// definitely failed. The client of a user's model may report a correct answer, such as "sold out", as a definite
// failure.
func excuseRejections(all []labs.Guarantee) []labs.Guarantee {
	for i, g := range all {
		if !g.Recovery {
			continue
		}
		all[i].Checker = checker.Func(func(h *history.History) history.Result {
			r := g.Checker.Check(h)
			if r.Verdict == history.Fail && r.Anomaly != nodeDown &&
				slices.ContainsFunc(r.Ops, func(i int) bool { return h.Ops[i].Outcome == history.Failed }) {
				return history.Doubted("%s; if the rejection is a correct answer, return it as a result", r.Reason)
			}
			return r
		})
	}
	return all
}
