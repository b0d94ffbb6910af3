// Package overlay makes the files with which go build -overlay turns a program into a client of the simulator. The
// program gets one thread, a virtual clock and a seeded scheduler, and sends its system calls to lab.
//
// The changes keep the line numbers of the standard library, so stack traces match its source.
package overlay

import (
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

//go:embed _guest/*.go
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

// Files returns the overlay for a standard library: the new text of each file by its path below GOROOT/src, or "" for a
// file that is removed. An error means that the overlay does not fit this release of Go. The parameter specialized says
// whether the toolchain may use allocators that are specialized by size.
func Files(src fs.FS, specialized bool) (map[string]string, error) {
	files := map[string]string{}
	edit := func(name string, change func(string) (string, error)) error {
		text, edited := files[name]
		if !edited {
			original, err := fs.ReadFile(src, name)
			if err != nil {
				return err
			}
			text = strings.ReplaceAll(string(original), "\r\n", "\n")
		}
		text, err := change(text)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		files[name] = text
		return nil
	}
	for _, p := range append(prologues(), mallocPrologue(specialized)) {
		if err := edit(p.file, p.apply); err != nil {
			return nil, err
		}
	}
	if specialized {
		if err := edit(allocatorFile, hookAllocators); err != nil {
			return nil, err
		}
	}
	for _, r := range replacements() {
		if err := edit(r.file, r.apply); err != nil {
			return nil, err
		}
	}
	for _, name := range removed() {
		if err := edit(name, func(string) (string, error) { return "", nil }); err != nil {
			return nil, err
		}
	}
	for _, name := range atomicFiles() {
		if err := edit(name, defineAtomics); err != nil {
			return nil, err
		}
	}
	addPoints(files)
	return files, addGuest(files)
}

// addGuest adds the files from _guest, which the standard library does not have, to an overlay.
func addGuest(files map[string]string) error {
	entries, err := guest.ReadDir("_guest")
	if err != nil {
		return err
	}
	for _, e := range entries {
		text, err := guest.ReadFile("_guest/" + e.Name())
		if err != nil {
			return err
		}
		files["runtime/lab_"+e.Name()] = string(text)
	}
	files["runtime/lab_notice.go"] = fmt.Sprintf("package runtime\n\nconst labNotice = %q\n", Notice(abi.Version))
	files["internal/runtime/syscall/linux/lab.go"] = strings.Replace(abi.Source, "package abi", "package linux", 1)
	files["syscall/lab_amd64.go"] = "package syscall\n\nconst labFork = SYS_FORK\n"
	files["syscall/lab_arm64.go"] = "package syscall\n\nconst labFork = SYS_CLONE\n"
	for name, declaration := range declarations() {
		files[name+"/lab.go"] = fmt.Sprintf("package %s\n\nimport _ \"unsafe\"\n\n//go:linkname %s\n%s\n",
			path.Base(name), declaration[len("func "):strings.IndexByte(declaration, '(')], declaration)
	}
	return nil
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
