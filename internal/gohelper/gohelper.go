// Package gohelper fits the helper file lab.go to the Go client with which it is compiled. Both are in one package, so
// without it each new name in the helper would break the clients that already have that name.
package gohelper

import (
	"bytes"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
)

// FileName is the name of the helper in a client's folder.
const FileName = "lab.go"

// prefix is put before a name of the helper until the name is free.
const prefix = "Lab"

// A Package is the output of go list for one package.
type Package struct {
	ImportPath, Name, Dir   string
	Standard, DepOnly       bool
	GoFiles, IgnoredGoFiles []string
	CgoFiles                []string
}

// A Build describes the source of one go build.
type Build struct {
	Packages []Package         // with their dependencies
	Replace  map[string]string // as in the file of -overlay
}

// Overlay returns the text that the build must use as the client's lab.go, or nil if the file on disk needs no change.
// The text is the client's copy of the helper, or else the given helper, without the names that the client has.
func (b Build) Overlay(client Package, helper []byte) []byte {
	copied, err := os.ReadFile(b.actual(client, FileName))
	if err != nil {
		return rename(helper, b.taken(client))
	}
	if title, _, _ := bytes.Cut(helper, []byte(".")); !bytes.HasPrefix(copied, title) {
		return nil // the file is the user's own
	}
	if renamed := rename(copied, b.taken(client)); !bytes.Equal(renamed, copied) {
		return renamed
	}
	return nil
}

// actual returns the path from which the go command reads a file of a package.
func (b Build) actual(p Package, name string) string {
	name = filepath.Join(p.Dir, name)
	if to, replaced := b.Replace[name]; replaced {
		return to
	}
	return name
}

// parse returns the files of a package. It leaves syntax errors to the compiler.
func (b Build) parse(p Package) (files []*ast.File) {
	for _, name := range slices.Concat(p.GoFiles, p.CgoFiles) {
		if file, err := parser.ParseFile(token.NewFileSet(), b.actual(p, name), nil, parser.SkipObjectResolution); err == nil {
			files = append(files, file)
		}
	}
	return files
}

// names lists the names that some files declare in their package, and those that their imports declare.
type names struct{ declared, imported []string }

func (n names) has(name string) bool {
	return slices.Contains(n.declared, name) || slices.Contains(n.imported, name)
}

// taken returns the client's own names.
func (b Build) taken(client Package) (n names) {
	client.GoFiles = slices.DeleteFunc(slices.Clone(client.GoFiles), func(name string) bool { return name == FileName })
	for _, file := range b.parse(client) {
		n.declared = append(n.declared, declared(file)...)
		for _, spec := range file.Imports {
			name, importPath := imported(spec)
			n.imported = append(n.imported, name)
			i := slices.IndexFunc(b.Packages, func(p Package) bool { return p.ImportPath == importPath })
			if name == "." && i >= 0 {
				unexported := func(name string) bool { return !token.IsExported(name) }
				n.imported = append(n.imported, slices.DeleteFunc(declared(b.parse(b.Packages[i])...), unexported)...)
			}
		}
	}
	return n
}

// declared returns the names that files add to the scope of their package.
func declared(files ...*ast.File) (all []string) {
	for _, file := range files {
		ast.Inspect(file, func(node ast.Node) bool {
			switch node := node.(type) {
			case *ast.File, *ast.GenDecl:
				return true
			case *ast.FuncDecl:
				if node.Recv == nil {
					all = append(all, node.Name.Name)
				}
			case *ast.TypeSpec:
				all = append(all, node.Name.Name)
			case *ast.ValueSpec:
				for _, name := range node.Names {
					all = append(all, name.Name)
				}
			}
			return false
		})
	}
	return slices.DeleteFunc(all, func(name string) bool { return name == "_" || name == "init" })
}

func imported(spec *ast.ImportSpec) (name, importPath string) {
	importPath, _ = strconv.Unquote(spec.Path.Value) // the parser has checked it
	if spec.Name != nil {
		return spec.Name.Name, importPath
	}
	return path.Base(importPath), importPath
}

// rename returns the helper with a prefix before each name that conflicts with the client's. Lines keep their numbers.
func rename(helper []byte, client names) []byte {
	file, err := parser.ParseFile(token.NewFileSet(), FileName, helper, parser.SkipObjectResolution)
	if err != nil {
		return helper
	}
	prefixes := map[string]string{}
	yield := func(name string) {
		for client.has(prefixes[name] + name) {
			prefixes[name] += prefix
		}
	}
	for _, name := range declared(file) {
		yield(name)
	}
	inserts := map[token.Pos]string{}
	for _, spec := range file.Imports {
		if name, _ := imported(spec); slices.Contains(client.declared, name) {
			yield(name)
			if spec.Name == nil {
				inserts[spec.Pos()] = prefixes[name] + name + " "
			}
		}
	}
	var kept []*ast.Ident
	for node := range ast.Preorder(file) {
		kept = append(kept, selectors(node)...)
		if name, is := node.(*ast.Ident); is && !slices.Contains(kept, name) {
			inserts[name.Pos()] = prefixes[name.Name]
		}
	}
	var renamed []byte
	for i, c := range helper {
		renamed = append(append(renamed, inserts[file.FileStart+token.Pos(i)]...), c)
	}
	return renamed
}

// selectors returns the names of struct fields and methods that a node declares or selects. They never conflict.
func selectors(node ast.Node) (all []*ast.Ident) {
	switch node := node.(type) {
	case *ast.SelectorExpr:
		all = append(all, node.Sel)
	case *ast.FuncDecl:
		if node.Recv != nil {
			all = append(all, node.Name)
		}
	case *ast.StructType:
		for _, field := range node.Fields.List {
			all = append(all, field.Names...)
		}
	}
	return all
}
