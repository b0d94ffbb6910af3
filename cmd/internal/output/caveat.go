package output

import (
	"fmt"
	"slices"
	"strings"

	"faultlab/cmd/internal/escape"
	"faultlab/labs"
	"faultlab/nodes/cluster/gosim"
)

// This file prints the system calls that the programs of a run used and that the simulator lacks.

const (
	maxUnsupported = 8 // names in a caveat, without --verbose

	confirmAdvice = "To confirm a failure on a real kernel, repeat its run, and then use lab replay --on docker, " +
		"or --on process for the program of --bin."
)

// unsupportedOf returns the sorted names of a run's unsupported calls.
func unsupportedOf(run *labs.Run) []string {
	names := run.Unsupported()
	if run.History == nil {
		return names
	}
	for _, e := range run.History.Events { // earlier versions saved only these events
		if u, is := e.Event.(gosim.Unsupported); is {
			names = append(names, u.What)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

func (r Set) unsupported() []string {
	if r.Set.Sum == nil {
		return nil
	}
	return r.Set.Sum.Unsupported
}

// describeCalls returns a clause with the names of unsupported calls.
func describeCalls(names []string, all bool) string {
	more := ""
	if n := len(names) - maxUnsupported; n > 0 && !all {
		names, more = names[:maxUnsupported], fmt.Sprintf("; and %d more, see --verbose", n)
	}
	return "the simulator does not support these calls: " + strings.Join(names, "; ") + more
}

// caveat prints the names of unsupported calls, if there are any.
func (p *printer) caveat(names []string, verbose bool) {
	if len(names) > 0 {
		p.Text("caveat: " + describeCalls(names, verbose))
	}
}

// caveat prints the names of unsupported calls, if there are any. After a failure, it also says how to confirm that.
func (p *markdownPage) caveat(names []string, failed bool) {
	if len(names) == 0 {
		return
	}
	text := "Caveat: " + describeCalls(names, false) + "."
	if failed {
		text += " " + confirmAdvice
	}
	p.Line("")
	p.Line(escape.Markdown(text))
}

// doubtedRuns says how many of the unknown runs have a doubted failure.
func doubtedRuns(n int) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprintf(" (%d with a doubted failure)", n)
}
