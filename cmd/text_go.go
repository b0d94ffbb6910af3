package cmd

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"sync"

	"faultlab/checker/history"
	"faultlab/cmd/internal/escape"
	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim"
)

// This file has the lines that only a run of simulated Go programs prints.

const (
	maxStackFrames = 6 // of a crash, without --verbose
	maxStackGroups = 8 // of one machine, without --verbose
	maxUnsupported = 8 // names in a line
)

// stackOf returns the stack of the node failure that the reason of a run names, or "".
func stackOf(run *labs.Run) string {
	if len(run.Broken) == 0 {
		return ""
	}
	return run.Broken[max(0, slices.IndexFunc(run.Broken, func(b *nodes.Broken) bool { return !b.Excused() }))].Stack
}

// stack prints a goroutine's stack, with one line for each of its first frames.
func (p *printer) stack(stack string, verbose bool) {
	lines := strings.Split(strings.TrimSpace(stack), "\n")
	frames, most := len(lines)/2, p.most(maxStackFrames, 3)
	for i := range frames {
		if i == most && frames > most+1 && !verbose {
			p.line(fmt.Sprintf("  and %s, see --verbose or the report", count(frames-most, "more frame")))
			return
		}
		p.frame("  ", lines[2*i], path.Base(strings.TrimSpace(lines[2*i+1])))
	}
}

// frame prints a function with its position, in one line.
func (p *printer) frame(prefix, function, line string) {
	function, line = escape.Line(function), escape.Line(" ("+line+")")
	if slash := strings.LastIndexByte(function, '/'); slash >= 0 { // the import path adds little to the package's name
		function = function[:strings.LastIndexByte(function[:slash], ' ')+1] + function[slash+1:]
	}
	if name, room := []rune(function), max(p.s.width-len(prefix)-len(line), 12); len(name) > room {
		function = "..." + string(name[len(name)-room+3:])
	}
	p.line(prefix + function + line)
}

// goroutines prints the goroutines of a machine. Without verbose, it merges the stacks that wait at the same line.
func (p *printer) goroutines(dump gosim.Dump, verbose bool) {
	var groups []gosim.StackGroup
	total, states := 0, 0
	for _, g := range dump.Groups() {
		total += g.Count
		same := func(o gosim.StackGroup) bool {
			return o.State == g.State && o.Function == g.Function && o.Line == g.Line
		}
		if i := slices.IndexFunc(groups, same); i >= 0 && !verbose {
			groups[i].Count += g.Count
		} else {
			groups = append(groups, g)
		}
	}
	if !dump.Running {
		p.line(string(dump.Machine) + ifDown(dump))
		return
	}
	p.line(string(dump.Machine) + ": " + count(total, "goroutine"))
	if !verbose {
		groups = groups[:min(len(groups), maxStackGroups)]
	}
	for _, g := range groups {
		states = max(states, len(g.State))
	}
	for _, g := range groups {
		if total -= g.Count; verbose {
			p.line(fmt.Sprintf("%s in state %s:", count(g.Count, "goroutine"), g.State))
			p.stack(g.Stack, true)
		} else {
			p.frame(fmt.Sprintf("%5d  %s  ", g.Count, pad(g.State, states)), g.Function, g.Line)
		}
	}
	if total > 0 {
		p.line(fmt.Sprintf("%5d  others; --verbose shows all stacks", total))
	}
}

// unsupportedOf returns the calls and features that the programs of a run used and that the simulator lacks.
func unsupportedOf(h *history.History) (names []string) {
	for _, e := range h.Events {
		if u, is := e.Event.(gosim.Unsupported); is {
			names = append(names, u.What)
		}
	}
	return names
}

// unsupported prints the names of unsupported calls, if there are any.
func (p *printer) unsupported(names []string, verbose bool) {
	names, more := slices.Compact(slices.Sorted(slices.Values(names))), ""
	if n := len(names) - maxUnsupported; n > 0 && !verbose {
		names, more = names[:maxUnsupported], fmt.Sprintf("; and %d more, see --verbose", n)
	}
	if len(names) > 0 {
		p.text("warning: the simulator does not support these calls, so they failed: " + strings.Join(names, "; ") + more)
	}
}

// goFindings collects from the runs of a set what labs.Set does not hold. It is safe for concurrent use.
type goFindings struct {
	mu          sync.Mutex
	unsupported []string
	failed      bool   // a run has failed
	seed        uint64 // the lowest that failed
	stack       string // of that run's crash, if any

	diagnostics *labs.Diagnostics // of that run; may be nil
}

func (f *goFindings) add(run *labs.Run) {
	names := unsupportedOf(run.History)
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, name := range names {
		if !slices.Contains(f.unsupported, name) {
			f.unsupported = append(f.unsupported, name)
		}
	}
	if seed := run.Options.Seed; run.Verdict == history.Fail && (!f.failed || seed < f.seed) {
		f.failed, f.seed, f.stack, f.diagnostics = true, seed, stackOf(run), run.Diagnostics
	}
}
