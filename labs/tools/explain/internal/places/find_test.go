package places

import (
	"cmp"
	"go/ast"
	"go/token"
	"path"
	"regexp"
	"slices"
	"strings"
)

// This file finds the places of a bug in the parsed source.

const (
	mostPlaces    = 4
	mostLines     = 14 // of an excerpt
	before, after = 3, 3
)

// A use is an expression in a function whose value depends on a bug.
type use struct {
	pkg     *pkg
	file    *file
	fn      *ast.FuncDecl
	expr    ast.Node
	parents []ast.Node // the outermost first
	comment string     // of the field that carried the bug here
	others  int        // how many other bugs switch the same code
}

// places returns the places of a bug of the system in p, the most relevant first. The system's own code comes before
// shared code.
func (s *source) places(p *pkg, bug string) (found []Place) {
	var all []use
	for _, q := range append([]*pkg{p}, s.imported(p)...) {
		var own []use
		for _, u := range q.uses(func(u use) bool { return s.bugOf(u) == bug }) {
			own = append(own, s.follow(u)...)
		}
		// Code that several bugs share usually only prepares for the mistake.
		slices.SortStableFunc(own, func(a, b use) int { return cmp.Compare(a.others, b.others) })
		all = append(all, own...)
	}
	type span struct {
		file     *file
		from, to int
	}
	var shown []span
	for _, u := range all {
		line := s.line(u.expr.Pos())
		if len(found) == mostPlaces || slices.ContainsFunc(shown, func(x span) bool { return x.file == u.file && x.from <= line && line <= x.to }) {
			continue
		}
		from, to := s.excerpt(u)
		shown = append(shown, span{u.file, from, to})
		found = append(found, Place{File: u.file.path, Function: u.function(), Comment: u.explanation(), Code: dedent(u.file.lines[from-1 : to])})
	}
	return found
}

// uses returns the expressions in p's functions that match, except in assertions.
func (p *pkg) uses(match func(use) bool) (found []use) {
	for _, f := range p.files {
		if strings.HasPrefix(path.Base(f.path), "invariants") {
			continue
		}
		for _, d := range f.Decls {
			fn, ok := d.(*ast.FuncDecl)
			if !ok || fn.Body == nil {
				continue
			}
			ast.PreorderStack(fn.Body, nil, func(n ast.Node, parents []ast.Node) bool {
				if u := (use{pkg: p, file: f, fn: fn, expr: n, parents: parents}); match(u) && !u.asserts() {
					u.parents, u.others = slices.Clone(parents), u.alternatives()
					found = append(found, u)
				}
				return true
			})
		}
	}
	return found
}

// bugOf returns the name of the bug that an expression tests for, as in "n.bug == name" or a case of "switch n.bug", or "".
func (s *source) bugOf(u use) string {
	if b, ok := u.expr.(*ast.BinaryExpr); ok && (b.Op == token.EQL || b.Op == token.NEQ) && lastName(b.X) == "bug" {
		return s.constant(u.pkg, b.Y)
	}
	if _, ok := u.parent(1).(*ast.CaseClause); ok {
		e, isExpr := u.expr.(ast.Expr)
		if sw, ok := u.parent(3).(*ast.SwitchStmt); ok && isExpr && lastName(sw.Tag) == "bug" {
			return s.constant(u.pkg, e)
		}
	}
	return ""
}

// follow returns the uses that u stands for. They differ from u if u only passes its value on: to a field of an imported
// package, to a parameter, or to the callers of a predicate.
func (s *source) follow(u use) []use {
	switch parent := u.parent(1).(type) {
	case *ast.KeyValueExpr:
		return s.readers(u, parent.Key)
	case *ast.AssignStmt:
		if i := slices.Index(parent.Rhs, u.expr.(ast.Expr)); i >= 0 {
			return s.readers(u, parent.Lhs[i])
		}
	case *ast.CallExpr:
		i := slices.Index(parent.Args, u.expr.(ast.Expr))
		return append(u.pkg.uses(func(v use) bool {
			name, ok := v.expr.(*ast.Ident)
			return ok && v.fn.Name.Name == lastName(parent.Fun) && name.Name == parameter(v.fn, i)
		}), u)
	}
	if _, returns := u.fn.Body.List[0].(*ast.ReturnStmt); returns && lastName(u.fn.Type.Results.List[0].Type) == "bool" {
		callers := u.pkg.uses(func(v use) bool {
			call, ok := v.expr.(*ast.CallExpr)
			return ok && lastName(call.Fun) == u.fn.Name.Name && len(call.Args) == u.fn.Type.Params.NumFields()
		})
		if len(callers) == 1 { // a predicate with many callers is a rule of the design, and not a helper of the bug
			callers[0].others = u.others
			return []use{u, callers[0]}
		}
	}
	return []use{u}
}

