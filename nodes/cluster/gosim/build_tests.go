package gosim

import (
	"context"
	"errors"
	"go/ast"
	"go/doc"
	"go/parser"
	"go/token"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"faultlab/nodes/cluster/gosim/internal/overlay"
)

// FailureMark starts the line that a test binary from [BuildTests] prints whenever a test fails. The test's name follows,
// and then the calls outside the standard library that made it fail, the innermost first. Each is a tab and FILE:LINE.
// Package testing prints errors and logs alike, so only this line shows which message was an error.
const FailureMark = overlay.FailureMark

// MissingMark starts the line that such a binary prints if package os/exec does not find a program. Its name follows.
const MissingMark = overlay.MissingMark

// A TestPackage is a package whose tests were built for the simulator.
type TestPackage struct {
	ImportPath string
	Dir        string      // on the real machine
	Tests      []string    // the tests, fuzz targets and examples with an output that were selected
	HasTests   bool        // the package has test files
	Err        *BuildError // why it was not built

	binary string
	module listedModule
	needed []listedPackage // its dependencies outside the standard library
	files  *Root
}

type listedModule struct {
	Path, Dir, Version string
	Main               bool
}

// A listedTest is the output of go list -test for one package.
type listedTest struct {
	listedPackage
	ForTest                         string
	Module                          listedModule
	Match                           []string
	Deps, TestGoFiles, XTestGoFiles []string
	Error                           *struct{ Err string }
}

// TestBuildOptions say which tests to build.
type TestBuildOptions struct {
	BuildOptions                        // the flags may not include -o
	Folder       string                 // gets the binaries; an absolute path
	Selects      func(test string) bool // a package without a selected test is only compiled
}

// BuildTests is like [Build] for go test -c. The failure of one package does not affect the others.
func BuildTests(ctx context.Context, o TestBuildOptions) (packages []*TestPackage, err error) {
	o.instead = func(b *builder, tools toolchain) (err error) {
		listed, err := listAs[listedTest](ctx, b, "-test", "ForTest,Module,Match,Deps,TestGoFiles,XTestGoFiles,Error")
		if err != nil {
			return err
		}
		if packages, err = b.listTests(listed, o.Selects); err != nil {
			return err
		}
		b.tests = true
		if err := b.addRuntime(tools); err != nil {
			return err
		}
		b.flags = b.flags.byImportPath(listed, b.Dir)
		return b.compileTests(ctx, packages, o.Folder)
	}
	if err := Build(ctx, o.BuildOptions); err != nil {
		return nil, err
	}
	return packages, ctx.Err()
}

// listTests returns the packages that the command line names.
func (b *builder) listTests(listed []listedTest, selects func(string) bool) (packages []*TestPackage, err error) {
	byPath := map[string]listedTest{}
	for _, l := range listed {
		byPath[l.ImportPath] = l
	}
	for _, l := range listed {
		if len(l.Match) == 0 || l.ForTest != "" {
			continue
		}
		files := slices.Concat(l.TestGoFiles, l.XTestGoFiles)
		if l.Error != nil && len(files)+len(l.GoFiles) == 0 {
			return nil, buildErrorf("%s", l.Error.Err)
		}
		p := &TestPackage{ImportPath: l.ImportPath, Dir: l.Dir, HasTests: len(files) > 0, module: l.Module}
		var needed []listedPackage
		deps := append(l.Deps, l.ImportPath)
		if p.HasTests {
			deps = byPath[l.ImportPath+".test"].Deps
		}
		for _, name := range deps {
			if d, ok := byPath[name]; ok && !d.Standard {
				d.ImportPath, _, _ = strings.Cut(d.ImportPath, " ")
				needed = append(needed, d.listedPackage)
			}
		}
		hasMain := false
		for _, name := range files {
			found, main, err := testsOf(b.actual(absolute(l.Dir, name)))
			if err != nil {
				p.Err = &BuildError{Text: err.Error()}
			}
			p.Tests, hasMain = append(p.Tests, found...), hasMain || main
		}
		if len(p.Tests) == 0 && hasMain { // it may run a suite of its own
			p.Tests = []string{"TestMain"}
		}
		p.Tests, p.needed = slices.DeleteFunc(p.Tests, func(name string) bool { return !selects(name) }), needed
		if p.Err == nil && len(p.Tests) > 0 {
			errors.As(b.refuseCgo(needed), &p.Err)
		}
		packages = append(packages, p)
	}
	slices.SortFunc(packages, func(a, b *TestPackage) int { return strings.Compare(a.ImportPath, b.ImportPath) })
	return packages, nil
}

// testsOf returns the functions of a file that go test runs by default, and whether the file has TestMain. It reads the
// source and not the output of -test.list, because TestMain may print anything or fail.
func testsOf(file string) (names []string, hasMain bool, err error) {
	syntax, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.ParseComments)
	if err != nil {
		return nil, false, err
	}
	for _, declaration := range syntax.Decls {
		if f, ok := declaration.(*ast.FuncDecl); ok && f.Recv == nil {
			if hasMain = hasMain || f.Name.Name == "TestMain"; isTest(f) {
				names = append(names, f.Name.Name)
			}
		}
	}
	for _, example := range doc.Examples(syntax) {
		if example.Output != "" || example.EmptyOutput {
			names = append(names, "Example"+example.Name)
		}
	}
	return names, hasMain, nil
}

