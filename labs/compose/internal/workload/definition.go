package workload

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/checker/txn"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// A definition holds the parts that are specific to one workload. [definition.workload] adds the shared parts: routing,
// final reads, the guarantees of durability and recovery, and the summary.
type definition struct {
	name, about string
	aliases     []string
	functions   []Function
	bodies      []any    // without acknowledged and refused
	models      []string // the default first
	options     []option
	varies      variation

	// call returns the function of a request, and its arguments in the order of Function.Params.
	call func(body any) (function string, args []any)
	// reply is Workload.Reply. Its error completes the sentence "read returned X, but ...".
	reply func(body any, value json.RawMessage) (any, error)
	// class says whether a request reads or writes.
	class func(body any) class
	// refusalFails is true if a write whose condition did not hold is recorded as failed, because no checker uses such
	// a write as an observation.
	refusalFails bool
	// probe returns the request of Workload.Probe. It is nil if there is none.
	probe func(settings) any
	// scratch is Workload.Scratch.
	scratch []any
	// startsAbsent is Workload.StartsAbsent.
	startsAbsent bool

	generator  func(settings) generator
	guarantees func(settings) []labs.Guarantee

	// ledger describes the writes among ops, for the final reads. It is nil if the workload has no state to read back.
	ledger func(s settings, ops []history.Op) ledger
	// unordered is true for a set, whose reads are sorted.
	unordered bool
	// drains is true for a queue, whose reads remove values. The final phase then drains the queue.
	drains bool
	// polls is true for a Starlark model, whose final reads are repeated until the model accepts them.
	polls bool
	// finisher returns the generator of final-phase requests for a workload that sets neither the field ledger nor the
	// field drains. It may be nil.
	finisher func(s settings, ops []history.Op, clients int) finisher
	// agreement judges the guarantee A1 from the requests of the finisher. It may be nil.
	agreement func(settings, *history.History) history.Result
}

// A class is a kind of request. A node may serve one class and reject another, as a replica does.
type class int

const (
	reads class = iota
	writes
	others // counts neither as a read nor as a write
)

// The names of bodies and of their JSON fields follow history.InJepsen, so that lab export can translate them.

// acknowledged is the reply to a write that took effect.
type acknowledged struct{}

// refused is the reply to a conditional write whose condition did not hold.
type refused struct {
	OK bool `json:"ok"` // always false
}

// served reports whether an operation succeeded and was not refused.
func served(op *history.Op) bool {
	_, no := op.Out.(refused)
	return op.Outcome == history.OK && !no
}

// minimumSamples is the number of successful operations that a guarantee needs for a pass.
const minimumSamples = 10

// guarantee returns a guarantee that applies under every fault.
func guarantee(id, name, statement string, c checker.Checker) labs.Guarantee {
	g := labs.Guarantee{ID: id, Name: name, Statement: statement, Under: []string{nemesis.Custom}, Checker: c}
	for _, kind := range nemesis.Kinds {
		g.Under = append(g.Under, kind.Name)
	}
	return g
}

// liveness is like guarantee, for a guarantee that needs the system to make progress.
func liveness(id, name, statement string, c checker.Checker) labs.Guarantee {
	g := guarantee(id, name, statement, c)
	g.Liveness = true
	return g
}

func (d definition) workload() Workload {
	return Workload{
		Name: d.name, Aliases: d.aliases, About: d.about, Functions: d.functions, Models: d.models,
		Bodies:   append(slices.Clip(d.bodies), acknowledged{}, refused{}),
		Validate: d.validate,
		New: func(c Config, r *rand.Rand) labs.Workload {
			driver := newDriver(d, d.settings(c), r)
			if d.comparesReads(c) {
				return newSurveyor(driver)
			}
			return driver
		},
		Request:  d.request,
		Reply:    d.parse,
		Complete: d.complete,
		Scratch:  d.scratch,

		StartsAbsent: d.startsAbsent,
		Probe: func(c Config) (any, bool) {
			if d.probe == nil {
				return nil, false
			}
			return d.probe(d.settings(c)), true
		},
		definition: &d,
	}
}

// validate is Workload.Validate. It does not check the functions while Config.Defined is nil.
func (d definition) validate(c Config) error {
	if _, err := d.parseOptions(c.Options); err != nil {
		return err
	}
	if model := txn.Plain(c.Consistency); model != "" && !slices.Contains(d.models, model) {
		if len(d.models) == 0 {
			return fmt.Errorf("consistency %q: workload %s has no consistency models", c.Consistency, d.name)
		}
		return fmt.Errorf("consistency %q: workload %s has %s", c.Consistency, d.name, strings.Join(d.models, ", "))
	}
	var missing []string
	for _, f := range d.functions {
		if c.Defined != nil && !f.Optional && !slices.Contains(c.Defined, f.Name) {
			missing = append(missing, fmt.Sprintf("\n  %s: %s", f.Signature(), f.About))
		}
	}
	if len(missing) > 0 {
		return fmt.Errorf("the client does not define all functions that workload %s needs; add:%s",
			d.name, strings.Join(missing, ""))
	}
	return d.validateDeclared(c)
}

