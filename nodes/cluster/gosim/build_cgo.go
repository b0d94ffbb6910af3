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

// cgoFiles says how cgo changes the files of a package.
type cgoFiles struct {
	added    []string // are compiled only with cgo; those that import "C" come first
	importsC bool
	replaced []string // are compiled only without cgo
}

func (b *builder) cgoFiles(p listedPackage) cgoFiles {
	if len(p.IgnoredGoFiles) == 0 {
		return cgoFiles{}
	}
	context := build.Default
	context.GOOS, context.GOARCH, context.CgoEnabled = "linux", b.arch, true
	context.BuildTags = strings.Fields(strings.ReplaceAll(b.all.value("tags"), ",", " "))
	full, _ := context.ImportDir(p.Dir, 0) // returns the files despite an error
	all := slices.Concat(full.CgoFiles, full.GoFiles)
	var f cgoFiles
	for _, name := range all {
		if slices.Contains(p.IgnoredGoFiles, name) {
			f.added, f.importsC = append(f.added, name), f.importsC || slices.Contains(full.CgoFiles, name)
		}
	}
	f.replaced = slices.DeleteFunc(slices.Clone(p.GoFiles), func(name string) bool { return slices.Contains(all, name) })
	return f
}

const avoidCgo = "lab build needs pure Go: use a build tag or a library that avoids cgo."

func cgoErrorf(format string, args ...any) error {
	return &BuildError{Cgo: true, Text: fmt.Sprintf(format, args...)}
}

func needsCgo(p listedPackage, f cgoFiles) string {
	return fmt.Sprintf("package %s needs cgo (%s).\n%s", p.ImportPath, f.added[0], avoidCgo)
}

// refuseListedCgo returns an error if the build is given as a list of files and one file imports "C". The go command
// would silently omit that file.
func (b *builder) refuseListedCgo() (err error) {
	for _, name := range b.Packages {
		if !strings.HasSuffix(name, ".go") {
			continue
		}
		b.inspect(absolute(b.Dir, name), func(node ast.Node) {
			if spec, ok := node.(*ast.ImportSpec); ok && spec.Path.Value == `"C"` {
				err = cgoErrorf("%s needs cgo.\n%s", name, avoidCgo)
			}
		})
	}
	return err
}

// refuseCgo returns an error for a package that is empty or a stub without cgo. A user who sets CGO_ENABLED=0 has
// accepted stubs, and gets a warning.
func (b *builder) refuseCgo(packages []listedPackage) error {
	for _, p := range packages {
		f := b.cgoFiles(p)
		if len(p.GoFiles) == 0 && len(f.added) > 0 {
			return cgoErrorf("%s", needsCgo(p, f))
		}
		if !f.importsC { // a wrapper with a stub makes cgo optional on purpose
			continue
		}
		stub := slices.IndexFunc(f.replaced, func(name string) bool { return b.failsForCgo(filepath.Join(p.Dir, name)) })
		switch {
		case stub < 0:
		case os.Getenv("CGO_ENABLED") == "0":
			b.warn(fmt.Sprintf("package %s is a stub without cgo (%s)", p.ImportPath, f.replaced[stub]))
		default:
			return cgoErrorf("%s\nWithout cgo the package is a stub (%s).\n"+
				"If the program does not use it, set CGO_ENABLED=0 to build anyway.", needsCgo(p, f), f.replaced[stub])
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

// blameCgo extends the error of go build with each package whose cgo files declare a name that the compiler reported as
// undefined.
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
		f, declares := b.cgoFiles(p), false
		for _, name := range f.added {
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
			failed.Text += "\n" + needsCgo(p, f)
			failed.Cgo = true
		}
	}
	return failed
}
