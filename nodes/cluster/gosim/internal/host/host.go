// Package host runs a program that "lab build" compiled as a real, confined process. The program may be hostile. The
// process runs in turns: a turn lasts from when lab resumes the process until the process returns control. The package
// does not interpret the program's system calls. It works only on Linux on amd64 or arm64.
package host

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"faultlab/nodes/cluster/gosim/internal/abi"
)

// ErrUnsupported is the error on a machine that cannot run the programs.
var ErrUnsupported = errors.New("the simulator runs Go programs only on Linux on amd64 or arm64")

// DefaultSpinLimit is the default of Options.SpinLimit.
const DefaultSpinLimit = 5 * time.Second

// Options describe a process.
type Options struct {
	Path      string
	Args, Env []string
	Memory    int64 // the limit of the heap, in bytes

	// Prepare initializes the shared memory before the program first runs.
	Prepare func(*abi.Shared)
}

// Limits bound how long any process of a [Core] may run before it returns control to lab.
type Limits struct {
	SpinLimit time.Duration   // the CPU time that one turn may take; 0 means DefaultSpinLimit
	Context   context.Context // a turn is abandoned when it ends; may be nil
}

// A Spinning is the error for a process that exceeded its CPU time limit without returning control to lab. The process
// has ended.
type Spinning struct {
	Limit time.Duration
	Stack string // as the Go runtime prints it for SIGQUIT
}

func (s *Spinning) Error() string {
	return "no allocation, lock or system call in " + s.Limit.String() + " of CPU time"
}

// A Vanished is the error for a process that ended itself without telling lab.
type Vanished struct {
	How    string // a clause such as "the real process ended with status 3"
	Output string // what it wrote to its real standard error
}

// Error returns one line, which quotes the start of the output.
func (v *Vanished) Error() string {
	first, _, _ := strings.Cut(strings.TrimSpace(v.Output), "\n")
	if first == "" {
		return v.How
	}
	return fmt.Sprintf("%s, after it printed %.200q", v.How, first)
}

// A Limit is the error for a limit of the simulator that a program has reached. It is a clause such as "it made too many
// mappings".
type Limit string

func (l Limit) Error() string { return string(l) }

// A Window is memory that both lab and a process have mapped.
type Window struct {
	Address uint64 // in the process
	Data    []byte
	offset  int64 // in the shared file
}

// CPUModel returns the name and the model numbers of the real processor, or "" if they are not known.
func CPUModel() string {
	text, err := os.ReadFile("/proc/cpuinfo")
	if err != nil {
		return ""
	}
	first, _, _ := strings.Cut(string(text), "\n\n")
	fields := map[string]string{}
	for line := range strings.Lines(first) {
		name, value, _ := strings.Cut(line, ":")
		fields[strings.TrimSpace(name)] = strings.TrimSpace(value)
	}
	if abi.Arch == "arm64" {
		return fmt.Sprintf("arm64, implementer %s, part %s, pages of %d KiB",
			fields["CPU implementer"], fields["CPU part"], os.Getpagesize()>>10)
	}
	return fmt.Sprintf("%s, family %s, model %s", fields["model name"], fields["cpu family"], fields["model"])
}
