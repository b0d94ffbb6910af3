package checker

import (
	"cmp"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/checker/internal/star"
	"faultlab/checker/linear"
)

// ErrModelBug is in the chain of every error that the code of a Starlark model causes. The text of such an error starts
// with the file and the line. The error says nothing about the system under test.
var ErrModelBug = star.ErrBug

// Starlark holds a user's Starlark file, which defines operations and a sequential model: see
// docs/reference/starlark.md. It is safe for concurrent use.
type Starlark struct{ program *star.Program }

// LoadStarlark runs the top level of a Starlark file. The file name is used in error messages.
func LoadStarlark(name string, source []byte) (Starlark, error) {
	program, err := star.Load(name, source)
	return Starlark{program}, err
}

// Functions returns the parameter names of each operation type that the file generates, and the types that change the
// state. It runs the file's generate(), final() and step() on a fixed sample of operations, so it finds most bugs in
// the file.
func (s Starlark) Functions() (params map[string][]string, writing []string, err error) {
	functions, err := s.program.Rehearse()
	params = map[string][]string{}
	for _, f := range functions {
		if params[f.Name] = f.Params; f.Writing {
			writing = append(writing, f.Name)
		}
	}
	return params, writing, err
}

// Generator returns the functions that generate the operations and the final reads of one run. An operation has the
// name of a function in F, and a map of arguments in Value.
func (s Starlark) Generator(r *rand.Rand) (
	next func() (history.Jepsen, error), final func() ([]history.Jepsen, error),
) {
	g := s.program.NewGenerator(r)
	next = func() (history.Jepsen, error) {
		op, err := g.Next()
		return history.Jepsen{F: op.F, Value: op.Args}, err
	}
	final = func() (reads []history.Jepsen, err error) {
		ops, err := g.Final()
		for _, op := range ops {
			reads = append(reads, history.Jepsen{F: op.F, Value: op.Args})
		}
		return reads, err
	}
	return next, final
}

// Model returns the model that checks histories for linearizability.
func (s Starlark) Model() Model {
	// Checking a history does not need the file's generate(). If generate() works, it supplies names for positional
	// arguments.
	functions, _ := s.program.Functions()
	return Model{
		Name: s.program.Name, About: "a model in Starlark", keyed: true, whole: true, starlark: true,
		open: func(q Question) piece {
			return &starlarkPiece{program: s.program, functions: functions, q: q, polls: map[string]int{}}
		},
	}
}

// A starlarkPiece gathers the operations that a Starlark model judges.
type starlarkPiece struct {
	program   *star.Program
	functions []star.Function
	q         Question
	ops       []linear.Op
	notes     eventNotes
	polls     map[string]int // by node and request, the index in ops of a final read that lab may repeat
}

func (p *starlarkPiece) add(c call) error {
	if c.Outcome == history.Failed {
		return nil
	}
	op, key, result := p.read(c)
	in, err := p.program.Input(op)
	if err == nil && key.Kind != history.Nil && !p.program.HasKey() && !p.program.MentionsKey {
		p.notes.assume("each key is a separate object, since the model does not mention keys")
		in, err = in.WithKey(key)
	}
	var out any
	if err == nil {
		out, err = star.Output(result)
	}
	if err != nil && !errors.Is(err, ErrModelBug) {
		return c.wrong("a smaller operation: %v", err)
	}
	request, _ := invocation(c.Op).Body()
	if c.Outcome == history.OK && hasField(request, "polled") && hasField(request, "args") {
		poll := c.Node + request.String()
		if i, repeated := p.polls[poll]; repeated { // only the last result counts
			p.ops[i] = linear.From(c.Op, in, out)
			return err
		}
		p.polls[poll] = len(p.ops)
	}
	p.ops = append(p.ops, linear.From(c.Op, in, out))
	return err
}