// readers returns the uses of the field that u is stored in, if an imported package declares the field. Otherwise it returns u.
func (s *source) readers(u use, target ast.Expr) []use {
	name := lastName(target)
	for _, p := range s.imported(u.pkg) {
		if field := p.boolField(name); field != nil && u.pkg.boolField(name) == nil {
			found := p.uses(func(v use) bool {
				selector, ok := v.expr.(*ast.SelectorExpr)
				return ok && selector.Sel.Name == name && v.alternatives() == 0 // shared code only copes with the consequences
			})
			slices.SortStableFunc(found, func(a, b use) int { return cmp.Compare(a.depth(), b.depth()) })
			for i := range found {
				found[i].comment = cmp.Or(field.Doc.Text(), field.Comment.Text())
			}
			return found
		}
	}
	return []use{u}
}

// parameter returns the name of fn's parameter number i, or "".
func parameter(fn *ast.FuncDecl, i int) string {
	for _, field := range fn.Type.Params.List {
		if 0 <= i && i < len(field.Names) {
			return field.Names[i].Name
		}
		i -= len(field.Names)
	}
	return ""
}

// parent returns the nth node around u, or nil.
func (u use) parent(n int) ast.Node {
	if n > len(u.parents) {
		return nil
	}
	return u.parents[len(u.parents)-n]
}

// statement returns the innermost statement or case that contains u.
func (u use) statement() ast.Stmt {
	for _, n := range slices.Backward(u.parents) {
		if s, ok := n.(ast.Stmt); ok {
			return s
		}
	}
	return u.fn.Body
}

// asserts reports whether u is in the condition of an if statement that only panics.
func (u use) asserts() bool {
	s, ok := u.statement().(*ast.IfStmt)
	if !ok || s.Else != nil || len(s.Body.List) != 1 {
		return false
	}
	e, ok := s.Body.List[0].(*ast.ExprStmt)
	if !ok {
		return false
	}
	call, ok := e.X.(*ast.CallExpr)
	return ok && lastName(call.Fun) == "panic"
}

// alternatives counts the operands like u that are joined with u by && and ||: tests of a bug, or fields of the same struct.
func (u use) alternatives() (n int) {
	var count func(e ast.Node)
	count = func(e ast.Node) {
		switch e := e.(type) {
		case *ast.ParenExpr:
			count(e.X)
		case *ast.BinaryExpr:
			if e != u.expr && lastName(e.X) == "bug" {
				n++
			}
			count(e.X)
			count(e.Y)
		case *ast.SelectorExpr:
			if mine, ok := u.expr.(*ast.SelectorExpr); ok && e != mine && lastName(e.X) == lastName(mine.X) {
				n++
			}
		}
	}
	outer := u.expr
	for _, p := range slices.Backward(u.parents) {
		switch p.(type) {
		case *ast.BinaryExpr, *ast.ParenExpr:
			outer = p
			continue
		}
		break
	}
	count(outer)
	return n
}

// depth counts the operators around u. With fewer, the bug alone decides what the code does.
func (u use) depth() (n int) {
	for _, p := range u.parents {
		switch p.(type) {
		case *ast.BinaryExpr, *ast.UnaryExpr:
			n++
		}
	}
	return n
}

func (u use) function() string {
	if u.fn.Recv == nil {
		return u.fn.Name.Name
	}
	return lastName(u.fn.Recv.List[0].Type) + "." + u.fn.Name.Name
}

var aboutMistake = regexp.MustCompile(`(?i)\b(mistakes?|mistaken|bugs?)\b`)

// explanation returns the comment of u's function if it mentions a mistake, or else the comment of the field that u reads.
func (u use) explanation() string {
	text := u.comment
	if doc := u.fn.Doc.Text(); aboutMistake.MatchString(doc) {
		text = doc
	}
	return strings.Join(strings.Fields(text), " ")
}

func (s *source) line(p token.Pos) int { return s.fset.Position(p).Line }

// excerpt returns the first and the last line to show of u: a short function, or else u's statement and a few lines around it.
func (s *source) excerpt(u use) (from, to int) {
	first, last := s.line(u.fn.Pos()), s.line(u.fn.End())
	if last-first < mostLines {
		return first, last
	}
	statement := u.statement()
	from = max(first, s.line(statement.Pos())-before, s.line(u.expr.Pos())-mostLines/2)
	to = min(last, s.line(statement.End())+after, from+mostLines-1)
	text := func(line int) string { return strings.TrimSpace(u.file.lines[line-1]) }
	for text(from) == "" || text(from) == "}" {
		from++
	}
	for from > first && strings.HasPrefix(text(from-1), "//") { // a comment is shown whole
		from--
	}
	for to > s.line(u.expr.End()) && (text(to) == "" || strings.HasPrefix(text(to), "//") || strings.HasSuffix(text(to), "{") || strings.HasSuffix(text(to), ":")) {
		to--
	}
	return from, to
}

// dedent returns lines without the indentation that they share.
func dedent(lines []string) []string {
	lines = slices.Clone(lines)
	for !slices.ContainsFunc(lines, func(l string) bool { return l != "" && l[0] != '\t' }) {
		for i := range lines {
			lines[i] = strings.TrimPrefix(lines[i], "\t")
		}
	}
	return lines
}