// isTest reports whether a function is a test or a fuzz target; see go help testfunc.
func isTest(f *ast.FuncDecl) bool {
	if f.Name.Name == "TestMain" { // it is a test if it takes a *testing.T
		return slices.ContainsFunc(slices.Collect(ast.Preorder(f.Type)), func(node ast.Node) bool {
			name, ok := node.(*ast.Ident)
			return ok && name.Name == "T"
		})
	}
	return slices.ContainsFunc([]string{"Test", "Fuzz"}, func(prefix string) bool {
		rest, has := strings.CutPrefix(f.Name.Name, prefix)
		next, _ := utf8.DecodeRuneInString(rest)
		return has && !unicode.IsLower(next)
	})
}

// compileTests links a binary for each package that has tests to run.
func (b *builder) compileTests(ctx context.Context, packages []*TestPackage, folder string) error {
	overlay, err := b.writeOverlay()
	if err != nil {
		return err
	}
	args := []string{"-trimpath", "-buildvcs=false", noCoverage, overlay}
	if b.all.value("ldflags") == "" {
		args = append(args, "-ldflags=-w") // no debugger can attach, and linking is faster
	}
	args = append(args, b.flags.without("overlay").args()...)
	compile := func(batch ...*TestPackage) error {
		output := batch[0].binary
		if len(batch) > 1 {
			output = filepath.Dir(output) + string(filepath.Separator)
		}
		return b.run(ctx, nil, slices.Concat([]string{"test", "-c", "-vet=off", "-o", output}, args, b.namesOf(batch))...)
	}
	for _, batch := range batches(packages, folder) {
		failed := compile(batch...)
		for _, p := range batch {
			if _, err := os.Stat(p.binary); err == nil || ctx.Err() != nil {
				continue
			}
			if len(batch) > 1 { // the messages of one call cannot be attributed to its packages
				failed = compile(p)
			}
			if errors.As(b.blameCgo(p.needed, failed), &p.Err) && p.Err.Machine {
				return p.Err
			}
			if p.Err != nil {
				p.Err.Text = strings.TrimPrefix(p.Err.Text, "go test failed:\n")
			}
			if p.Err != nil && !strings.Contains("\n"+b.printed.String(), "\n# ") { // go blames no package, so a flag is wrong
				return p.Err
			}
		}
	}
	for _, p := range packages {
		if p.Err == nil && len(p.Tests) > 0 {
			p.files = p.newRoot()
		}
	}
	return b.compileUntested(ctx, packages, args)
}

// compileUntested compiles the packages without a test to run, since go test fails if they do not compile. It does not
// blame a package that needs cgo.
func (b *builder) compileUntested(ctx context.Context, packages []*TestPackage, flags []string) error {
	untested := slices.DeleteFunc(slices.Clone(packages), func(p *TestPackage) bool {
		return p.Err != nil || len(p.Tests) > 0 || b.refuseCgo(p.needed) != nil
	})
	compile := func(batch ...*TestPackage) error { // unlike go test -c, this does not link
		return b.run(ctx, io.Discard, slices.Concat([]string{"list", "-test", "-export"}, flags, b.namesOf(batch))...)
	}
	if len(untested) == 0 || compile(untested...) == nil {
		return nil
	}
	for _, p := range untested {
		var failed *BuildError
		switch {
		case !errors.As(b.blameCgo(p.needed, compile(p)), &failed) || failed.Cgo:
		case failed.Machine:
			return failed
		default:
			p.Err = &BuildError{Text: strings.TrimPrefix(failed.Text, "go list failed:\n")}
		}
	}
	return nil
}

// namesOf returns the arguments of the go command that name some packages.
func (b *builder) namesOf(packages []*TestPackage) (names []string) {
	for _, p := range packages {
		if p.ImportPath == fileListPackage {
			return b.Packages
		}
		names = append(names, p.ImportPath)
	}
	return names
}

// batches names the binaries, and groups the packages that one call of go test -c can build. Their binaries must have
// different names.
func batches(packages []*TestPackage, folder string) (all [][]*TestPackage) {
	taken := map[string]int{}
	for _, p := range packages {
		if p.Err != nil || len(p.Tests) == 0 {
			continue
		}
		name := p.binaryName()
		i := taken[strings.ToLower(name)]
		taken[strings.ToLower(name)]++
		if i == len(all) {
			all = append(all, nil)
		}
		p.binary = filepath.Join(folder, strconv.Itoa(i), name)
		all[i] = append(all[i], p)
	}
	return all
}

// binaryName returns the name that go test gives the binary. A major version such as v2 is not a name.
func (p *TestPackage) binaryName() string {
	parent, name := path.Split(p.ImportPath)
	if major, err := strconv.Atoi(strings.TrimPrefix(name, "v")); err == nil && name[0] == 'v' && major > 1 && parent != "" {
		name = path.Base(parent)
	}
	return name + ".test"
}
