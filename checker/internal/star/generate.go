package star

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"

	"go.starlark.net/starlark"
	"go.starlark.net/starlarkstruct"

	"faultlab/checker/history"
)

// An Op is a call of one of the client's functions. Args maps parameter names to arguments, in the order that the model
// gave them.
type Op struct {
	F    string
	Args history.Value
}

// dict returns the operation as the model sees it.
func (op Op) dict() *starlark.Dict {
	dict := fromHistory(op.Args, false).(*starlark.Dict)
	_ = dict.SetKey(starlark.String("f"), starlark.String(op.F)) // a string is hashable
	return dict
}

// rand.key returns one of activeKeys keys, and replaces a key after usesPerKey uses. Short histories keep searches
// small.
const (
	activeKeys = 3
	usesPerKey = 100
)

// A Generator generates the operations of one run.
type Generator struct {
	program *Program
	random  *rand.Rand
	module  starlark.Value // the argument of generate
	unique  int
	active  [activeKeys]struct{ key, uses int }
	lastKey int
	keys    []string // the encoded results of the model's key function, in the order of first use
	used    map[string]bool
}

// NewGenerator returns a generator that takes all its randomness from r.
func (p *Program) NewGenerator(r *rand.Rand) *Generator {
	g := &Generator{program: p, random: r, used: map[string]bool{}}
	members := starlark.StringDict{"choice": builtin("choice", g.choice), "randint": builtin("randint", g.randint)}
	for name, f := range map[string]func() starlark.Value{
		"random": func() starlark.Value { return starlark.Float(r.Float64()) },
		"unique": func() starlark.Value { g.unique++; return starlark.MakeInt(g.unique) },
		"key":    g.key,
	} {
		members[name] = builtin(name, func(args starlark.Tuple) (starlark.Value, error) {
			return f(), starlark.UnpackPositionalArgs(name, args, nil, 0)
		})
	}
	g.module = &starlarkstruct.Module{Name: "rand", Members: members}
	return g
}

func (g *Generator) choice(args starlark.Tuple) (starlark.Value, error) {
	if len(args) == 1 {
		if list, ok := args[0].(starlark.Indexable); ok && list.Len() > 0 {
			return list.Index(g.random.IntN(list.Len())), nil
		}
	}
	return nil, errors.New("choice needs one list that is not empty")
}

func (g *Generator) randint(args starlark.Tuple) (starlark.Value, error) {
	var low, high int64
	if err := starlark.UnpackPositionalArgs("randint", args, nil, 2, &low, &high); err != nil {
		return nil, err
	}
	if high < low || high-low+1 <= 0 {
		return nil, fmt.Errorf("randint: the range from %d to %d is empty or too large", low, high)
	}
	return starlark.MakeInt64(low + g.random.Int64N(high-low+1)), nil
}

func (g *Generator) key() starlark.Value {
	slot := &g.active[g.random.IntN(activeKeys)]
	if slot.uses%usesPerKey == 0 {
		g.lastKey++
		slot.key = g.lastKey
	}
	slot.uses++
	return starlark.MakeInt(slot.key)
}

// Next returns the next operation from the Starlark file's generate().
func (g *Generator) Next() (Op, error) {
	p := g.program
	if p.generate == nil {
		return Op{}, p.bugAt(1, "the file does not define generate(rand), which a workload needs")
	}
	v, err := p.call(p.generate, g.module)
	if err != nil {
		return Op{}, err
	}
	op, err := p.operation(p.generate, v)
	if err != nil {
		return Op{}, err
	}
	key, err := p.keyOf(op)
	if err == nil && !g.used[key] {
		g.used[key], g.keys = true, append(g.keys, key)
	}
	return op, err
}

