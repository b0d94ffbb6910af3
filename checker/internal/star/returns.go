package star

import (
	"fmt"
	"slices"

	"go.starlark.net/starlark"
	"go.starlark.net/syntax"

	"faultlab/internal/starmeter"
)

// This file tells a missing state from the valid state None. Starlark has only None for both, so the source is rewritten
// to yield a noValue wherever it would yield None without naming a value.

// A noValue is the result of a function that returns no value.
type noValue struct {
	marker
	line  int
	cause string
}

func (noValue) Truth() starlark.Bool { return false }

// mutators lists the methods of lists, dicts and sets that change their receiver and return None.
var mutators = []string{"add", "append", "clear", "discard", "extend", "insert", "remove", "update"}

// A marking rewrites a file, and defines the noValues that the file then refers to.
type marking struct{ builtins starlark.StringDict }

func (m marking) noValue(at syntax.Position, cause string) syntax.Expr {
	name := fmt.Sprintf("<no value %d>", len(m.builtins))
	m.builtins[name] = noValue{"missing result", int(at.Line), cause}
	return &syntax.Ident{NamePos: at, Name: name}
}

// function marks the returns without a value of one function, and the end of its body. It skips nested functions.
func (m marking) function(def *syntax.DefStmt) {
	syntax.Walk(def, func(n syntax.Node) bool {
		if r, ok := n.(*syntax.ReturnStmt); ok && r.Result == nil {
			r.Result = m.noValue(r.Return, "return has no value")
		}
		inner, isDef := n.(*syntax.DefStmt)
		return !isDef || inner == def
	})
	end := m.noValue(def.Def, def.Name.Name+" ended without returning a value")
	def.Body = append(def.Body, &syntax.ReturnStmt{Return: def.Def, Result: end})
}

// stateFunctions marks step and init, whose results only lab reads.
func (m marking) stateFunctions(file *syntax.File) {
	for _, statement := range file.Stmts {
		if def, ok := statement.(*syntax.DefStmt); ok && (def.Name.Name == "step" || def.Name.Name == "init") {
			m.function(def)
		}
	}
}

// everything marks all functions, and the calls of mutators whose results are kept. A model may use such a result as
// None. Comparisons still work, but other uses may not, so the program serves only to find the origin of a None.
func (m marking) everything(file *syntax.File) {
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
		case *syntax.CondExpr:
			m.mutation(&n.True)
			m.mutation(&n.False)
		case *syntax.BinaryExpr:
			if !slices.Contains([]syntax.Token{syntax.EQL, syntax.NEQ, syntax.IN, syntax.NOT_IN}, n.Op) {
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
func (m marking) mutation(e *syntax.Expr) {
	call, ok := (*e).(*syntax.CallExpr)
	if !ok {
		return
	}
	if method, ok := call.Fn.(*syntax.DotExpr); ok && slices.Contains(mutators, method.Name.Name) {
		result := m.noValue(method.Dot, method.Name.Name+" changes its object and returns no value")
		*e = &syntax.BinaryExpr{X: call, OpPos: call.Rparen, Op: syntax.OR, Y: result}
	}
}

// statesOf returns the possible states in a result of step.
func statesOf(v starlark.Value) starlark.Tuple {
	if several, ok := v.(alternatives); ok {
		return several.Tuple
	}
	return starlark.Tuple{v}
}

// missingState returns the model's bug if a result of step lacks a state, and nil otherwise. args returns fresh copies
// of the arguments of that call.
func (p *Program) missingState(result starlark.Value, args func() starlark.Tuple) error {
	states := statesOf(result)
	if p.markedStep != nil && slices.Contains(states, starlark.Value(starlark.None)) {
		marked, _ := starmeter.Call(newThread(), p.markedStep, args()) // an error shows no origin
		states = statesOf(marked)
	}
	for _, s := range states {
		if none, is := s.(noValue); is {
			return p.bugAt(none.line, "%s, so step%s has no next state: return the state, even if it is unchanged or None",
				none.cause, arguments(args()))
		}
	}
	return nil
}
