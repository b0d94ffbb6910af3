package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// This file checks the repository's rules that the compiler does not: the allowed imports between packages, the
// determinism of the systems under test, and the doc comments of packages and exported names.

const module = "faultlab/"

// An arrow lists the packages of this module that the folders of one role may import. Patterns are separated by spaces.
// A star matches one element of a path, and a final "/..." matches a folder with all its subfolders.
type arrow struct{ role, folders, may string }

// libraries are the packages that the nodes of a design are built from.
const libraries = "nodes nodes/wire nodes/pack nodes/raftlog nodes/replicated"

// engine is the engine with the packages that it imports.
const engine = "labs checker/... nemesis " + libraries

// arrows has one row for each role. The first matching row applies. Test files may import any package, and the compiler
// limits the imports of internal packages.
var arrows = []arrow{
	{"programs", "cmd/lab cmd/node cmd/mutants/... cmd/bugbench", "cmd cmd/mutants/* labs/... nodes/cluster/* " + engine},
	{"the ledger's auditor", "cmd/internal/audit", "checker/* nodes/wire nodes/designs/settlement"},
	{"commands", "cmd cmd/internal/...", "labs/inspect labs/tools/... labs/grade labs/course labs/compose labs/examples labs/maelstrom nodes/cluster/* " + engine},

	{"the list of designs", "labs/designs", "labs labs/designs/*"},
	{"designs' labs", "labs/designs/...", "nodes/designs/... " + engine},
	{"examples", "labs/examples/...", ""},
	{"compose files", "labs/compose/...", "labs/compose labs/examples labs/maelstrom labs/tools/report nodes/cluster/* " + engine},
	{"other external systems", "labs/databases labs/maelstrom/...", "labs/maelstrom nodes/cluster/server " + engine},
	{"traces", "labs/tools/trace", "checker/history nodes nodes/wire"},
	{"tools", "labs/tools/... labs/inspect", "labs/tools/... labs/inspect " + engine},
	{"teaching", "labs/course labs/grade", "labs/grade nodes/cluster/guest " + engine},
	{"tests of labs", "labs/internal/request* labs/internal/sizetest", "labs/tools/report nodes/cluster/sim nodes/cluster/host " + engine},
	{"parts of labs", "labs/labstest labs/internal/...", engine},
	{"the engine", "labs", "labs/tools/trace " + engine},

	{"histories", "checker/history", ""},
	{"all checkers", "checker", "checker/*"},
	{"models in Starlark", "checker/internal/star", "checker/history checker/linear"},
	{"one checker", "checker/...", "checker/history checker/merkle"},
	{"faults", "nemesis", "nodes nodes/wire"},

	{"designs' nodes", "nodes/designs/...", "nodes/designs/*/* " + libraries},
	{"the host of a node", "nodes/cluster/host", "nodes nodes/wire"},
	{"runtimes", "nodes/cluster/... nodes/internal/... nodes/nodestest", "nodes nodes/wire nodes/pack nodes/cluster/host nodes/cluster/live nodes/cluster/sim"},
	{"libraries for designs", "nodes/*", libraries},
	{"the node's contract", "nodes", ""},

	{"shared helpers", "internal/...", "checker/history nodes"},
}

// outside lists the packages that a system under test may not import, including their subpackages. A node must have
// effects only through its Env, because otherwise a run would not be deterministic.
var outside = []string{"os", "net", "sync", "context", "math/rand", "crypto/rand", "runtime", "syscall", "log", "plugin", "unsafe"}

// harmless lists the names in those packages that a system may still use, because they keep a run deterministic. They
// provide seeded generators, tables that are computed once, reused buffers, the release of another library's resources,
// and strings that share immutable bytes.
var harmless = map[string][]string{
	"math/rand/v2": {"Rand", "New", "PCG", "NewPCG", "ChaCha8", "NewChaCha8"},
	"sync":         {"OnceValue", "Pool"},
	"runtime":      {"AddCleanup"},
	"unsafe":       {"String", "SliceData"},
}

