package star

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"go.starlark.net/starlark"

	"faultlab/checker/history"
	"faultlab/checker/linear"
	"faultlab/internal/cause"
	"faultlab/internal/starmeter"
)

// An Input is an operation in the form that Check takes as linear.Op.In. Equal operations are equal Inputs.
type Input struct {
	f   string
	op  string // encoded
	key string // encoded; "" if there is one object
}

// An output is an operation's result, encoded as a string.
type output string

var unknownResult, _ = encode(unknown)

// HasKey reports whether the file defines key(op).
func (p *Program) HasKey() bool { return p.key != nil }

// keyOf returns the encoded key of an operation, or "" if the file does not define key.
func (p *Program) keyOf(op Op) (string, error) {
	if p.key == nil {
		return "", nil
	}
	v, err := p.call(p.key, op.dict())
	if err != nil {
		return "", err
	}
	key, err := encode(v)
	if err != nil {
		return "", p.bugIn(p.key, "key returned an invalid key: %v", err)
	}
	return key, nil
}

// Input converts an operation to the form that Check takes. An error indicates a bug in the model, unless the operation
// exceeds a limit.
func (p *Program) Input(op Op) (in Input, err error) {
	in.f = op.F
	if in.op, err = encode(op.dict()); err == nil {
		in.key, err = p.keyOf(op)
	}
	return in, err
}

// WithKey returns a copy of the operation that acts on the object with the given key.
func (in Input) WithKey(key history.Value) (_ Input, err error) {
	in.key, err = encode(fromHistory(key, false))
	return in, err
}

// Output converts a result to the form that Check takes as linear.Op.Out.
func Output(result history.Value) (any, error) {
	text, err := encode(fromHistory(result, false))
	return output(text), err
}

// initial returns the initial state of the object with the given key. Both the key and the state are encoded as by
// [encode].
func (p *Program) initial(key string) (state string, err error) {
	v, line := p.init, 1
	if f, ok := v.(*starlark.Function); ok {
		var args starlark.Tuple
		if line = int(f.Position().Line); f.NumParams() == 1 {
			args = starlark.Tuple{decode(key)}
		}
		if v, err = p.call(f, args...); err != nil {
			return "", err
		}
	}
	state, err = encode(v)
	if none, is := errors.AsType[noValue](err); is {
		return "", p.bugAt(none.line, "%s, so there is no first state", none.cause)
	}
	if err != nil {
		return "", p.bugAt(line, "init is not a valid state: %v", err)
	}
	return state, nil
}

// A transition is the effect of one call of the model's step().
type transition struct {
	next []string // the possible states, encoded
	cost int      // the number of interpreter steps used
}

// apply calls the model's step() with encoded values. An error means that the model rejected the operation or has a
// bug.
func (p *Program) apply(state, op, result string) (t transition, err error) {
	args := func() starlark.Tuple { return starlark.Tuple{decode(state), decode(op), decode(result)} }
	thread := newThread()
	v, err := starmeter.Call(thread, p.step, args())
	const callCost = 20
	t.cost = callCost + int(thread.ExecutionSteps()) + starmeter.Elements(thread) + len(state) + len(result)
	if why, ok := errors.AsType[rejection](err); ok {
		if why == "" {
			why = rejection(fmt.Sprintf("%s:%d rejects it in the state %s", p.Name, lineOf(err, 1), show(state)))
		}
		return t, why
	}
	if err != nil {
		return t, p.explain(err, thread, int(p.step.Position().Line), ", in step"+arguments(args()))
	}
	t.next, err = p.nextStates(v, args)
	if none, is := errors.AsType[noValue](err); is {
		return t, p.bugAt(none.line, "%s, so step%s has no next state: return the state, even if it is unchanged or None",
			none.cause, arguments(args()))
	}
	if err != nil {
		return t, p.bugIn(p.step, "step%s returned an invalid state: %v", arguments(args()), err)
	}
	for _, text := range t.next {
		t.cost += len(text)
	}
	return t, nil
}

