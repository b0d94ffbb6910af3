package overlay

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"regexp"
	"slices"
	"strings"
)

// This file turns the operations of sync/atomic into synchronization points; see _guest/points.go.

// The compiler replaces a call of an atomic function with an instruction, even if the function has a body. These flags of
// the compiler keep the calls. The rest of the standard library needs its intrinsics, and is compiled without the flags.
const (
	// ProgramFlags are for the packages outside the standard library.
	ProgramFlags = "-d=ssa/intrinsics/off"
	// AtomicFlags are for sync/atomic. -l=4 keeps its methods as cheap to inline as they are with intrinsics.
	AtomicFlags = ProgramFlags + " -l=4"
)

// atomicFiles returns the files that declare the functions of sync/atomic.
func atomicFiles() []string { return []string{"sync/atomic/doc.go", "sync/atomic/doc_64.go"} }

// defineAtomics gives a body to each function in one of the atomicFiles. Like the assembly that it replaces, the function
// needs no stack check, and other packages may link to it. For the race detector, each function also
// gets a twin that is no intrinsic; see [editor.addRace].
func defineAtomics(text string, race bool) (string, error) {
	text = regexp.MustCompile(`(?m)^//go:(noescape|linkname.*)\n`).ReplaceAllString(text, "")
	imported := map[bool]string{false: "_", true: "labUnsafe"}[race]
	text = strings.Replace(text, "\npackage atomic\n", "\npackage atomic; import "+imported+" \"unsafe\"\n", 1)
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, "", text, parser.SkipObjectResolution)
	if err != nil {
		return "", err
	}
	for _, d := range slices.Backward(file.Decls) {
		f, ok := d.(*ast.FuncDecl)
		if !ok {
			continue
		}
		operation := atomicOperation(f.Name.Name)
		if operation == "" || f.Body != nil {
			return "", fmt.Errorf("the function %s is unknown", f.Name.Name)
		}
		start, end := positions.Position(f.Pos()).Offset, positions.Position(f.End()).Offset
		const directives = "//go:nosplit\n//go:noinline\n"
		body := "labPoint(); " + operation + "; labPoint()"
		if race {
			const point = "if own { labPoint() }"
			body = strings.Join([]string{"own := labProgramCalls()", point, operation, atomicEvent(f.Name.Name), point}, "; ")
		}
		definition := text[start:end] + " { " + body + "; return }"
		text = text[:start] + "//go:linkname " + f.Name.Name + "\n" + directives + definition + text[end:]
		if race {
			text += "\n" + directives + strings.Replace(definition, "func ", "func "+twinPrefix, 1) + "\n"
		}
	}
	return text, nil
}

// atomicOperation returns the statements of an atomic function, or "" for an unknown name. Plain statements are atomic,
// because the program has one thread and no asynchronous preemption.
func atomicOperation(function string) string {
	for prefix, statements := range map[string]string{
		"Load":           "val = *addr",
		"Store":          "*addr = val",
		"Swap":           "old, *addr = *addr, new",
		"CompareAndSwap": "if swapped = *addr == old; swapped { *addr = new }",
		"Add":            "*addr += delta; new = *addr",
		"And":            "old = *addr; *addr &= mask",
		"Or":             "old = *addr; *addr |= mask",
	} {
		if strings.HasPrefix(function, prefix) {
			return statements
		}
	}
	return ""
}

// addPoints declares the runtime's labPoint in the packages that call it.
func addPoints(files map[string]string) {
	const declaration = "\n\nimport _ \"unsafe\"\n\n//go:linkname labPoint runtime.labPoint\nfunc labPoint()\n"
	files["sync/lab_points.go"] = "package sync" + declaration
	files["internal/sync/lab_points.go"] = "package sync" + declaration
	files["sync/atomic/lab_points.go"] = "package atomic" + declaration + `
// Without assembly in the package, a function that has no body needs this directive.
//
//go:linkname runtime_procPin
//go:linkname runtime_procUnpin

// labOperation is a point in a frame of its own, like the points of the atomic functions.
//
//go:nosplit
//go:noinline
func labOperation() { labPoint() }
`
}