// unasked lists the files that may have an init function, because their code must run during package initialization.
var unasked = []string{
	"nodes/cluster/docker/internal/nameless/nameless.go", "nodes/cluster/docker/start.go", "labs/compose/internal/client/launch/launch.go",
}

// clocks lists the functions of package time that read the real clock or wait for it.
var clocks = []string{"Now", "Since", "Until", "Sleep", "After", "AfterFunc", "Tick", "NewTicker", "NewTimer"}

// A file is a Go source file. Its name is a slash-separated path from the module's root.
type file struct{ name, text string }

// untidy returns one message for each violation of the rules, in the order of the files. The messages about missing
// package comments come last.
func untidy(files []file) []string {
	var says []string
	set := token.NewFileSet()
	described, first := map[string]bool{}, map[string]string{}
	for _, f := range files {
		tree, err := parser.ParseFile(set, f.name, f.text, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			says = append(says, err.Error())
			continue
		}
		folder := path.Dir(f.name)
		say := func(at token.Pos, format string, args ...any) {
			says = append(says, fmt.Sprintf("%s:%d: ", f.name, set.Position(at).Line)+fmt.Sprintf(format, args...))
		}
		test := strings.HasSuffix(f.name, "_test.go")
		if slices.Contains([]string{"util", "utils", "common", "helper", "helpers", "types", "models"}, tree.Name.Name) {
			say(tree.Package, "the package name %s does not state a purpose", tree.Name.Name)
		}
		if !slices.Contains(unasked, f.name) {
			inits(tree, say)
		}
		if test {
			continue
		}
		if first[folder] == "" {
			first[folder] = f.name
		}
		described[folder] = described[folder] || tree.Doc != nil
		imports(tree, folder, say)
		readsTraits(tree, f.name, say)
		readsStalls(tree, f.name, say)
		omitsWarningKind(tree, say)
		assignsVerdict(tree, f.name, say)
		if isSystem(folder) {
			sansIO(tree, say)
		}
		if tree.Name.Name != "main" {
			undescribed(tree, say)
		}
	}
	for _, f := range files {
		if folder := path.Dir(f.name); first[folder] == f.name && !described[folder] {
			says = append(says, folder+": the package has no doc comment")
		}
	}
	return says
}

// A say function reports a violation at a position.
type say func(at token.Pos, format string, args ...any)

// subjectTests lists expressions that infer the kind of subject, with the package in which each is forbidden ("" for all)
// and its replacement.
var subjectTests = []struct {
	folder, instead string
	pattern         *regexp.Regexp
}{
	{"", "labs.Traits", regexp.MustCompile(`^\S+\.Description [!=]= nil$`)},
	{"", "labs.Traits", regexp.MustCompile(`^(len\()?(\S*\.)?(o|Options)\.(Program\)|Image) [!=>]=? (0|"")$`)},
	{"nemesis", "a policy", regexp.MustCompile(`^\S+\.(Services [!=]= nil|Simulated\(\))$`)},
	{"labs", "a policy", regexp.MustCompile(`^\S+\.Services [!=]= nil$`)},
}

// readsTraits reports each such expression, except in the files that define the traits and derive the policies.
func readsTraits(tree *ast.File, name string, say say) {
	if slices.Contains([]string{"labs/run_subject.go", "cmd/internal/cli/subject.go", "nemesis/nemesis.go"}, name) {
		return
	}
	for n := range ast.Preorder(tree) {
		switch n.(type) {
		case *ast.BinaryExpr, *ast.CallExpr:
			text := types.ExprString(n.(ast.Expr))
			for _, test := range subjectTests {
				if (test.folder == "" || test.folder == path.Dir(name)) && test.pattern.MatchString(text) {
					say(n.Pos(), "read %s instead of %s", test.instead, text)
				}
			}
		}
	}
}

