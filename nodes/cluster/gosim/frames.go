package gosim

import (
	"bytes"
	"strings"

	"faultlab/nodes/cluster/gosim/internal/abi"
	"faultlab/nodes/cluster/gosim/internal/funcnames"
	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// This file resolves the stacks that Go programs report.

// A frame is one function of a stack. Its texts are safe to print.
type frame struct {
	function, file string // the function has "[...]" in place of type arguments
	line           uint32
	reported       string // the function as the program reports it: with type arguments, and perhaps cut
}

// functionTables caches the tables of executables by their paths.
type functionTables map[string]funcnames.Table

// describe returns the frames of a stack of a process. The program cuts a long name, and type arguments make names long.
// describe reads such a name from the executable, because a change to the program's runtime would give each seed another
// schedule.
func (tables functionTables) describe(p *kernel.Process, stack abi.Stack) (frames []frame) {
	var names []string // by frame; nil until a name is cut
	for i, f := range p.Real.Describe(stack) {
		text, _, whole := bytes.Cut(f.Function[:], []byte{0})
		name := string(text)
		if !whole && names == nil {
			names = tables.names(p.Program.Path, stack)
		}
		if i < len(names) && strings.HasPrefix(names[i], name) {
			name = names[i]
		}
		function := printable([]byte(funcnames.Short(name)))
		frames = append(frames, frame{function, printable(f.File[:]), f.Line, printable(text)})
	}
	return frames
}

// names returns the whole name of each frame of a stack.
func (tables functionTables) names(program string, stack abi.Stack) (names []string) {
	if _, read := tables[program]; !read {
		tables[program] = funcnames.Read(program)
	}
	for _, address := range stack {
		if address != 0 {
			names = append(names, tables[program].At(uint64(address)-1)...)
		}
	}
	return names
}