// Signature returns the function as a client declares it: "write(node, key, value)".
func (f Function) Signature() string {
	return f.Name + "(" + strings.Join(append([]string{"node"}, f.ParamNames()...), ", ") + ")"
}

// ParamNames returns the names of the parameters after the node. The result is never nil.
func (f Function) ParamNames() []string {
	names := []string{}
	for _, p := range f.Params {
		names = append(names, p.Name)
	}
	return names
}

func (d definition) request(body any) (string, json.RawMessage) {
	if call, is := body.(modelCall); is {
		return call.F, call.Args
	}
	name, args := d.call(body)
	return name, d.arguments(name, args)
}

// arguments returns the arguments of a function as a JSON object.
func (d definition) arguments(name string, args []any) json.RawMessage {
	f := d.functions[slices.IndexFunc(d.functions, func(f Function) bool { return f.Name == name })]
	fields := make([]string, len(args))
	for i, arg := range args {
		fields[i] = encode(f.Params[i].Name) + ":" + encode(arg)
	}
	return json.RawMessage("{" + strings.Join(fields, ",") + "}")
}

// encode returns the JSON of a value that this package made.
func encode(v any) string {
	text, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return string(text)
}

func (d definition) parse(body any, value json.RawMessage) (any, error) {
	if len(value) == 0 {
		value = json.RawMessage("null")
	}
	reply, err := d.reply(body, value)
	if err != nil {
		name, _ := d.call(body)
		return nil, fmt.Errorf("%s returned %s, but %w", name, abbreviate(string(value)), err)
	}
	return reply, nil
}

// returned converts the reply of an operation back to the JSON value that the client function returned. It returns nil
// if the function returned no value.
func returned(op *history.Op) json.RawMessage {
	var value any
	switch out := op.Out.(type) {
	case acknowledged:
		switch op.In.(type) {
		case cas, transfer, acquire, extend, use, renew:
			value = true
		default:
			return nil
		}
	case refused:
		if in, acquires := op.In.(acquire); !acquires || in.Tokenless {
			value = false
		}
	case found:
		value = out.Value
	case elements:
		value = append([]int64{}, out.Values...)
	case balances:
		value = out.Values
	case committed:
		value = out.Steps
	case granted:
		value = out.Token
	case leased:
		return json.RawMessage(out.ID)
	case leaseState:
		value = out.Alive
	case generated:
		value = out.ID
	case revised:
		if out.Value.Revision > 0 {
			value = out.Value.Revision
		}
	case delivered:
		value = out.Events
	case compacted:
		value = out.Value
	case modelResult:
		value = out.Value
	default:
		return nil
	}
	return json.RawMessage(encode(value))
}

func (d definition) complete(lab *labs.Lab, c Config) {
	s := d.settings(c)
	audits := &labs.Facts[audit]{Of: func(h *history.History) audit { return d.audit(s, h) }}
	stores := d.ledger != nil || d.drains

	lab.Outcome = func(_, out any) history.Outcome {
		if _, no := out.(refused); no && d.refusalFails {
			return history.Failed
		}
		return history.OK
	}
	lab.Writes = func(op *history.Op) bool {
		_, no := op.Out.(refused)
		return !no && !isState(op) && d.class(op.In) == writes
	}
	lab.Display.AsCall = func(op *history.Op) (string, json.RawMessage, json.RawMessage) {
		function, args := d.request(op.In)
		return function, args, returned(op)
	}
	lab.Edition = convergenceSince
	lab.Internal.Models = defaultFirst(d.models, s.Consistency)
	lab.Defaults.Calm = max(lab.Defaults.Calm, giveUpAfter(s.RecoverWithin)+s.Timeout)
	lab.Internal.Demanded = func(t nodes.Topology, demands labs.Demands) []labs.Guarantee {
		s := d.withModel(s, demands.Consistency)
		all := d.guarantees(s)
		for i := range all {
			all[i].Checker = d.attributed(all[i].Checker)
		}
		all[0].Checker = uncorrupted(all[0].Checker)
		all[0].Required = true
		if stores {
			all = append(all, guarantee("W1", "no-lost-writes", "No acknowledged write is lost.",
				checker.Func(func(h *history.History) history.Result { return d.judgeAudit(s, h, audits.In(h)) })))
		}
		all = append(all, d.recovers(s))
		all = append(all, d.convergence(s)...)
		if demands.Availability > 0 {
			all = append(all, d.available(t, demands.Availability))
		}
		return all
	}
	lab.Gaps.Untested = func(run *labs.Run) string { return d.untested(s, run) }
	lab.Internal.Impact = func(h *history.History) labs.Impact {
		impact := labs.Impact{Outages: d.outages(h)}
		if stores {
			impact.Losses = new(audits.In(h).losses)
		}
		return impact
	}
}

// defaultFirst returns the models with the given one moved to the front.
func defaultFirst(models []string, first string) []string {
	i := slices.Index(models, first)
	if i < 0 {
		return models
	}
	return slices.Concat([]string{first}, models[:i], models[i+1:])
}