// stallReaders lists the files under checker and labs that record, store or apply the stalls of a history.
var stallReaders = []string{
	"checker/history/*", "checker/stalls.go", "labs/judge_class.go", "labs/judge_broken_nodes.go", "labs/run_*", "labs/store*",
}

// readsStalls reports each use of the field Stalls outside stallReaders. A check must not apply its own rule for stalls.
func readsStalls(tree *ast.File, name string, say say) {
	top, _, _ := strings.Cut(name, "/")
	if top != "checker" && top != "labs" || slices.ContainsFunc(stallReaders, func(p string) bool { return matches(p, name) }) {
		return
	}
	for n := range ast.Preorder(tree) {
		if s, ok := n.(*ast.SelectorExpr); ok && s.Sel.Name == "Stalls" {
			say(n.Pos(), "use Result.Late or package soften instead of Stalls")
		}
	}
}

// ownVerdicts lists the folders whose reports are no results of checks. Package checker converts the first two.
const ownVerdicts = "checker/linear checker/txn labs/grade checker/history"

// assignsVerdict reports each assignment that makes a result unknown, doubted or coverable without a cause.
func assignsVerdict(tree *ast.File, name string, say say) {
	if matchesAny(ownVerdicts, path.Dir(name)) {
		return
	}
	for n := range ast.Preorder(tree) {
		a, ok := n.(*ast.AssignStmt)
		if !ok || a.Tok != token.ASSIGN || len(a.Lhs) != len(a.Rhs) {
			continue
		}
		for i, left := range a.Lhs {
			to, value := types.ExprString(left), types.ExprString(a.Rhs[i])
			if value == "history.Undetermined" || value == "true" && (path.Ext(to) == ".Doubt" || path.Ext(to) == ".Chance") {
				say(n.Pos(), "use Result.Because or history.Undecided instead of assigning %s", to)
			}
		}
	}
}

// omitsWarningKind reports each event that has a warning without a kind, because lab would neither print nor judge it.
func omitsWarningKind(tree *ast.File, say say) {
	methods := map[string]bool{}
	var warnings []*ast.FuncDecl
	for _, d := range tree.Decls {
		if f, ok := d.(*ast.FuncDecl); ok && f.Recv != nil {
			methods[receiver(f).Name+"."+f.Name.Name] = true
			if f.Name.Name == "Warning" && f.Type.Results != nil {
				warnings = append(warnings, f)
			}
		}
	}
	for _, f := range warnings {
		if !methods[receiver(f).Name+".WarningKind"] {
			say(f.Pos(), "a warning needs the method WarningKind")
		}
	}
}

// inits reports each init function.
func inits(tree *ast.File, say say) {
	for _, d := range tree.Decls {
		if f, ok := d.(*ast.FuncDecl); ok && f.Recv == nil && f.Name.Name == "init" {
			say(f.Pos(), "init functions are forbidden, because they have hidden effects")
		}
	}
}

// imports reports each import that arrows does not allow, and a folder that has no row in arrows.
func imports(tree *ast.File, folder string, say say) {
	row := slices.IndexFunc(arrows, func(a arrow) bool { return matchesAny(a.folders, folder) })
	if row < 0 {
		say(tree.Package, "the import rules have no row for %s", folder)
		return
	}
	for _, i := range tree.Imports {
		to, ours := strings.CutPrefix(imported(i), module)
		if ours && !strings.Contains("/"+to, "/internal/") && !matchesAny(arrows[row].may, to) {
			say(i.Pos(), "%s may not import %s", folder, to)
		}
	}
}

// matchesAny reports whether a folder matches one of the patterns of an arrow.
func matchesAny(patterns, folder string) bool {
	return slices.ContainsFunc(strings.Fields(patterns), func(pattern string) bool {
		if top, isTree := strings.CutSuffix(pattern, "/..."); isTree {
			return strings.HasPrefix(folder+"/", top+"/")
		}
		return matches(pattern, folder)
	})
}

