package mutation

import (
	"go/ast"
	"go/token"
	"go/types"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// A finder finds the possible mutations in one function.
type finder struct {
	*Code
	file *File
	fn   *ast.FuncDecl
	name string
}

func (f *finder) offset(at token.Pos) int { return f.Set.Position(at).Offset }

func (f *finder) source(n ast.Node) string {
	return string(f.file.Text[f.offset(n.Pos()):f.offset(n.End())])
}

// line returns the source lines that contain the byte range from..to, joined into one line. The range is replaced by
// the parameter "instead".
func (f *finder) line(from, to int, instead string) string {
	text := f.file.Text
	start, end := strings.LastIndexByte(string(text[:from]), '\n')+1, len(text)
	if i := strings.IndexByte(string(text[to:]), '\n'); i >= 0 {
		end = to + i
	}
	return OneLine(string(text[start:from]) + instead + string(text[to:end]))
}

// OneLine normalizes white space, as in the description of a [Site].
func OneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// add records a mutation that replaces the range from..to with text.
func (f *finder) add(from, to token.Pos, text string) *Site {
	a, b := f.offset(from), f.offset(to)
	p := &Site{
		File: f.file, start: from, Line: f.Set.Position(from).Line, Func: f.fn, Name: f.name, From: a, To: b, Text: text,
		Before: f.line(a, b, string(f.file.Text[a:b])), After: f.line(a, b, text),
	}
	f.Sites = append(f.Sites, p)
	return p
}

func (f *finder) drop(s ast.Stmt) {
	p := f.add(s.Pos(), s.End(), "")
	p.After = "(dropped)"
}

// list records the statements of a list.
func (f *finder) list(all []ast.Stmt) {
	for _, s := range all {
		switch s.(type) {
		case *ast.CaseClause, *ast.CommClause: // a list of cases
		default:
			f.Statements = append(f.Statements, Statement{f.file, s.Pos(), s.End()})
		}
	}
}

// visit records mutations that imitate typical coding errors: a negated condition, a bound that is off by one or ten
// times too large, a missing statement or early return, and two swapped arguments of the same type.
func (f *finder) visit(n ast.Node) bool {
	if s, ok := n.(ast.Stmt); ok && f.onlyReports(s) {
		if s, ok := s.(*ast.IfStmt); ok && s.Init != nil {
			ast.Inspect(s.Init, f.visit)
		}
		return false
	}
	switch n := n.(type) {
	case *ast.BlockStmt:
		f.list(n.List)
	case *ast.CommClause:
		f.list(n.Body)
	case *ast.CaseClause:
		if slices.ContainsFunc(n.List, off) {
			return false
		}
		f.list(n.Body)
		for _, e := range n.List {
			if f.file.Pkg.TypesInfo.Types[e].Value == nil {
				f.turn(e)
			}
		}
	case *ast.IfStmt:
		if off(n.Cond) {
			if n.Else != nil {
				ast.Inspect(n.Else, f.visit)
			}
			return false
		}
		f.turn(n.Cond)
		if last := len(n.Body.List) - 1; last >= 0 {
			switch s := n.Body.List[last].(type) {
			case *ast.ReturnStmt, *ast.BranchStmt:
				p := f.add(s.Pos(), s.End(), "")
				if end := OneLine(f.source(s)); p.Line != f.Set.Position(n.Pos()).Line {
					a := f.offset(n.Pos())
					p.Before = f.line(a, f.offset(n.Body.Lbrace), string(f.file.Text[a:f.offset(n.Body.Lbrace)])) + " ... " + end
				}
				p.After = "(goes on)"
			}
		}
	case *ast.BinaryExpr:
		if off(n) {
			return false
		}
		if to, ok := near[n.Op]; ok && !mentionsBug(n) {
			f.add(n.OpPos, n.OpPos+token.Pos(len(n.Op.String())), to.String())
		}
	case *ast.ExprStmt, *ast.IncDecStmt:
		f.drop(n.(ast.Stmt))
	case *ast.AssignStmt:
		if n.Tok != token.DEFINE && !mentionsBug(n) {
			f.drop(n)
		}
	case *ast.BasicLit:
		v, err := strconv.ParseUint(n.Value, 0, 60)
		switch {
		case n.Kind != token.INT || err != nil:
		case v < many:
			f.add(n.Pos(), n.End(), strconv.FormatUint(v+1, 10))
		default:
			f.add(n.Pos(), n.End(), strconv.FormatUint(10*v, 10))
		}
	case *ast.CallExpr:
		if name, ok := n.Fun.(*ast.Ident); ok && name.Name == "make" && len(n.Args) == 3 { // a capacity affects only speed
			ast.Inspect(n.Args[1], f.visit)
			return false
		}
		if f.of(n, "strconv") { // a wrong number base is not a realistic bug
			for _, a := range n.Args {
				if _, literal := a.(*ast.BasicLit); !literal {
					ast.Inspect(a, f.visit)
				}
			}
			return false
		}
		f.swap(n)
	}
	return true
}

// many is the value from which a number is assumed to be an estimate. Adding 1 to such a number is harmless, so it is multiplied
// by 10.
const many = 10

// near maps each operator to one that is easily confused with it.
var near = map[token.Token]token.Token{
	token.LSS: token.LEQ, token.LEQ: token.LSS, token.GTR: token.GEQ, token.GEQ: token.GTR, token.LAND: token.LOR, token.LOR: token.LAND,
}

// turn records a mutation that negates a condition. It leaves out the parts of the condition that test for a known bug.
func (f *finder) turn(cond ast.Expr) {
	if b, ok := cond.(*ast.BinaryExpr); ok && mentionsBug(cond) {
		if !off(b) && (b.Op == token.LAND || b.Op == token.LOR) {
			f.turn(b.X)
			f.turn(b.Y)
		}
		return
	}
	if t, ok := f.file.Pkg.TypesInfo.TypeOf(cond).Underlying().(*types.Basic); ok && t.Info()&types.IsBoolean != 0 && !mentionsBug(cond) {
		f.add(cond.Pos(), cond.End(), "!("+f.source(cond)+")")
	}
}

// of reports whether call is a call of a function from the package with that path.
func (f *finder) of(call *ast.CallExpr, path string) bool {
	s, ok := call.Fun.(*ast.SelectorExpr)
	if !ok {
		return false
	}
	used := f.file.Pkg.TypesInfo.Uses[s.Sel]
	return used != nil && used.Pkg() != nil && used.Pkg().Path() == path
}

// swap records mutations that exchange adjacent arguments of the same type. It skips calls that take ...any, because
// the order of the parts of a name or message does not matter.
func (f *finder) swap(call *ast.CallExpr) {
	if s, ok := f.file.Pkg.TypesInfo.TypeOf(call.Fun).(*types.Signature); ok && s.Variadic() {
		if last, ok := s.Params().At(s.Params().Len() - 1).Type().(*types.Slice); ok && types.Identical(last.Elem().Underlying(), types.NewInterfaceType(nil, nil)) {
			return
		}
	}
	switch name := call.Fun.(type) {
	case *ast.Ident:
		if slices.Contains([]string{"min", "max", "make"}, name.Name) {
			return
		}
	case *ast.SelectorExpr:
		if name.Sel.Name == "Equal" && len(call.Args) == 2 { // the order does not matter
			return
		}
	}
	for i := 1; i < len(call.Args); i++ {
		a, b := call.Args[i-1], call.Args[i]
		ta, tb := f.file.Pkg.TypesInfo.TypeOf(a), f.file.Pkg.TypesInfo.TypeOf(b)
		if ta != nil && tb != nil && types.Identical(ta, tb) && f.source(a) != f.source(b) {
			f.add(a.Pos(), b.End(), f.source(b)+", "+f.source(a))
		}
	}
}

// off reports whether a condition is true only with a known bug switched on, and so never in these runs.
func off(cond ast.Expr) bool {
	b, ok := cond.(*ast.BinaryExpr)
	if !ok {
		return false
	}
	switch b.Op {
	case token.EQL:
		return mentionsBug(b)
	case token.LAND:
		return off(b.X) || off(b.Y)
	case token.LOR:
		return off(b.X) && off(b.Y)
	}
	return false
}

// mentionsBug reports whether a piece of code refers to the switch for known bugs.
func mentionsBug(n ast.Node) (yes bool) {
	ast.Inspect(n, func(n ast.Node) bool {
		id, ok := n.(*ast.Ident)
		yes = yes || ok && (id.Name == "bug" || id.Name == "bugs")
		return !yes
	})
	return yes
}

// HoldsInvariants reports whether a file holds a node's own invariant checks, such as invariants.go or
// invariants_topic.go. Neither those files nor calls into them are mutated: a wrong check breaks the node at once, and
// a missing check is harmless.
func HoldsInvariants(file string) bool {
	is, _ := path.Match("invariants*.go", path.Base(file))
	return is
}

// onlyReports reports whether a statement only logs, emits an event or probe, checks an invariant, or panics.
func (f *finder) onlyReports(s ast.Stmt) bool {
	switch s := s.(type) {
	case *ast.ExprStmt:
		call, ok := s.X.(*ast.CallExpr)
		if !ok {
			return false
		}
		name, ok := call.Fun.(*ast.Ident)
		if s, is := call.Fun.(*ast.SelectorExpr); is {
			name, ok = s.Sel, true
		}
		if !ok {
			return false
		}
		used := f.file.Pkg.TypesInfo.Uses[name]
		return slices.Contains([]string{"Reached", "Emit", "Logf", "panic"}, name.Name) ||
			f.of(call, "log") || f.of(call, "log/slog") ||
			used != nil && HoldsInvariants(filepath.ToSlash(f.Set.Position(used.Pos()).Filename))
	case *ast.IfStmt:
		return s.Else == nil && len(s.Body.List) > 0 && !slices.ContainsFunc(s.Body.List, func(s ast.Stmt) bool { return !f.onlyReports(s) })
	}
	return false
}
