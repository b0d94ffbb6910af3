package gosim

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/nodes/cluster/gosim/internal/abi"
	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// This file reads what the runtime of a test binary reports about its goroutines.

// A Switch is a period in which one goroutine ran.
type Switch struct {
	At        time.Duration // since the start of the machine
	Goroutine uint64
	From, To  StackGroup // To is zero if the goroutine ended, or ran until the failure
}

// readReports copies the reports of a process that waits for lab. boot is the monotonic time of the machine's start.
func (e *TestExit) readReports(p *kernel.Process, boot time.Duration) {
	if p.Real.Shared == nil { // the real process has failed
		return
	}
	test, tables := &p.Real.Shared.Test, functionTables{}
	describe := func(g abi.Goroutine) StackGroup {
		group, _ := parseGoroutine(tables.traceback(p, g))
		return group
	}
	e.ProposedStall, e.Stalled = test.Proposed, describe(test.Stalled)
	var leaks strings.Builder
	for _, g := range test.Leaks[:min(int(test.LeakCount), len(test.Leaks))] {
		leaks.WriteString(tables.traceback(p, g) + "\n")
	}
	e.Leaks, e.LeakCount = Dump{Text: leaks.String()}.Groups(), int(test.LeakCount)
	e.Undecided = int(test.Undecided)
	for count, i := int(test.SwitchCount), max(0, int(test.SwitchCount)-len(test.Switches)); i < count; i++ {
		s := test.Switches[i%len(test.Switches)]
		e.Switches = append(e.Switches, Switch{time.Duration(s.At) - boot, s.From.ID, describe(s.From), describe(s.To)})
	}
}

// traceback returns a goroutine's stack as Go prints it, or "" for the zero value. It omits the innermost calls in the
// standard library.
func (tables functionTables) traceback(p *kernel.Process, g abi.Goroutine) string {
	if g.ID == 0 {
		return ""
	}
	frames := tables.describe(p, g.Stack)
	isStandard := func(f frame) bool {
		first, _, _ := strings.Cut(f.file, "/") // the module's own files have absolute paths
		return !strings.Contains(first, ".") && first != ""
	}
	frames = frames[max(0, slices.IndexFunc(frames, func(f frame) bool { return !isStandard(f) })):]
	out := fmt.Sprintf("goroutine %d [%s]:\n", g.ID, cmp.Or(strings.TrimRight(string(g.State[:]), "\x00"), "runnable"))
	add := func(prefix string, f frame) {
		// The wrapper of a go statement is the only frame of the module if the statement calls the standard library.
		if f.function != "runtime.goexit" && (!strings.Contains(f.function, ".gowrap") || slices.Index(frames, f) == 0) {
			out += fmt.Sprintf("%s%s\n\t%s:%d\n", prefix, f.function, f.file, f.line)
		}
	}
	for _, f := range frames {
		add("", f)
	}
	if creator := tables.describe(p, abi.Stack{g.Creator}); len(creator) > 0 {
		add("created by ", creator[0])
	}
	return out
}