func matches(pattern, folder string) bool {
	ok, err := path.Match(pattern, folder)
	return ok && err == nil
}

func imported(i *ast.ImportSpec) string {
	p, _ := strconv.Unquote(i.Path.Value)
	return p
}

// isSystem reports whether a folder has code of a system under test, which must be deterministic.
func isSystem(folder string) bool {
	return matchesAny("nodes/designs/* nodes/raftlog nodes/replicated nodes/pack", folder)
}

// sansIO reports each forbidden import, goroutine and use of the real clock in a file of a system under test.
func sansIO(tree *ast.File, say say) {
	time := ""
	parts := map[string]string{} // the paths of the imported packages that are in harmless, by their names
	for _, i := range tree.Imports {
		p := imported(i)
		if harmless[p] != nil && i.Name == nil {
			parts[path.Base(strings.TrimSuffix(p, "/v2"))] = p
			continue
		}
		for _, bad := range outside {
			if p == bad || strings.HasPrefix(p, bad+"/") {
				say(i.Pos(), "a system may not import %s", p)
			}
		}
		if p == "time" {
			time = "time"
			if i.Name != nil {
				time = i.Name.Name
			}
			if time == "." {
				say(i.Pos(), "a system may not import time as .")
			}
		}
	}
	ast.Inspect(tree, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.GoStmt:
			say(n.Pos(), "a system may not start a goroutine")
		case *ast.SelectorExpr:
			x, ok := n.X.(*ast.Ident)
			if ok && time != "" && x.Name == time && slices.Contains(clocks, n.Sel.Name) {
				say(n.Pos(), "a system may not call time.%s: use Env.Now or Env.After", n.Sel.Name)
			}
			if ok && parts[x.Name] != "" && !slices.Contains(harmless[parts[x.Name]], n.Sel.Name) {
				say(n.Pos(), "a system may not use %s.%s", x.Name, n.Sel.Name)
			}
		}
		return true
	})
}

// undescribed reports each exported name without a doc comment. The methods in plain need no comment. Neither does a group
// of typed constants, because the comment of their type describes them.
func undescribed(tree *ast.File, say say) {
	for _, d := range tree.Decls {
		switch d := d.(type) {
		case *ast.FuncDecl:
			if d.Doc == nil && d.Name.IsExported() && (d.Recv == nil || receiver(d).IsExported() && !slices.Contains(plain, d.Name.Name)) {
				say(d.Pos(), "%s has no doc comment", d.Name.Name)
			}
		case *ast.GenDecl:
			if first, ok := d.Specs[0].(*ast.ValueSpec); ok && d.Tok == token.CONST && first.Type != nil {
				continue
			}
			for _, spec := range d.Specs {
				var names []*ast.Ident
				var doc, line *ast.CommentGroup
				switch s := spec.(type) {
				case *ast.TypeSpec:
					names, doc, line = []*ast.Ident{s.Name}, s.Doc, s.Comment
				case *ast.ValueSpec:
					names, doc, line = s.Names, s.Doc, s.Comment
				}
				for _, name := range names {
					if name.IsExported() && d.Doc == nil && doc == nil && line == nil {
						say(name.Pos(), "%s has no doc comment", name.Name)
					}
				}
			}
		}
	}
}

// plain lists methods that implement interfaces of the standard library.
var plain = []string{"String", "Error", "Unwrap", "Len", "Less", "Swap"}

func receiver(f *ast.FuncDecl) *ast.Ident {
	t := f.Recv.List[0].Type
	for {
		switch x := t.(type) {
		case *ast.StarExpr:
			t = x.X
		case *ast.IndexExpr:
			t = x.X
		case *ast.IndexListExpr:
			t = x.X
		case *ast.Ident:
			return x
		default:
			return ast.NewIdent("_")
		}
	}
}