// Final returns the operations from the Starlark file's final(), or none if the file does not define it. If final()
// takes a key, it is called for each key that Next has used.
func (g *Generator) Final() (ops []Op, err error) {
	p := g.program
	if p.final == nil {
		return nil, nil
	}
	calls := []starlark.Tuple{nil}
	if p.final.NumParams() == 1 {
		calls = nil
		for _, key := range g.keys {
			calls = append(calls, starlark.Tuple{decode(key)})
		}
	}
	for _, args := range calls {
		v, err := p.call(p.final, args...)
		if err != nil {
			return nil, err
		}
		list, ok := v.(*starlark.List)
		if !ok {
			list = starlark.NewList([]starlark.Value{v})
		}
		for item := range list.Elements() {
			op, err := p.operation(p.final, item)
			if err != nil {
				return nil, err
			}
			ops = append(ops, op)
		}
	}
	return ops, nil
}

var identifier = regexp.MustCompile(`^[A-Za-z_][\w-]*$`)

// operation converts v, the return value of the given Starlark function, to an Op.
func (p *Program) operation(from *starlark.Function, v starlark.Value) (Op, error) {
	invalid := func(why string) (Op, error) {
		return Op{}, p.bugIn(from, "%s returned %s, which is not an operation: %s", from.Name(), brief(v.String()), why)
	}
	if _, err := encode(v); errors.Is(err, errTooLarge) {
		return invalid(err.Error())
	}
	value, err := toHistory(v, maxDepth)
	if err != nil {
		return invalid(err.Error())
	}
	f := value.Get("f").Text()
	if !identifier.MatchString(f) {
		return invalid(`return a dict with the name of a function under "f", such as {"f": "read"}`)
	}
	var args []history.Value
	for pair := range slices.Chunk(value.List(), 2) {
		if !identifier.MatchString(pair[0].Text()) {
			return invalid(pair[0].String() + " cannot be the name of a parameter")
		}
		if pair[0].Text() != "f" {
			args = append(args, pair...)
		}
	}
	return Op{F: f, Args: history.Members(args...)}, nil
}

// A Function describes one type of operation: all generated operations with the same function name.
type Function struct {
	Name    string
	Params  []string
	Writing bool // some operation of it changed the state
}

// samples is the number of operations that [Program.Functions] generates to discover the operation types.
const samples = 2000

// Functions generates operations with a fixed seed, and returns their functions in the order of first use.
func (p *Program) Functions() ([]Function, error) {
	functions, _, err := p.sample()
	return functions, err
}

func (p *Program) sample() (functions []Function, ops []Op, err error) {
	g := p.NewGenerator(rand.New(rand.NewPCG(1, 1)))
	for range samples {
		op, err := g.Next()
		if err != nil {
			return nil, nil, err
		}
		ops = append(ops, op)
	}
	final, err := g.Final()
	ops = append(ops, final...)
	for _, op := range ops {
		i := slices.IndexFunc(functions, func(f Function) bool { return f.Name == op.F })
		if i < 0 {
			i, functions = len(functions), append(functions, Function{Name: op.F})
		}
		for pair := range slices.Chunk(op.Args.List(), 2) {
			if name := pair[0].Text(); !slices.Contains(functions[i].Params, name) {
				functions[i].Params = append(functions[i].Params, name)
			}
		}
	}
	return functions, ops, err
}

// Rehearse is like Functions, but also applies operations with unknown results to the model. That finds most bugs in a
// model before a run starts, and shows which functions change the state (Function.Writing).
func (p *Program) Rehearse() ([]Function, error) {
	functions, ops, err := p.sample()
	if err != nil {
		return nil, err
	}
	const perFunction = 100 // operations; the state may grow with each
	tried, states := map[string]int{}, map[string]string{}
	for _, op := range ops {
		if tried[op.F]++; tried[op.F] > perFunction {
			continue
		}
		in, err := p.Input(op)
		if err != nil {
			return nil, err
		}
		state, ok := states[in.key]
		if !ok {
			if state, err = p.initial(in.key); err != nil {
				return nil, err
			}
		}
		t, err := p.apply(state, in.op, unknownResult)
		if errors.Is(err, ErrBug) {
			return nil, err
		}
		if i := slices.IndexFunc(t.next, func(s string) bool { return s != state }); i >= 0 {
			states[in.key] = t.next[i]
			functions[slices.IndexFunc(functions, func(f Function) bool { return f.Name == op.F })].Writing = true
		}
	}
	return functions, nil
}
