package gosim

import (
	"errors"
	"fmt"
	"go/ast"
	"go/build"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// withCgo returns a package as go would see it with cgo, or nil if the package has no files that need cgo.
func (b *builder) withCgo(p listedPackage) *build.Package {
	if len(p.IgnoredGoFiles) == 0 {
		return nil
	}
	context := build.Default
	context.GOOS, context.GOARCH, context.CgoEnabled = "linux", "amd64", true
	context.BuildTags = strings.Fields(strings.ReplaceAll(b.all.value("tags"), ",", " "))
	full, _ := context.ImportDir(p.Dir, 0) // returns the files despite an error
	full.CgoFiles = slices.DeleteFunc(full.CgoFiles, func(name string) bool { return !slices.Contains(p.IgnoredGoFiles, name) })
	if len(full.CgoFiles) == 0 {
		return nil
	}
	return full
}

func needsCgo(p listedPackage, full *build.Package) string {
	return fmt.Sprintf("package %s needs cgo (%s imports \"C\").\n"+
		"The simulator runs only pure Go: use a build tag or a library that avoids cgo.", p.ImportPath, full.CgoFiles[0])
}

// refuseCgo returns an error for a package that is empty or a stub without cgo. A user who sets CGO_ENABLED=0 has
// accepted stubs, and gets a warning.
func (b *builder) refuseCgo(packages []listedPackage) error {
	for _, p := range packages {
		full := b.withCgo(p)
		if full == nil {
			continue
		}
		if len(p.GoFiles) == 0 {
			return buildErrorf("%s", needsCgo(p, full))
		}
		stub := slices.IndexFunc(p.GoFiles, func(name string) bool {
			return !slices.Contains(full.GoFiles, name) && b.failsForCgo(filepath.Join(p.Dir, name))
		})
		switch {
		case stub < 0:
		case os.Getenv("CGO_ENABLED") == "0":
			b.warn(fmt.Sprintf("package %s is a stub without cgo (%s)", p.ImportPath, p.GoFiles[stub]))
		default:
			return buildErrorf("%s\nWithout cgo the package is a stub (%s).\n"+
				"If the program does not use it, set CGO_ENABLED=0 to build anyway.", needsCgo(p, full), p.GoFiles[stub])
		}
	}
	return nil
}

// failsForCgo reports whether a file makes an error or a panic whose message mentions cgo.
func (b *builder) failsForCgo(path string) (found bool) {
	b.inspect(path, func(node ast.Node) {
		call, ok := node.(*ast.CallExpr)
		if !ok || len(call.Args) == 0 {
			return
		}
		fails := isIdentifier(call.Fun, "panic")
		if method, ok := call.Fun.(*ast.SelectorExpr); ok {
			fails = slices.Contains([]string{"New", "Errorf", "Fatal", "Fatalf"}, method.Sel.Name)
		}
		if text, ok := call.Args[0].(*ast.BasicLit); ok && fails && text.Kind == token.STRING {
			found = found || strings.Contains(strings.ToLower(text.Value), "cgo")
		}
	})
	return found
}

// blameCgo adds to the error of go build each package whose cgo files declare a name that the compiler missed.
func (b *builder) blameCgo(packages []listedPackage, err error) error {
	failed := (*BuildError)(nil)
	if !errors.As(err, &failed) {
		return err
	}
	missed := map[string]bool{}
	pattern := regexp.MustCompile(`undefined: (?:\w+\.)?(\w+)|\.(\w+) undefined|function (main) is undeclared`)
	for _, match := range pattern.FindAllStringSubmatch(b.printed.String(), -1) {
		missed[strings.Join(match[1:], "")] = true
	}
	for _, p := range packages {
		full := b.withCgo(p)
		if full == nil {
			continue
		}
		declares := false
		for _, name := range slices.Concat(full.CgoFiles, full.GoFiles) {
			if slices.Contains(p.GoFiles, name) {
				continue
			}
			b.inspect(filepath.Join(p.Dir, name), func(node ast.Node) {
				switch node := node.(type) {
				case *ast.FuncDecl:
					declares = declares || missed[node.Name.Name]
				case *ast.TypeSpec:
					declares = declares || missed[node.Name.Name]
				case *ast.ValueSpec:
					declares = declares || slices.ContainsFunc(node.Names, func(n *ast.Ident) bool { return missed[n.Name] })
				}
			})
		}
		if declares {
			failed.Text += "\n" + needsCgo(p, full)
		}
	}
	return failed
}
