package starmeter

import (
	"reflect"
	"slices"

	"go.starlark.net/syntax"
)

// The names of the functions that instrument inserts. A program cannot spell them.
const (
	meterCall  = "<call>"  // returns its argument, a function, with its work counted if it is a built-in
	meterValue = "<value>" // returns its argument, and counts everything that the argument contains
	meterCopy  = "<copy>"  // returns its argument, and counts the argument's own elements
)

// operators lists the binary operators whose work depends on their operands.
var operators = []syntax.Token{
	syntax.PLUS, syntax.MINUS, syntax.STAR, syntax.SLASHSLASH, syntax.PERCENT, syntax.PIPE, syntax.AMP,
	syntax.CIRCUMFLEX, syntax.LTLT, syntax.GTGT, syntax.IN, syntax.NOT_IN,
	syntax.EQL, syntax.NEQ, syntax.LT, syntax.LE, syntax.GT, syntax.GE,
}

func meterOperator(op syntax.Token) string { return "<" + op.String() + ">" }

// instrument rewrites a file so that built-ins and operators report their work to the thread's meter. The interpreter
// has no hook for this, and counts list(range(1000000000)) as a few steps.
func instrument(file *syntax.File) {
	var all []syntax.Node
	syntax.Walk(file, func(n syntax.Node) bool {
		if n != nil {
			all = append(all, n)
		}
		return true
	})
	for _, n := range slices.Backward(all) { // children before their parents
		for _, field := range reflect.ValueOf(n).Elem().Fields() {
			if !field.CanSet() {
				continue
			}
			switch child := field.Addr().Interface().(type) {
			case *syntax.Expr:
				*child = instrumentExpr(*child)
			case *[]syntax.Expr:
				for i, e := range *child {
					(*child)[i] = instrumentExpr(e)
				}
			case *[]syntax.Stmt:
				var rewritten []syntax.Stmt
				for _, s := range *child {
					rewritten = append(rewritten, instrumentStmt(s)...)
				}
				*child = rewritten
			}
		}
	}
}

func instrumentExpr(e syntax.Expr) syntax.Expr {
	switch e := e.(type) {
	case *syntax.BinaryExpr:
		if slices.Contains(operators, e.Op) {
			return callAt(e.OpPos, meterOperator(e.Op), e.X, e.Y)
		}
	case *syntax.CallExpr:
		e.Fn = callAt(e.Lparen, meterCall, e.Fn)
		for _, arg := range e.Args {
			if u, ok := arg.(*syntax.UnaryExpr); ok && (u.Op == syntax.STAR || u.Op == syntax.STARSTAR) {
				u.X = callAt(u.OpPos, meterCopy, u.X)
			}
		}
	case *syntax.SliceExpr:
		return callAt(e.Lbrack, meterCopy, e)
	case *syntax.IndexExpr:
		e.Y = instrumentKey(e.Lbrack, e.Y)
	case *syntax.DictEntry:
		e.Key = instrumentKey(e.Colon, e.Key)
	}
	return e
}

// instrumentKey counts the work of hashing a key.
func instrumentKey(at syntax.Position, key syntax.Expr) syntax.Expr {
	if _, ok := key.(*syntax.Literal); ok {
		return key
	}
	return callAt(at, meterValue, key)
}

// instrumentStmt rewrites an augmented assignment, such as x *= y.
func instrumentStmt(s syntax.Stmt) []syntax.Stmt {
	a, ok := s.(*syntax.AssignStmt)
	if !ok || a.Op == syntax.EQ {
		return []syntax.Stmt{s}
	}
	assign := func(to, from syntax.Expr) syntax.Stmt {
		return &syntax.AssignStmt{OpPos: a.OpPos, Op: syntax.EQ, LHS: to, RHS: from}
	}
	name := func(name string) syntax.Expr { return &syntax.Ident{NamePos: a.OpPos, Name: name} }
	for p, ok := a.LHS.(*syntax.ParenExpr); ok; p, ok = a.LHS.(*syntax.ParenExpr) {
		a.LHS = p.X
	}
	// The target is read and then written, so its parts are evaluated once into variables.
	var before []syntax.Stmt
	var target func() syntax.Expr
	switch lhs := a.LHS.(type) {
	case *syntax.Ident:
		target = func() syntax.Expr { return &syntax.Ident{NamePos: lhs.NamePos, Name: lhs.Name} }
	case *syntax.IndexExpr:
		before = []syntax.Stmt{assign(name("<x>"), lhs.X), assign(name("<y>"), lhs.Y)}
		target = func() syntax.Expr {
			return &syntax.IndexExpr{X: name("<x>"), Lbrack: lhs.Lbrack, Y: name("<y>"), Rbrack: lhs.Rbrack}
		}
	default:
		return []syntax.Stmt{s} // no other target can be assigned
	}
	a.LHS, a.RHS = target(), callAt(a.OpPos, meterOperator(a.Op), target(), a.RHS)
	return append(before, a)
}

func callAt(at syntax.Position, function string, args ...syntax.Expr) syntax.Expr {
	return &syntax.CallExpr{Fn: &syntax.Ident{NamePos: at, Name: function}, Lparen: at, Args: args, Rparen: at}
}
