package star

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.starlark.net/starlark"
	"go.starlark.net/syntax"

	"faultlab/internal/starmeter"
)

// This file tells a missing state from the valid state None. Starlark has only None for both, so the source is rewritten
// to yield a noValue wherever it would yield None without naming a value.

// A noValue is the result of a function that returns no value. It is also the error of [encode] for a state that holds it.
type noValue struct {
	marker
	line  int
	cause string
}

func (noValue) Truth() starlark.Bool { return false }
func (n noValue) Error() string      { return n.cause }

// mutators lists the methods of lists, dicts and sets that change their receiver and return None.
var mutators = []string{"add", "append", "clear", "discard", "extend", "insert", "remove", "update"}

// A marking rewrites a file, and defines the noValues that the file then refers to.
type marking struct {
	builtins starlark.StringDict
	marks    int // the number of noValues
}

func (m *marking) noValue(at syntax.Position, cause string) syntax.Expr {
	m.marks++
	name := fmt.Sprintf("<no value %d>", m.marks)
	m.builtins[name] = noValue{"missing result", int(at.Line), cause}
	return &syntax.Ident{NamePos: at, Name: name}
}

// function marks the returns without a value of one function, and the end of its body. It skips nested functions.
func (m *marking) function(def *syntax.DefStmt) {
	syntax.Walk(def, func(n syntax.Node) bool {
		if r, ok := n.(*syntax.ReturnStmt); ok && r.Result == nil {
			r.Result = m.noValue(r.Return, "return has no value")
		}
		inner, isDef := n.(*syntax.DefStmt)
		return !isDef || inner == def
	})
	if _, returns := def.Body[len(def.Body)-1].(*syntax.ReturnStmt); !returns {
		end := m.noValue(def.Def, def.Name.Name+" ended without returning a value")
		def.Body = append(def.Body, &syntax.ReturnStmt{Return: def.Def, Result: end})
	}
}

// stateFunctions marks step and init, whose results only lab reads.
func (m *marking) stateFunctions(file *syntax.File) {
	for _, statement := range file.Stmts {
		if def, ok := statement.(*syntax.DefStmt); ok && (def.Name.Name == "step" || def.Name.Name == "init") {
			m.function(def)
		}
	}
}

// everything marks all functions, and the calls of mutators whose results are kept. A model may use such a result as
// None. A comparison of the result itself still works, but other uses may not, so the program serves only to find the
// origin of a None.
func (m *marking) everything(file *syntax.File) {
	const unmark = "<unmark>"
	m.builtins[unmark] = builtin(unmark, func(args starlark.Tuple) (starlark.Value, error) {
		if _, is := args[0].(noValue); is {
			return starlark.None, nil
		}
		return args[0], nil
	})
	syntax.Walk(file, func(n syntax.Node) bool {
		switch n := n.(type) {
		case *syntax.DefStmt:
			m.function(n)
		case *syntax.ReturnStmt:
			m.mutation(&n.Result)
		case *syntax.AssignStmt:
			m.mutation(&n.RHS)
		case *syntax.LambdaExpr:
			m.mutation(&n.Body)
		case *syntax.Comprehension:
			m.mutation(&n.Body)
		case *syntax.ParenExpr:
			m.mutation(&n.X)
		case *syntax.DictEntry:
			m.mutation(&n.Value)
		case *syntax.CondExpr:
			m.mutation(&n.True)
			m.mutation(&n.False)
		case *syntax.CallExpr:
			m.mutations(n.Args)
		case *syntax.ListExpr:
			m.mutations(n.List)
		case *syntax.TupleExpr:
			m.mutations(n.List)
		case *syntax.BinaryExpr: // a named argument is one too
			if !slices.Contains([]syntax.Token{syntax.EQL, syntax.NEQ, syntax.IN, syntax.NOT_IN}, n.Op) {
				if n.Op == syntax.AND {
					m.mutation(&n.X)
				}
				m.mutation(&n.Y)
				break
			}
			for _, operand := range []*syntax.Expr{&n.X, &n.Y} {
				f := &syntax.Ident{NamePos: n.OpPos, Name: unmark}
				*operand = &syntax.CallExpr{Fn: f, Lparen: n.OpPos, Args: []syntax.Expr{*operand}, Rparen: n.OpPos}
			}
		}
		return true
	})
}

// mutation marks an expression if it calls a mutator.
func (m *marking) mutation(e *syntax.Expr) {
	call, ok := (*e).(*syntax.CallExpr)
	if !ok {
		return
	}
	if method, ok := call.Fn.(*syntax.DotExpr); ok && slices.Contains(mutators, method.Name.Name) {
		result := m.noValue(method.Dot, method.Name.Name+" changes its object and returns no value")
		*e = &syntax.BinaryExpr{X: call, OpPos: call.Rparen, Op: syntax.OR, Y: result}
	}
}

func (m *marking) mutations(list []syntax.Expr) {
	for i := range list {
		m.mutation(&list[i])
	}
}

// statesOf encodes the possible states in a result of step.
func statesOf(v starlark.Value) ([]string, error) {
	states := starlark.Tuple{v}
	if several, ok := v.(alternatives); ok {
		states = several.Tuple
	}
	texts := make([]string, len(states))
	for i, s := range states {
		var err error
		if texts[i], err = encode(s); err != nil {
			return nil, err
		}
	}
	return texts, nil
}

// nextStates is statesOf, but its error is a noValue if a None in a state stands for a missing value. args returns fresh
// copies of the arguments of that call of step.
func (p *Program) nextStates(result starlark.Value, args func() starlark.Tuple) ([]string, error) {
	states, err := statesOf(result)
	mayHoldNone := func(state string) bool { return strings.Contains(state, "N") }
	if p.markedStep == nil || !slices.ContainsFunc(states, mayHoldNone) {
		return states, err
	}
	if marked, err := starmeter.Call(newThread(), p.markedStep, args()); err == nil { // an error shows no origin
		_, err = statesOf(marked)
		if none, is := errors.AsType[noValue](err); is {
			return nil, none
		}
	}
	return states, nil
}