func show(encoded string) string { return brief(decode(encoded).String()) }

// say describes an operation as a call: change(by=-1) = 4.
func say(in, out any) string {
	var args []string
	for name, value := range decode(in.(Input).op).(*starlark.Dict).Entries() {
		if text, _ := starlark.AsString(name); text != "f" {
			args = append(args, text+"="+value.String())
		}
	}
	text := in.(Input).f + "(" + brief(strings.Join(args, ", ")) + ")"
	if out != nil {
		text += " = " + show(string(out.(output)))
	}
	return text
}

// An object is the model of one key during one check. After a bug, or when its budget is spent, it rejects every
// operation. That ends the search, and Check discards the search's verdict.
type object struct {
	program   *Program
	init      string
	ops       []linear.Op
	uncertain map[string]bool // the functions that have operations with unknown results

	mu        sync.Mutex
	left      int // steps of the interpreter
	bug       error
	unhandled error  // step rejects UNKNOWN; that bug can cause a wrong failure, but not a wrong pass
	inert     string // a function that changes the state with a result, but not with UNKNOWN
}

var errStopped = errors.New("the model has stopped")

func (o *object) branch(state string, in, out any) ([]string, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	op, result := in.(Input), unknownResult
	if out != nil {
		result = string(out.(output))
	}
	next, err := o.apply(state, op.op, result)
	changes := func(s string) bool { return s != state }
	if out == nil || !o.uncertain[op.f] || o.unhandled != nil || !slices.ContainsFunc(next, changes) {
		return next, err
	}
	// An operation that is possible with a result is also possible when its reply is lost.
	switch blind, _ := o.apply(state, op.op, unknownResult); {
	case len(blind) == 0:
		o.unhandled = o.program.bugIn(o.program.step, "step applies %s to the state %s, but not if the result is "+
			"UNKNOWN: an operation without a reply may have taken effect", say(in, out), show(state))
	case o.inert == "" && !slices.ContainsFunc(blind, changes):
		o.inert = op.f // that is right for a state that only remembers results, such as a set of issued ids
	}
	return next, err
}

func (o *object) apply(state, op, result string) ([]string, error) {
	if o.bug != nil || o.left < 0 {
		return nil, errStopped
	}
	t, err := o.program.apply(state, op, result)
	o.left -= t.cost
	if errors.Is(err, ErrBug) {
		o.bug = err
	}
	return t.next, err
}

// Each key may use stepsPerSearchStep steps of the interpreter for each step in the budget of the search.
const (
	stepsPerSearchStep = 25
	defaultSearchSteps = 20_000_000
)

// Check checks operations for linearizability. They must be sorted by call time and must not have failed. An error
// indicates a bug in the model.
func (p *Program) Check(ops []linear.Op, b linear.Budget) (history.Result, error) {
	b.Race = false // the model would see other calls each time, so a bug could appear at random
	c := checking{program: p, budget: b, objects: map[string]*object{}, names: map[string]string{}}
	c.limit = stepsPerSearchStep * min(cmp.Or(b.Steps, defaultSearchSteps), 1<<26)
	for _, op := range ops {
		if err := c.add(op); err != nil {
			return history.Result{}, err
		}
	}
	worst := history.Passed("the model %s accepts an order of all operations that respects real time (%d checked)",
		p.Name, len(ops))
	// Keys are checked one by one, so that the same bug or violation is always the first.
	for _, o := range c.order {
		r, err := c.check(o.ops, o)
		if err != nil || r.Verdict == history.Fail {
			return r, err
		}
		if r.Verdict > worst.Verdict {
			worst = r
		}
	}
	if worst.Verdict == history.Pass && len(c.order) > 1 && tied(ops) {
		if r, err := c.check(ops, c.order...); err != nil || r.Verdict != history.Pass {
			return r, err
		}
	}
	c.confirm(ops, linear.Report{Verdict: worst.Verdict})
	if worst.Verdict == history.Pass && !slices.ContainsFunc(c.order, (*object).tested) {
		return history.Doubted("the history does not test the model %s: no reply shows the effect of another operation, or "+
			"step also accepts wrong results; check that step handles the functions %s",
			p.Name, functionsOf(ops)).Because(cause.Untested), nil
	}
	return worst, nil
}

