package main

import (
	"go/ast"
	"go/types"

	"faultlab/cmd/internal/mutation"
)

// disableAssertions rewrites the loaded text of every file so that a violated assertion no longer panics. The score then
// measures the checkers, which are all that judges a third-party node.
//
// An assertion is a panic in an invariants file, or a panic under a condition that does not test an error. A panic that ends
// a function with results stays, because the function has nothing to return.
func disableAssertions(c *mutation.Code) {
	const discard = "_ =  " // as long as "panic", so that all offsets stay valid
	for _, f := range c.Files {
		for _, d := range f.Tree.Decls {
			fn, ok := d.(*ast.FuncDecl)
			if !ok || fn.Body == nil {
				continue
			}
			for _, call := range assertions(f, fn) {
				copy(f.Text[c.Set.Position(call.Pos()).Offset:], discard)
				f.Rewritten = true
			}
		}
	}
}

// assertions returns the calls of panic in fn that are assertions.
func assertions(f *mutation.File, fn *ast.FuncDecl) (calls []*ast.CallExpr) {
	ast.PreorderStack(fn, nil, func(n ast.Node, stack []ast.Node) bool {
		statement, ok := n.(*ast.ExprStmt)
		if !ok {
			return true
		}
		call, ok := statement.X.(*ast.CallExpr)
		if !ok {
			return true
		}
		if name, ok := call.Fun.(*ast.Ident); !ok || name.Name != "panic" {
			return true
		}
		guard, guarded := stack[len(stack)-2].(*ast.IfStmt)
		if (mutation.HoldsInvariants(f.Name) || guarded && !testsError(f, guard.Cond)) && !endsFunction(statement, stack) {
			calls = append(calls, call)
		}
		return true
	})
	return calls
}

// testsError reports whether a condition mentions a value of type error.
func testsError(f *mutation.File, cond ast.Expr) bool {
	for n := range ast.Preorder(cond) {
		if e, ok := n.(ast.Expr); ok && f.Pkg.TypesInfo.TypeOf(e) == types.Universe.Lookup("error").Type() {
			return true
		}
	}
	return false
}

// endsFunction reports whether a function with results may rely on the statement as its terminating statement. stack
// holds the statement's ancestors, outermost first.
func endsFunction(statement ast.Node, stack []ast.Node) bool {
	for i := len(stack) - 1; i >= 0; statement, i = stack[i], i-1 {
		switch parent := stack[i].(type) {
		case *ast.FuncDecl:
			return parent.Type.Results != nil
		case *ast.FuncLit:
			return parent.Type.Results != nil
		case *ast.ForStmt, *ast.RangeStmt:
			return false
		case *ast.IfStmt:
			if parent.Else == nil {
				return false
			}
		case *ast.BlockStmt:
			if _, clause := statement.(*ast.CaseClause); !clause && parent.List[len(parent.List)-1] != statement {
				return false
			}
		}
	}
	return false
}