// read translates c into an operation of the Starlark model. It also returns c's key in the history and c's result.
func (p *starlarkPiece) read(c call) (op star.Op, key, result history.Value) {
	in := invocation(c.Op)
	out, _ := c.Out.(history.Jepsen)
	f := star.Function{Name: cmp.Or(in.F, out.F)}
	name := f.Name
	for _, known := range p.functions {
		if known.Name == name || f.Params == nil && strings.EqualFold(known.Name, name) {
			if f = known; known.Name == name {
				break
			}
		}
	}
	value, result := in.Value, out.Value
	if request, ok := in.Body(); ok && request.Kind == history.Map {
		result, _ = out.Body()
		if key, value = request.Get("key"), argumentsOf(request); hasField(result, "value") {
			result = result.Get("value")
		}
		return star.Op{F: f.Name, Args: value}, key, result
	}
	// The value has a key if it is marked as keyed, or if it is a pair and the file's generate() puts a key first.
	_, _, marked := value.Keyed()
	keyFirst := marked || slices.Index(f.Params, "key") == 0
	if pair := value.List(); value.Kind == history.List && len(pair) == 2 && keyFirst {
		key, value = pair[0], pair[1]
		if pair := result.List(); result.Kind == history.List && len(pair) == 2 && alike(pair[0], key) {
			result = pair[1]
		}
		f.Params = slices.DeleteFunc(slices.Clone(f.Params), func(name string) bool { return name == "key" })
		args := append(p.bind(c, f, value), history.Word("key"), key)
		return star.Op{F: f.Name, Args: history.Members(args...)}, key, result
	}
	return star.Op{F: f.Name, Args: history.Members(p.bind(c, f, value)...)}, key, result
}

// bind pairs the arguments in an invocation's value with their parameter names.
func (p *starlarkPiece) bind(c call, f star.Function, value history.Value) (args []history.Value) {
	named := func(name string) bool { return hasField(value, name) }
	switch list := value.List(); {
	case value.Kind == history.Map && (len(f.Params) != 1 || named(f.Params[0])):
		return slices.Clone(list)
	case len(f.Params) == 1:
		return []history.Value{history.Word(f.Params[0]), value}
	case len(f.Params) > 1 && value.Kind == history.List && len(list) == len(f.Params):
		p.notes.note(c.at, "the value of "+f.Name+" is ["+strings.Join(f.Params, " ")+"], in the order of generate")
		for i, name := range f.Params {
			args = append(args, history.Word(name), list[i])
		}
		return args
	case value.Kind == history.Nil:
		return nil
	}
	return []history.Value{history.Word("value"), value}
}

// argumentsOf returns the arguments in a request: its field "args", as a run writes it, or else the fields that do not
// name the function.
func argumentsOf(request history.Value) history.Value {
	if args := request.Get("args"); args.Kind == history.Map {
		return args
	}
	naming := []string{"f", "op", "kind", "type"}
	name := naming[max(0, slices.IndexFunc(naming, func(name string) bool { return hasField(request, name) }))]
	var args []history.Value
	for pair := range slices.Chunk(request.List(), 2) {
		if pair[0].Text() != name {
			args = append(args, pair...)
		}
	}
	return history.Members(args...)
}

func hasField(v history.Value, name string) bool {
	for pair := range slices.Chunk(v.List(), 2) {
		if v.Kind == history.Map && pair[0].Text() == name {
			return true
		}
	}
	return false
}

func (p *starlarkPiece) answer() Judgement {
	a := Judgement{Assumptions: p.notes.sentences()}
	if !slices.ContainsFunc(p.ops, func(op linear.Op) bool { return op.Outcome == history.OK }) {
		a.Result = history.Doubted("no operation succeeded, so the model had no result to check")
		return a
	}
	slices.SortStableFunc(p.ops, func(a, b linear.Op) int { return cmp.Compare(a.Call, b.Call) })
	if a.Result, a.bug = p.program.Check(p.ops, p.q.budget()); a.bug != nil {
		a.Result = history.Doubted("%v", a.bug)
	}
	return a
}
