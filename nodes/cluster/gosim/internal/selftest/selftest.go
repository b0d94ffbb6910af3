// Package selftest has the source of a program that observes the effects of the overlay from inside the simulator.
package selftest

import (
	"embed"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

//go:embed _program/*.go
var program embed.FS

// WriteSource creates a folder with the program's Go files.
func WriteSource(dir string) error {
	files, err := fs.Sub(program, "_program")
	if err != nil {
		return err
	}
	if err := os.CopyFS(dir, files); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, "generated.go"), []byte(generated()), 0o666)
}

// generated returns a file with an operation for each size of allocation and for each atomic function. Generic code could
// not replace it, because the compiler chooses an allocator or an intrinsic only for a type that it knows.
func generated() string {
	var rows strings.Builder
	add := func(cost, format string, args ...any) {
		statement := fmt.Sprintf(format, args...)
		fmt.Fprintf(&rows, "\t{%q, %s, func(f *fixture) { %s }},\n", strings.TrimPrefix(statement, "sink = "), cost, statement)
	}
	const word, largestTiny, largestWithoutHeader, large = 8, 15, 512, 64 << 10
	for size := 1; size <= large; size++ {
		isPowerOfTwo := size&(size-1) == 0
		ofWords := size%word == 0 && (size <= largestWithoutHeader || isPowerOfTwo)
		if ofWords || size <= largestTiny {
			add("step", "sink = new([%d]byte)", size)
		}
		if ofWords {
			add("step", "sink = new([%d]*int)", size/word)
		}
	}
	for _, kind := range []string{"Int32", "Int64", "Uint32", "Uint64", "Uintptr"} {
		for _, call := range []string{"Load()", "Store(1)", "Swap(1)", "CompareAndSwap(0, 1)", "Add(1)", "And(1)", "Or(1)"} {
			name, arguments, _ := strings.Cut(call, "(")
			add("2 * point", "atomic.%s%s(&f.plain%[2]s, %s", name, kind, arguments)
			add("2 * point", "f.atomic%s.%s", kind, call)
		}
	}
	return "package main\n\nimport \"sync/atomic\"\n\nvar generated = []operation{\n" + rows.String() + "}\n"
}
