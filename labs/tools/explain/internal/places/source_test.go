package places

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// This file parses the packages under nodes. Names are resolved by their spelling, because type checking would take seconds.

type source struct {
	t        *testing.T
	fset     *token.FileSet
	packages []*pkg
}

type pkg struct {
	dir     string // "nodes/designs/queue"
	files   []*file
	imports []string            // directories
	consts  map[string]ast.Expr // the values of the package's constants
}

type file struct {
	*ast.File
	path  string
	lines []string
}

func newSource(t *testing.T, tree fs.FS) *source {
	s := &source{t: t, fset: token.NewFileSet()}
	var names []string
	for _, pattern := range []string{"nodes/designs/*/*.go", "nodes/*/*.go", "internal/wasm/*.go"} {
		found, err := fs.Glob(tree, pattern)
		if err != nil {
			t.Fatal(err)
		}
		names = append(names, found...)
	}
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		text, err := fs.ReadFile(tree, name)
		if err != nil {
			t.Fatal(err)
		}
		parsed, err := parser.ParseFile(s.fset, name, text, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		p := s.pkg(path.Dir(name))
		if p == nil {
			p = &pkg{dir: path.Dir(name), consts: map[string]ast.Expr{}}
			s.packages = append(s.packages, p)
		}
		p.add(&file{parsed, name, strings.Split(string(text), "\n")})
	}
	return s
}

func (p *pkg) add(f *file) {
	p.files = append(p.files, f)
	for _, i := range f.Imports {
		p.imports = append(p.imports, strings.TrimPrefix(literal(i.Path), "faultlab/"))
	}
	for _, d := range f.Decls {
		if d, ok := d.(*ast.GenDecl); ok && d.Tok == token.CONST {
			for _, spec := range d.Specs {
				spec := spec.(*ast.ValueSpec)
				for i, v := range spec.Values {
					p.consts[spec.Names[i].Name] = v
				}
			}
		}
	}
}

// pkg returns the package in a directory, or nil.
func (s *source) pkg(dir string) *pkg {
	if i := slices.IndexFunc(s.packages, func(p *pkg) bool { return p.dir == dir }); i >= 0 {
		return s.packages[i]
	}
	return nil
}

// imported returns the parsed packages that p imports.
func (s *source) imported(p *pkg) []*pkg {
	return slices.DeleteFunc(slices.Clone(s.packages), func(q *pkg) bool { return !slices.Contains(p.imports, q.dir) })
}

// system returns the package that has a composite literal with that Name and with Bugs.
func (s *source) system(name string) *pkg {
	for _, p := range s.packages {
		for _, f := range p.files {
			for n := range ast.Preorder(f.File) {
				if c, ok := n.(*ast.CompositeLit); ok && member(c, "Bugs") != nil && s.constant(p, member(c, "Name")) == name {
					return p
				}
			}
		}
	}
	s.t.Fatalf("no package under nodes declares the system %q", name)
	return nil
}

// constant returns the value of a constant string expression in p, or "".
func (s *source) constant(p *pkg, e ast.Expr) string {
	switch e := e.(type) {
	case *ast.BasicLit:
		return literal(e)
	case *ast.Ident:
		return s.constant(p, p.consts[e.Name])
	case *ast.SelectorExpr:
		for _, q := range s.packages {
			if path.Base(q.dir) == lastName(e.X) {
				return s.constant(q, q.consts[e.Sel.Name])
			}
		}
	}
	return ""
}

// boolField returns the declaration of a struct field of type bool in p, or nil.
func (p *pkg) boolField(name string) *ast.Field {
	for _, f := range p.files {
		for n := range ast.Preorder(f.File) {
			if s, ok := n.(*ast.StructType); ok {
				for _, field := range s.Fields.List {
					if lastName(field.Type) == "bool" && slices.ContainsFunc(field.Names, func(n *ast.Ident) bool { return n.Name == name }) {
						return field
					}
				}
			}
		}
	}
	return nil
}

// member returns the value of a field in a composite literal, or nil.
func member(c *ast.CompositeLit, name string) ast.Expr {
	for _, e := range c.Elts {
		if kv, ok := e.(*ast.KeyValueExpr); ok && lastName(kv.Key) == name {
			return kv.Value
		}
	}
	return nil
}

// lastName returns "c" for c, *c and a.b.c, and "" for any other node.
func lastName(n ast.Node) string {
	switch n := n.(type) {
	case *ast.Ident:
		return n.Name
	case *ast.SelectorExpr:
		return n.Sel.Name
	case *ast.StarExpr:
		return lastName(n.X)
	}
	return ""
}

func literal(l *ast.BasicLit) string {
	text, _ := strconv.Unquote(l.Value) // "" for a number
	return text
}
