package output

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"faultlab/checker/history"
	"faultlab/cmd/internal/escape"
	"faultlab/cmd/internal/terminal"
	"faultlab/internal/errorcount"
	"faultlab/labs"
	"faultlab/nodes/cluster/docker"
	"faultlab/nodes/cluster/gosim"
)

// This file has the lines that only a run of a compose file prints.

const (
	manyErrors    = 20 // errors are listed if at least 5% of the operations have one
	maxErrorKinds = 3
	maxWarnings   = 2
)

// A warningEvent is an event that the summary of a run shows as a warning.
type warningEvent interface{ Warning() string }

// warnings prints the services whose durability was not tested, and server events that no fault caused, such as an
// unexpected exit.
func (p *printer) warnings(h *history.History, verbose bool) {
	var unwritten, repairs, others []string
	for _, e := range h.Events {
		switch w := e.Event.(type) {
		case gosim.Unsupported: // they have a line of their own
		case docker.Unwritten:
			unwritten = append(unwritten, "warning: "+e.Node+" "+w.Warning())
		case warningEvent:
			line := fmt.Sprintf("warning: at %.1f s, %s", e.At.Seconds(), strings.TrimSpace(e.Node+" "+w.Warning()))
			exit, isExit := w.(docker.Exited)
			if e.Node == "" { // many exits precede a repair, and must not hide it
				repairs = append(repairs, line)
			} else if !isExit || exit.Summary() != "" {
				others = append(others, line)
			}
		}
	}
	p.firstWarnings(unwritten, verbose)
	p.firstWarnings(others, verbose)
	p.firstWarnings(repairs, verbose)
}

// warningLines returns a line for each entry of labs.Sum.Warnings.
func warningLines(warnings map[string]int) (lines []string) {
	for _, text := range slices.Sorted(maps.Keys(warnings)) {
		lines = append(lines, fmt.Sprintf("warning: in %d of the runs, %s", warnings[text], text))
	}
	return lines
}

func (p *printer) firstWarnings(lines []string, verbose bool) {
	if most := p.limit(maxWarnings, 1); len(lines) > most && !verbose {
		lines[most-1] += fmt.Sprintf(" (the report has %d more)", len(lines)-most)
		lines = lines[:most]
	}
	for _, line := range lines {
		p.Text(line)
	}
}

// commonErrors returns the errors of the operations with that outcome, the most frequent first, and their total.
func commonErrors(ops []history.Op, outcome history.Outcome) (kinds errorcount.Table, total int) {
	var failures []*history.Op
	for i := range ops {
		if op := &ops[i]; op.Outcome == outcome && (op.Out == nil || errorcount.IsError(op)) {
			failures = append(failures, op)
		}
	}
	return errorcount.Of(failures).Overall(), len(failures)
}

// clientErrors prints the most common causes of unknown outcomes, if there are many. If the run is inconclusive for
// lack of successes and most operations failed, it prints the causes of the failures.
func (p *printer) clientErrors(run *labs.Run, verbose bool) {
	ops, heading := run.History.Ops, "unknown outcomes"
	kinds, total := commonErrors(ops, history.Unknown)
	if failures, n := commonErrors(ops, history.Failed); run.Verdict == history.Undetermined && 2*n > len(ops) {
		kinds, total, heading = failures, n, "failed operations"
	}
	if total == 0 || total*manyErrors < len(ops) && !verbose {
		return
	}
	p.Line("most common causes of " + heading + ":")
	digits := len(fmt.Sprint(kinds[0].Times))
	for _, k := range kinds[:min(len(kinds), p.limit(maxErrorKinds, 2))] {
		room := p.Screen.Width - digits - 4
		lines := terminal.Wrap(k.Text, room)
		if len(lines) > 1 && !verbose {
			lines = []string{elided(k.Text, room)}
		}
		for i, line := range lines {
			if i == 0 {
				p.Line(fmt.Sprintf("  %*d  %s", digits, k.Times, line))
			} else {
				p.Line(strings.Repeat(" ", digits+4) + line)
			}
		}
	}
}

// elided shortens a message to width columns. It keeps both ends, because drivers put the type first and the cause
// last.
func elided(text string, width int) string {
	head := terminal.Wrap(text, (width-5)*3/5)[0]
	words, tail := strings.Fields(escape.Line(text)), ""
	for _, word := range slices.Backward(words) {
		if utf8.RuneCountInString(head+" ... "+word+tail) > width {
			break
		}
		tail = " " + word + tail
	}
	return head + " ..." + tail
}
