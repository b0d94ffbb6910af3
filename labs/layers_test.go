package labs_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"strings"
	"testing"
)

func TestOneRunDoesNotDependOnSetsOrShrinking(t *testing.T) {
	names, _ := filepath.Glob("*.go")
	set := token.NewFileSet()
	var files []*ast.File
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(set, name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, file)
	}
	// Without an importer, the type checker reports errors, but it still resolves the package's own names.
	config, info := types.Config{Error: func(error) {}}, &types.Info{Uses: map[*ast.Ident]types.Object{}}
	_, _ = config.Check("labs", set, files, info)
	inSearch := func(at token.Pos) bool { return strings.HasPrefix(set.Position(at).Filename, "search") }
	allowed := 0
	for use, declared := range info.Uses {
		switch {
		case !inSearch(declared.Pos()):
		case inSearch(use.Pos()):
			allowed++
		default:
			t.Errorf("%s uses %s, which is declared at %s", set.Position(use.Pos()), use.Name, set.Position(declared.Pos()))
		}
	}
	if allowed == 0 {
		t.Error("no name of search*.go was resolved")
	}
}
