package output

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"faultlab/cmd/internal/escape"
	"faultlab/cmd/internal/terminal"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim"
)

// This file has the lines that only a run of simulated Go programs prints.

const (
	maxStackFrames = 6 // of a crash, without --verbose
	maxStackGroups = 8 // of one machine, without --verbose
)

// stackOf returns the stack trace of the node failure named in the run's verdict reason, or "" if there is none.
func stackOf(run *labs.Run) string {
	if len(run.Broken) == 0 {
		return ""
	}
	return run.Broken[max(0, slices.IndexFunc(run.Broken, func(b *nodes.Broken) bool { return !b.Excused() }))].Stack
}

// stack prints a goroutine's stack, with one line for each of its first frames. A data race has two stacks.
func (p *printer) stack(stack string, verbose bool) {
	if first, rest, isRace := strings.Cut(stack, "\nearlier "); isRace {
		heading, second, _ := strings.Cut(rest, "\n")
		p.stack(first, verbose)
		p.Line("earlier " + escape.Line(heading))
		stack = second
	}
	lines := strings.Split(strings.TrimSpace(stack), "\n")
	frames, most := len(lines)/2, p.limit(maxStackFrames, 3)
	for i := range frames {
		if i == most && frames > most+1 && !verbose {
			p.Line(fmt.Sprintf("  and %s, see --verbose or the report", plural.Count(frames-most, "more frame")))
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
	if name, room := []rune(function), max(p.Screen.Width-len(prefix)-len(line), 12); len(name) > room {
		function = "..." + string(name[len(name)-room+3:])
	}
	p.Line(prefix + function + line)
}

// PrintGoroutines prints the goroutines of simulated machines as text, unless the Writer is quiet.
func (o *Writer) PrintGoroutines(dumps []gosim.Dump) error {
	if o.Quiet {
		return nil
	}
	p := newPrinter(o.stdout, o.screen)
	for _, dump := range dumps {
		p.Line("")
		p.goroutines(dump, o.Verbose)
	}
	p.Line("")
	return p.Err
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
		p.Line(string(dump.Machine) + ": not running")
		return
	}
	p.Line(string(dump.Machine) + ": " + plural.Count(total, "goroutine"))
	if !verbose {
		groups = groups[:min(len(groups), maxStackGroups)]
	}
	for _, g := range groups {
		states = max(states, len(g.State))
	}
	for _, g := range groups {
		if total -= g.Count; verbose {
			p.Line(fmt.Sprintf("%s in state %s:", plural.Count(g.Count, "goroutine"), g.State))
			p.stack(g.Stack, true)
		} else {
			p.frame(fmt.Sprintf("%5d  %s  ", g.Count, terminal.Pad(g.State, states)), g.Function, g.Line)
		}
	}
	if total > 0 {
		p.Line(fmt.Sprintf("%5d  others; --verbose shows all stacks", total))
	}
}
