// Package overlay makes the files with which go build -overlay turns a program into a client of the simulator. The
// program gets one thread, a virtual clock and a seeded scheduler, and sends its system calls to lab.
//
// The changes keep the line numbers of the standard library, so stack traces match its source.
package overlay

import (
	"cmp"
	"embed"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"strconv"
	"strings"

	"faultlab/nodes/cluster/gosim/internal/abi"
)

//go:embed _guest/*.go _race/*.go _tests/*.go
var guest embed.FS

// Notice returns the text that a program prints if it is started outside the simulator. Each program that lab build made
// contains it, and so it also identifies the program's abi.Version.
func Notice(version int) string {
	return NoticePrefix() + strconv.Itoa(version) + "). It runs only in lab's simulator.\n"
}

// NoticePrefix returns the part of Notice that precedes the version. It is computed so that lab itself does not contain it.
func NoticePrefix() string {
	return strings.Join([]string{"This program was made by", "lab build", "(interface "}, " ")
}

// Options select the parts of an overlay.
type Options struct {
	Tests bool // the program is a test binary; see tests.go
	Race  bool // the program has the race detector; see race.go
}

// Files returns the overlay for a standard library: the new text of each file by its path below GOROOT/src, or "" for a
// file that is removed. An error means that the overlay does not fit this release of Go.
func Files(src fs.FS, o Options) (map[string]string, error) {
	e := &editor{src: src, files: map[string]string{}}
	e.patch(append(prologues(), mallocPrologue()), replacements())
	e.edit(allocatorFile, hookAllocators)
	e.remove(removed()...)
	for _, name := range atomicFiles() {
		e.edit(name, func(text string) (string, error) { return defineAtomics(text, o.Race) })
	}
	addPoints(e.files)
	e.addGuest()
	if o.Tests || o.Race { // so that all builds with -race share one compiled standard library
		e.addTests()
		e.addPolicies(o.Race)
	}
	if o.Race {
		e.addRace()
	}
	return e.files, e.err
}

// An editor collects the files of an overlay. It keeps the first error.
type editor struct {
	src   fs.FS
	files map[string]string
	err   error
}

func (e *editor) edit(name string, change func(string) (string, error)) {
	text, edited := e.files[name]
	if !edited {
		original, err := fs.ReadFile(e.src, name)
		text, e.err = strings.ReplaceAll(string(original), "\r\n", "\n"), cmp.Or(e.err, err)
	}
	text, err := change(text)
	if err != nil {
		e.err = cmp.Or(e.err, fmt.Errorf("%s: %w", name, err))
	}
	e.files[name] = text
}

func (e *editor) patch(prologues []prologue, replacements []replacement) {
	for _, p := range prologues {
		e.edit(p.file, p.apply)
	}
	for _, r := range replacements {
		e.edit(r.file, r.apply)
	}
}

func (e *editor) remove(names ...string) {
	for _, name := range names {
		e.edit(name, func(string) (string, error) { return "", nil })
	}
}

// addToRuntime adds the files of an embedded folder to package runtime.
func (e *editor) addToRuntime(folder string) {
	entries, _ := guest.ReadDir(folder) // embedded files have no errors
	for _, entry := range entries {
		text, _ := guest.ReadFile(folder + "/" + entry.Name())
		e.files["runtime/lab_"+entry.Name()] = string(text)
	}
}

// link declares functions of the runtime in a package, in a file with the given name.
func (e *editor) link(folder, name string, signatures ...string) {
	text := "package " + path.Base(folder) + "\n\nimport _ \"unsafe\"\n"
	for _, signature := range signatures {
		function, _, _ := strings.Cut(signature, "(")
		text += fmt.Sprintf("\n//go:linkname %s runtime.%[1]s\nfunc %s\n", function, signature)
	}
	e.files[folder+"/"+name] = text
}

// addGuest adds the files from _guest, which the standard library does not have, to an overlay.
func (e *editor) addGuest() {
	e.addToRuntime("_guest")
	files := e.files
	files["runtime/lab_notice.go"] = fmt.Sprintf("package runtime\n\nconst labNotice = %q\n", Notice(abi.Version))
	files["internal/runtime/syscall/linux/lab.go"] = strings.Replace(abi.Source, "package abi", "package linux", 1)
	files["syscall/lab_amd64.go"] = "package syscall\n\nconst labFork = SYS_FORK\n"
	files["syscall/lab_arm64.go"] = "package syscall\n\nconst labFork = SYS_CLONE\n"
	for name, declaration := range declarations() {
		files[name+"/lab.go"] = fmt.Sprintf("package %s\n\nimport _ \"unsafe\"\n\n//go:linkname %s\n%s\n",
			path.Base(name), declaration[len("func "):strings.IndexByte(declaration, '(')], declaration)
	}
}

func (p prologue) apply(text string) (string, error) {
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, p.file, text, parser.SkipObjectResolution)
	if err != nil {
		return "", err
	}
	for _, d := range file.Decls {
		if f, ok := d.(*ast.FuncDecl); ok && f.Body != nil && functionName(f) == p.function {
			at := positions.Position(f.Body.Lbrace).Offset + 1
			return text[:at] + " " + p.code + ";" + text[at:], nil
		}
	}
	return "", fmt.Errorf("there is no function %s", p.function)
}

func functionName(f *ast.FuncDecl) string {
	if f.Recv == nil {
		return f.Name.Name
	}
	receiver := f.Recv.List[0].Type
	if pointer, ok := receiver.(*ast.StarExpr); ok {
		receiver = pointer.X
	}
	return fmt.Sprint(receiver, ".", f.Name.Name)
}

func (r replacement) apply(text string) (string, error) {
	if n := strings.Count(text, r.old); n != 1 {
		return "", fmt.Errorf("%q occurs %d times", r.old, n)
	}
	return strings.Replace(text, r.old, r.new, 1), nil
}