// tied reports whether a client called an operation at the instant at which its previous operation returned. Only then
// can a history fail although each key by itself is linearizable.
func tied(ops []linear.Op) bool {
	last := map[string]time.Duration{}
	for _, op := range ops {
		if end, ok := last[op.Client]; ok && end >= op.Call && op.Client != "" {
			return true
		}
		last[op.Client] = op.Return
	}
	return false
}

// A checking is the state of one call of Check.
type checking struct {
	program *Program
	budget  linear.Budget
	limit   int                // steps of the interpreter for each key
	names   map[string]string  // by encoded key
	objects map[string]*object // by name
	order   []*object
}

func (c *checking) add(op linear.Op) error {
	in := op.In.(Input)
	name, known := c.names[in.key]
	if !known {
		init, err := c.program.initial(in.key)
		if err != nil {
			return err
		}
		if in.key != "" {
			name = "key " + show(in.key)
		}
		if c.objects[name] != nil { // show shortens long keys
			name += fmt.Sprintf(" (%d)", len(c.objects))
		}
		o := &object{program: c.program, init: init, left: c.limit, uncertain: map[string]bool{}}
		c.names[in.key], c.objects[name], c.order = name, o, append(c.order, o)
	}
	o := c.objects[name]
	if o.ops = append(o.ops, op); op.Outcome == history.Unknown {
		o.uncertain[in.f] = true
	}
	return nil
}

// check judges the operations on some objects.
func (c *checking) check(ops []linear.Op, objects ...*object) (history.Result, error) {
	unconfirmed := c.budget
	unconfirmed.Confirm = nil // the search's verdict may still be discarded
	report := linear.CheckEach(c.model, ops, unconfirmed)
	for _, o := range objects {
		switch {
		case o.bug != nil:
			return history.Result{}, o.bug
		case report.Verdict != history.Fail:
		case o.left < 0:
			return history.Doubted("the search gave up after %d steps of Starlark", c.limit), nil
		case o.unhandled != nil:
			return history.Result{}, o.unhandled
		case o.inert != "":
			report.Reason += "; according to step, " + o.inert + " has no effect if its result is UNKNOWN"
		}
	}
	if report.Verdict == history.Fail {
		c.confirm(ops, report)
	}
	return report.Result(), nil
}

// model returns the model of the object with the given name.
func (c *checking) model(name string) linear.Model[string] {
	m := linear.Model[string]{Name: c.program.Name, Say: say, Show: show, Opaque: true}
	m.Key = func(in any) string { return c.names[in.(Input).key] }
	if o := c.objects[name]; o != nil {
		m.Init, m.Branch = o.init, o.branch
	}
	return m
}

// confirm has Porcupine repeat a check. Porcupine may call step with other arguments than the search did, so its calls
// do not touch the objects. A bug in the model or the end of the interpreter's budget leaves an object unconfirmed.
func (c *checking) confirm(ops []linear.Op, report linear.Report) {
	if c.budget.Confirm == nil {
		return
	}
	left := c.limit
	if report.Verdict == history.Pass {
		left = min(c.budget.Confirm.Steps, math.MaxInt/stepsPerSearchStep) * stepsPerSearchStep
	}
	linear.Confirm(func(name string) linear.Model[string] {
		m, own := c.model(name), c.limit
		m.Branch = func(state string, in, out any) ([]string, error) {
			result := unknownResult
			if out != nil {
				result = string(out.(output))
			}
			if left < 0 || own < 0 {
				panic(errStopped) // Confirm recovers; an error would count as a rejection
			}
			t, err := c.program.apply(state, in.(Input).op, result)
			if errors.Is(err, ErrBug) {
				panic(err)
			}
			left -= t.cost
			own -= t.cost
			return t.next, err
		}
		return m
	}, ops, report, c.budget)
}
