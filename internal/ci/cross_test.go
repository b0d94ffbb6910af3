package ci

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/tools/go/packages"
)

// Type-checking from source needs no build for the other system, which takes minutes.
func TestCodeTypeChecksOnOtherSystems(t *testing.T) {
	systems := strings.Fields(os.Getenv("LAB_CROSS"))
	if len(systems) == 0 {
		t.Skip("make test-cross runs this test")
	}
	dir, err := filepath.Abs(root)
	must(t, err)
	for _, system := range systems {
		t.Run(system, func(t *testing.T) {
			goos, goarch, _ := strings.Cut(system, "-")
			own, err := packages.Load(&packages.Config{
				Mode:      packages.NeedName | packages.NeedImports | packages.NeedDeps | packages.NeedTypes | packages.NeedTypesSizes,
				Dir:       dir,
				Env:       append(os.Environ(), "GOOS="+goos, "GOARCH="+goarch, "CGO_ENABLED=0"),
				Tests:     true,
				ParseFile: parserWithBodiesIn(dir),
			}, "./...")
			must(t, err)
			if len(own) == 0 {
				t.Fatal("found no package")
			}
			for _, p := range own {
				for _, err := range p.Errors {
					if !strings.HasSuffix(p.ID, ".test") { // the main package of a test is generated outside dir
						t.Error(err)
					}
				}
			}
		})
	}
}

// parserWithBodiesIn returns a parser that drops the bodies of functions outside a folder, which saves most of the time.
func parserWithBodiesIn(dir string) func(*token.FileSet, string, []byte) (*ast.File, error) {
	return func(files *token.FileSet, name string, source []byte) (*ast.File, error) {
		file, err := parser.ParseFile(files, name, source, parser.SkipObjectResolution)
		if err != nil || strings.HasPrefix(name, dir+string(filepath.Separator)) {
			return file, err
		}
		for _, declaration := range file.Decls {
			if function, ok := declaration.(*ast.FuncDecl); ok {
				function.Body = nil
			}
		}
		return file, nil
	}
}
