package main

import (
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/go/packages"
)

// apiFile lists the exported Go API of all released versions, one declaration per line.
const apiFile = "testdata/api.txt"

var release = flag.Bool("release", false, "add the current exported API to "+apiFile)

func TestNoReleasedGoNameDisappearsOrChangesItsType(t *testing.T) {
	config := &packages.Config{
		Mode: packages.NeedName | packages.NeedTypes,
		Dir:  root,
		Env:  append(os.Environ(), "GOOS=linux", "GOARCH=amd64", "CGO_ENABLED=0"),
	}
	loaded, err := packages.Load(config, "./...")
	if err != nil || packages.PrintErrors(loaded) > 0 {
		t.Fatal("cannot load the packages: ", err)
	}
	var current []string
	for _, p := range loaded {
		if p.Name != "main" && !strings.Contains(p.PkgPath+"/", "/internal/") {
			current = append(current, exportedAPI(p.Types)...)
		}
	}
	text, err := os.ReadFile(apiFile)
	if err != nil {
		t.Fatal(err)
	}
	released := strings.FieldsFunc(string(text), func(r rune) bool { return r == '\n' || r == '\r' })
	if *release {
		all := slices.Compact(slices.Sorted(slices.Values(slices.Concat(released, current))))
		if err := os.WriteFile(apiFile, []byte(strings.Join(all, "\n")+"\n"), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	if len(released) == 0 {
		t.Fatal(apiFile, " is empty")
	}
	for _, line := range missing(released, current) {
		t.Errorf("a released version exported this, and it is gone or has another type: %s", line)
	}
}

// missing returns the lines of released that are not in current.
func missing(released, current []string) []string {
	have := map[string]bool{}
	for _, line := range current {
		have[line] = true
	}
	return slices.DeleteFunc(slices.Clone(released), func(line string) bool { return have[line] })
}

// exportedAPI returns one line for each exported name, field and method of a package.
// An interface is one line, because a new method breaks the types that implement it.
// A comparable struct has a further line, because a new slice field breaks == and map keys.
func exportedAPI(p *types.Package) (lines []string) {
	add := func(name, kind string, t types.Type) {
		line := strings.TrimPrefix(p.Path(), module) + "." + name + " " + kind
		if t != nil {
			line += " " + typeText(p, t)
		}
		lines = append(lines, line)
	}
	for _, name := range p.Scope().Names() {
		if !token.IsExported(name) {
			continue
		}
		switch object := p.Scope().Lookup(name).(type) {
		case *types.Const:
			add(name, "const", object.Type())
		case *types.Var:
			add(name, "var", object.Type())
		case *types.Func:
			add(name, "is", object.Type())
		case *types.TypeName:
			t := object.Type()
			if _, isStruct := t.Underlying().(*types.Struct); isStruct {
				add(name, "struct", nil)
				if types.Comparable(t) {
					add(name, "comparable", nil)
				}
			} else {
				add(name, "type", t.Underlying())
			}
			for _, field := range exportedFields(t) {
				add(name+"."+field.Name(), "field", field.Type())
			}
			for method := range types.NewMethodSet(types.NewPointer(t)).Methods() {
				if method.Obj().Exported() {
					add(name+"."+method.Obj().Name(), "method", method.Type())
				}
			}
		}
	}
	return lines
}

// exportedFields returns the exported fields of a struct, including those promoted from embedded structs.
func exportedFields(t types.Type) (fields []*types.Var) {
	s, isStruct := t.Underlying().(*types.Struct)
	if !isStruct {
		return nil
	}
	for field := range s.Fields() {
		if field.Exported() {
			fields = append(fields, field)
		}
		if field.Embedded() {
			fields = append(fields, exportedFields(field.Type())...)
		}
	}
	return fields
}

// typeText formats a type without parameter names, which callers do not depend on.
func typeText(p *types.Package, t types.Type) string {
	text := types.TypeString(t, func(other *types.Package) string {
		if other == p {
			return ""
		}
		return other.Name()
	})
	text = strings.ReplaceAll(text, "#", "_") // the compiler names some results, as #rv1
	file, err := parser.ParseFile(token.NewFileSet(), "", "package p; "+declaration(text), 0)
	if err != nil {
		return text // an untyped constant
	}
	ast.Inspect(file, func(n ast.Node) bool {
		if f, ok := n.(*ast.FuncType); ok {
			dropNames(f.Params)
			dropNames(f.Results)
		}
		return true
	})
	if f, ok := file.Decls[0].(*ast.FuncDecl); ok {
		return types.ExprString(f.Type)
	}
	return types.ExprString(file.Decls[0].(*ast.GenDecl).Specs[0].(*ast.ValueSpec).Type)
}

// declaration returns a declaration with the given type. Only a function declaration can have type parameters.
func declaration(typ string) string {
	if signature, generic := strings.CutPrefix(typ, "func["); generic {
		return "func f[" + signature
	}
	return "var v " + typ
}

func dropNames(list *ast.FieldList) {
	if list != nil {
		for _, field := range list.List {
			field.Names = nil // types.TypeString writes one name per field
		}
	}
}

func TestOnlyABreakingChangeIsMissingFromTheAPI(t *testing.T) {
	api := func(source string) []string {
		t.Helper()
		set := token.NewFileSet()
		file, err := parser.ParseFile(set, "p.go", "package p; "+source, 0)
		if err != nil {
			t.Fatal(err)
		}
		p, err := new(types.Config).Check("p", set, []*ast.File{file}, nil)
		if err != nil {
			t.Fatal(err)
		}
		return exportedAPI(p)
	}
	for _, c := range []struct{ before, after, want string }{
		{"func F(a, b int) {}", "func F(x int, y int) {}; func G() {}", "[]"},
		{"func F[T any](a T) {}", "func F[T any](b T) {}", "[]"},
		{"type T struct{ A int }", "type base struct{ A int }; type T struct{ base; B int }", "[]"},
		{"func F(a, b int) {}", "func F(a int) {}", "[p.F is func(int, int)]"},
		{"const C = 1", "const c = 1", "[p.C const untyped int]"},
		{"type T struct{ A int }", "type T struct{ a int }", "[p.T.A field int]"},
		{"type T struct{ A int }", "type T struct{ A int; b []int }", "[p.T comparable]"},
		{"type T struct{ a []int }", "type T struct{ a int }", "[]"},
		{"type T int; func (T) M() {}", "type T int", "[p.T.M method func()]"},
		{"type I interface{ M() }", "type I interface{ M(); N() }", "[p.I type interface{M()}]"},
	} {
		if got := fmt.Sprint(missing(api(c.before), api(c.after))); got != c.want {
			t.Errorf("from %q to %q: missing %s, want %s", c.before, c.after, got, c.want)
		}
	}
}
