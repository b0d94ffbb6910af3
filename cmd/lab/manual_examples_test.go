package main

import (
	"go/ast"
	"go/format"
	"go/parser"
	"go/token"
	"regexp"
	"testing"
)

var example = regexp.MustCompile(`(?s)(<!-- example (\S+) (\S+) -->\n).*?(<!-- /example -->)`)

func TestManualsGoExamplesMatchTestSource(t *testing.T) {
	for _, page := range pages(t) {
		text := read(t, page)
		is := example.ReplaceAllStringFunc(text, func(found string) string {
			part := example.FindStringSubmatch(found)
			return part[1] + "\n```go\n" + function(t, part[2], part[3]) + "```\n\n" + part[4]
		})
		switch {
		case *rewrite:
			updatePage(t, page, is)
		case is != text:
			t.Errorf("%s has an example that is not the test's: make docs", page)
		}
	}
}

// function returns the source of a function without its comment.
func function(t *testing.T, path, name string) string {
	t.Helper()
	set := token.NewFileSet()
	file, err := parser.ParseFile(set, path, read(t, path), parser.ParseComments)
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range file.Decls {
		if f, ok := d.(*ast.FuncDecl); ok && f.Name.Name == name {
			source := read(t, path)[set.Position(f.Pos()).Offset:set.Position(f.End()).Offset]
			text, err := format.Source([]byte(source))
			if err != nil {
				t.Fatal(err)
			}
			return string(text) + "\n"
		}
	}
	t.Fatalf("%s has no %s", path, name)
	return ""
}