// house returns all Go files of the module, except those in testdata, hidden and ignored folders, and nested modules.
func house(t *testing.T) (files []file) {
	root := filepath.Join("..", "..")
	err := filepath.WalkDir(root, func(p string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		name, _ := filepath.Rel(root, p)
		name = filepath.ToSlash(name)
		if d.IsDir() {
			if d.Name() == "testdata" || name == "store" || strings.HasPrefix(d.Name(), "_") || strings.HasPrefix(d.Name(), ".") && p != root {
				return filepath.SkipDir
			}
			if _, err := os.Stat(filepath.Join(p, "go.mod")); err == nil && p != root {
				return filepath.SkipDir // a separate module, which users copy
			}
			return nil
		}
		if strings.HasSuffix(name, ".go") {
			text, err := os.ReadFile(p)
			if err != nil {
				return err
			}
			files = append(files, file{name, string(text)})
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func TestSourceFollowsRepositoryRules(t *testing.T) {
	files := house(t)
	if len(files) < 20 {
		t.Fatalf("found only %d files", len(files))
	}
	for _, breach := range untidy(files) {
		t.Error(breach)
	}
}

// Each case is one file. The test puts a package clause and its doc comment before the text.
func TestRepositoryRuleViolationsAreDetected(t *testing.T) {
	for _, c := range []struct {
		title, name, text string
		want              string // "" if the file violates no rule
	}{
		{"a system that follows the rules", "nodes/designs/queue/q.go",
			`import ("time"; "faultlab/nodes"; "faultlab/nodes/raftlog"); const Wait = time.Second // how long it waits`, ""},
		{"a check that reads stalls", "labs/designs/queue/q.go", `var n = len(h.Stalls)`,
			"labs/designs/queue/q.go:3: use Result.Late or package soften instead of Stalls"},
		{"a verdict without a cause", "labs/designs/queue/q.go", `func f() { r.Verdict = history.Undetermined }`,
			"labs/designs/queue/q.go:3: use Result.Because or history.Undecided instead of assigning r.Verdict"},
		{"a warning without a kind", "nodes/designs/queue/q.go", `func (lost) Warning() string { return "" }`,
			"nodes/designs/queue/q.go:3: a warning needs the method WarningKind"},
		{"a system that opens files", "nodes/designs/queue/q.go", `import "os"`, "nodes/designs/queue/q.go:3: a system may not import os"},
		{"a system that renames a forbidden import", "nodes/designs/queue/q.go", `import fine "os/exec"`, "nodes/designs/queue/q.go:3: a system may not import os/exec"},
		{"a system that dials", "nodes/designs/queue/q.go", `import "net/http"`, "nodes/designs/queue/q.go:3: a system may not import net/http"},
		{"a system that imports sync/atomic", "nodes/designs/queue/q.go", `import "sync/atomic"`, "nodes/designs/queue/q.go:3: a system may not import sync/atomic"},
		{"a system that imports context", "nodes/designs/queue/q.go", `import "context"`, "nodes/designs/queue/q.go:3: a system may not import context"},
		{"a system that uses the global generator", "nodes/designs/queue/q.go", `import "math/rand/v2"; var n = rand.IntN(6)`, "nodes/designs/queue/q.go:3: a system may not use rand.IntN"},
		{"a system that takes a generator as a parameter", "nodes/designs/queue/q.go", `import "math/rand/v2"; func f(r *rand.Rand) int { return r.IntN(6) }`, ""},
		{"a system that renames the import of rand", "nodes/designs/queue/q.go", `import dice "math/rand/v2"`, "nodes/designs/queue/q.go:3: a system may not import math/rand/v2"},
		{"a system that uses a mutex", "nodes/designs/queue/q.go", `import "sync"; var m sync.Mutex`, "nodes/designs/queue/q.go:3: a system may not use sync.Mutex"},
		{"a log with a goroutine", "nodes/raftlog/r.go", "func f() {\n\tgo func() {}()\n}", "nodes/raftlog/r.go:4: a system may not start a goroutine"},
		{"a system that reads the clock", "nodes/designs/queue/q.go", `import "time"; var t = time.Now()`, "nodes/designs/queue/q.go:3: a system may not call time.Now: use Env.Now or Env.After"},
		{"a system that uses time.Now as a value", "nodes/designs/queue/q.go", `import "time"; var f = time.Now`, "nodes/designs/queue/q.go:3: a system may not call time.Now: use Env.Now or Env.After"},
		{"a system that renames the import of time", "nodes/designs/queue/q.go", `import t "time"; func f() { t.Sleep(1) }`, "nodes/designs/queue/q.go:3: a system may not call time.Sleep: use Env.Now or Env.After"},
		{"a system with a dot import of time", "nodes/designs/queue/q.go", `import . "time"`, "nodes/designs/queue/q.go:3: a system may not import time as ."},
		{"a test of a system may import any package", "nodes/designs/queue/q_test.go", `import ("os"; "faultlab/nodes/cluster/sim")`, ""},
		{"a runtime may import os and sync", "nodes/cluster/process/p.go", `import ("os"; "sync"; "faultlab/nodes"; "faultlab/nodes/wire")`, ""},

		{"a system that imports its nemesis", "nodes/designs/queue/q.go", `import "faultlab/nemesis"`, "nodes/designs/queue/q.go:3: nodes/designs/queue may not import nemesis"},
		{"a system that imports another system", "nodes/designs/queue/q.go", `import "faultlab/nodes/designs/settlement"`, "nodes/designs/queue/q.go:3: nodes/designs/queue may not import nodes/designs/settlement"},
		{"package nodes imports a system", "nodes/n.go", `import "faultlab/nodes/designs/queue"`, "nodes/n.go:3: nodes may not import nodes/designs/queue"},
		{"a host may open files, lock and read the clock", "nodes/cluster/host/h.go", `import ("os"; "sync"; "time"; "faultlab/nodes/wire"); var t = time.Now()`, ""},
		{"a host that imports a runtime", "nodes/cluster/host/h.go", `import "faultlab/nodes/cluster/sim"`, "nodes/cluster/host/h.go:3: nodes/cluster/host may not import nodes/cluster/sim"},
		{"a host that imports a system", "nodes/cluster/host/h.go", `import "faultlab/nodes/designs/queue"`, "nodes/cluster/host/h.go:3: nodes/cluster/host may not import nodes/designs/queue"},
		{"a system that imports its host", "nodes/designs/queue/q.go", `import "faultlab/nodes/cluster/host"`, "nodes/designs/queue/q.go:3: nodes/designs/queue may not import nodes/cluster/host"},
		{"a runtime that imports labs", "nodes/cluster/sim/s.go", `import "faultlab/labs"`, "nodes/cluster/sim/s.go:3: nodes/cluster/sim may not import labs"},
		{"a lab that imports a runtime", "labs/designs/queue/l.go", `import "faultlab/nodes/cluster/sim"`, "labs/designs/queue/l.go:3: labs/designs/queue may not import nodes/cluster/sim"},
		{"an engine that imports a lab", "labs/l.go", `import "faultlab/labs/designs/queue"`, "labs/l.go:3: labs may not import labs/designs/queue"},
		{"a nemesis that imports the history", "nemesis/n.go", `import "faultlab/checker/history"`, "nemesis/n.go:3: nemesis may not import checker/history"},
		{"a checker that imports nodes", "checker/c.go", `import "faultlab/nodes"`, "checker/c.go:3: checker may not import nodes"},
		{"a history that imports its checkers", "checker/history/h.go", `import "faultlab/checker/txn"`, "checker/history/h.go:3: checker/history may not import checker/txn"},
		{"a report that imports cmd", "labs/tools/report/r.go", `import "faultlab/cmd"`, "labs/tools/report/r.go:3: labs/tools/report may not import cmd"},
		{"a command that imports a lab", "cmd/internal/cli/c.go", `import "faultlab/labs/designs/queue"`, "cmd/internal/cli/c.go:3: cmd/internal/cli may not import labs/designs/queue"},
		{"a command that tests for a compose file", "cmd/internal/cli/c.go", `var b = l.Description != nil`, "cmd/internal/cli/c.go:3: read labs.Traits instead of l.Description != nil"},
		{"a command that tests for a program", "cmd/internal/cli/c.go", `var b = len(o.Program) > 0`, "cmd/internal/cli/c.go:3: read labs.Traits instead of len(o.Program) > 0"},
		{"a nemesis that tests for services", "nemesis/n.go", `var b = d.g.Services == nil`,
			"nemesis/n.go:3: read a policy instead of d.g.Services == nil"},
		{"a nemesis that tests for the simulator", "nemesis/n.go", `var b = !g.Simulated()`,
			"nemesis/n.go:3: read a policy instead of g.Simulated()"},
		{"an engine that tests for services", "labs/l.go", `var b = g.Services != nil`,
			"labs/l.go:3: read a policy instead of g.Services != nil"},
		{"a nemesis that reads a policy", "nemesis/n.go", `var b = g.policy().Dense && !g.services().Images`, ""},
		{"a folder without import rules", "docker/d.go", ``, "docker/d.go:2: the import rules have no row for docker"},

		{"an init function", "checker/c.go", `func init() {}`,
			"checker/c.go:3: init functions are forbidden, because they have hidden effects"},
		{"an init function in a test", "checker/c_test.go", `func init() {}`,
			"checker/c_test.go:3: init functions are forbidden, because they have hidden effects"},
		{"a method named init is allowed", "checker/c.go", `type t int; func (t) init() {}`, ""},
		{"a function without a comment", "checker/c.go", `func F() {}`, "checker/c.go:3: F has no doc comment"},
		{"a method without a comment", "checker/c.go", "// T is.\ntype T[X any] struct{}\nfunc (*T[X]) Do() {}\nfunc (T[X]) String() string { return \"\" }", "checker/c.go:5: Do has no doc comment"},
		{"a type without a comment", "checker/c.go", `type T struct{}`, "checker/c.go:3: T has no doc comment"},
		{"a constant without a comment", "checker/c.go", "const (\n\tA = 1 // is one\n\tB = 2\n)", "checker/c.go:5: B has no doc comment"},
		{"constants that are the values of a type", "checker/c.go", "// T is one of these.\ntype T int\nconst (\n\tA T = iota\n\tB\n)", ""},
		{"constants with one comment for all", "checker/c.go", "// Numbers.\nconst (\n\tA = 1\n\tB = 2\n)", ""},
		{"unexported names need no comment", "checker/c.go", "type t struct{}\nfunc (t) Do() {}\nfunc f() {}", ""},
		{"a file that does not parse", "checker/c.go", "func {", "checker/c.go:3:6: expected 'IDENT', found '{'"},
	} {
		t.Run(c.title, func(t *testing.T) {
			got := strings.Join(untidy([]file{{c.name, "// Package p is for this test.\npackage p\n" + c.text}}), "\n")
			if got != c.want {
				t.Errorf("got the violations %q, want %q", got, c.want)
			}
		})
	}
	t.Run("a package without a doc comment", func(t *testing.T) {
		got := untidy([]file{{"checker/a.go", "package checker"}, {"checker/b.go", "package checker"}, {"nemesis/a.go", "package nemesis"}, {"nemesis/b.go", "// Package nemesis harms.\npackage nemesis"}})
		if want := []string{"checker: the package has no doc comment"}; !slices.Equal(got, want) {
			t.Errorf("got the violations %q, want %q", got, want)
		}
	})
	t.Run("a package with a generic name", func(t *testing.T) {
		got := untidy([]file{{"checker/util.go", "// Package util helps.\npackage util"}})
		if want := []string{"checker/util.go:2: the package name util does not state a purpose"}; !slices.Equal(got, want) {
			t.Errorf("got the violations %q, want %q", got, want)
		}
	})
}
