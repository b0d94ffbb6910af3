// Package mutation finds small bugs to insert into Go code, and samples them. Command mutants measures the labs with
// them, and lab grade --check measures an assignment.
package mutation

import (
	"context"
	"crypto/sha256"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"iter"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"
)

// A Site is one possible mutation: a range of a file, and the text that replaces it.
type Site struct {
	File          *File
	Line          int
	Func          *ast.FuncDecl
	Name          string // of the function, with its receiver type
	Before, After string // the source line without and with the mutation
	From, To      int    // byte offsets of the replaced text
	Text          string
	Statement     int // index of the innermost enclosing statement

	start  token.Pos
	suffix string // distinguishes sites whose descriptions are otherwise equal
}

// String describes the mutation without its line number, which changes with every edit earlier in the file.
func (p *Site) String() string {
	return fmt.Sprintf("%s %s: %s -> %s%s", p.File.Name, p.Name, p.Before, p.After, p.suffix)
}

// At describes the mutation with its line number, for people and editors.
func (p *Site) At() string {
	return fmt.Sprintf("%s:%d %s: %s -> %s%s", p.File.Name, p.Line, p.Name, p.Before, p.After, p.suffix)
}

// Mutated returns the text of the file with the mutation.
func (p *Site) Mutated() []byte {
	return slices.Concat(p.File.Text[:p.From], []byte(p.Text), p.File.Text[p.To:])
}

// A File is one Go file under test.
type File struct {
	Name string // from the root of the module, with slashes
	Path string
	Text []byte
	Tree *ast.File
	Pkg  *packages.Package

	Rewritten bool // Text differs from the file on disk
}

// Code holds the packages under test, with all their possible mutations.
type Code struct {
	Set        *token.FileSet
	Files      []*File
	Sites      []*Site
	Statements []Statement
}

// A Statement is an element of a statement list. It is the unit in which coverage is recorded.
type Statement struct {
	File     *File
	From, to token.Pos
}

// Load reads the packages in these folders of root, and finds all their possible mutations. In place of folders it also
// accepts "..." or the files of one package. env is added to the environment of the go command.
func Load(ctx context.Context, root string, folders []string, env ...string) (*Code, error) {
	c := &Code{Set: token.NewFileSet()}
	patterns := make([]string, len(folders))
	for i, f := range folders {
		patterns[i] = "./" + f
	}
	found, err := packages.Load(&packages.Config{
		Mode: packages.NeedName | packages.NeedFiles | packages.NeedCompiledGoFiles | packages.NeedImports | packages.NeedTypes |
			packages.NeedTypesSizes | packages.NeedSyntax | packages.NeedTypesInfo,
		Context: ctx, Dir: root, Env: append(os.Environ(), env...), Fset: c.Set,
	}, patterns...)
	if err != nil {
		return nil, err
	}
	for _, pkg := range found {
		for _, err := range pkg.Errors {
			return nil, err
		}
		for i, tree := range pkg.Syntax {
			f := &File{Path: pkg.CompiledGoFiles[i], Tree: tree, Pkg: pkg}
			name, err := filepath.Rel(root, f.Path)
			if err != nil {
				return nil, err
			}
			f.Name = filepath.ToSlash(name)
			f.Text, err = os.ReadFile(f.Path)
			if err != nil {
				return nil, err
			}
			c.Files = append(c.Files, f)
		}
	}
	slices.SortFunc(c.Files, func(a, b *File) int { return strings.Compare(a.Name, b.Name) })
	for _, f := range c.Files {
		if HoldsInvariants(f.Name) || strings.HasPrefix(path.Base(f.Name), "describe") { // only a trace uses these
			continue
		}
		for _, d := range f.Tree.Decls {
			if fn, ok := d.(*ast.FuncDecl); ok && fn.Body != nil && fn.Name.Name != "String" {
				first, before := len(c.Sites), len(c.Statements)
				ast.Inspect(fn.Body, (&finder{Code: c, file: f, fn: fn, name: nameOf(fn)}).visit)
				for _, p := range c.Sites[first:] {
					for i := len(c.Statements) - 1; i >= before; i-- { // nested statements come later
						if s := c.Statements[i]; s.From <= p.start && p.start < s.to {
							p.Statement = i
							break
						}
					}
				}
			}
		}
	}
	same := map[string]int{}
	for _, p := range c.Sites {
		same[p.String()]++
		if same[p.String()] > 1 {
			p.suffix = fmt.Sprintf(" (%d)", same[p.String()])
		}
	}
	return c, nil
}

func nameOf(fn *ast.FuncDecl) string {
	if fn.Recv == nil {
		return fn.Name.Name
	}
	t := fn.Recv.List[0].Type
	if s, ok := t.(*ast.StarExpr); ok {
		t = s.X
	}
	return types.ExprString(t) + "." + fn.Name.Name
}

// Shuffled yields the sites whose mutants type-check. It orders them by a hash of the seed and the mutation, so an edit
// elsewhere does not reshuffle a sample.
func (c *Code) Shuffled(sites []*Site, seed string) iter.Seq[*Site] {
	rank := map[*Site]string{}
	for _, p := range sites {
		sum := sha256.Sum256([]byte(seed + " " + p.String()))
		rank[p] = string(sum[:])
	}
	sites = slices.SortedFunc(slices.Values(sites), func(a, b *Site) int { return strings.Compare(rank[a], rank[b]) })
	return func(yield func(*Site) bool) {
		for _, p := range sites {
			if c.compiles(p) && !yield(p) {
				return
			}
		}
	}
}

// compiles reports whether the package still type-checks with a mutation. A bug that the compiler finds needs no lab.
func (c *Code) compiles(p *Site) bool {
	tree, err := parser.ParseFile(c.Set, p.File.Path, p.Mutated(), parser.SkipObjectResolution)
	if err != nil {
		return false
	}
	trees := []*ast.File{tree}
	for _, f := range c.Files {
		if f.Pkg == p.File.Pkg && f != p.File {
			trees = append(trees, f.Tree)
		}
	}
	conf := types.Config{Importer: imports(p.File.Pkg.Types.Imports()), Sizes: p.File.Pkg.TypesSizes}
	_, err = conf.Check(p.File.Pkg.PkgPath, c.Set, trees, nil)
	return err == nil
}

// imports is a types.Importer for packages that are already loaded.
type imports []*types.Package

// Import returns the package with that path.
func (all imports) Import(path string) (*types.Package, error) {
	for _, p := range all {
		if p.Path() == path {
			return p, nil
		}
	}
	return nil, fmt.Errorf("%s is not imported", path)
}
