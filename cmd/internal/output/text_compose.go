package output

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"faultlab/checker/history"
	"faultlab/cmd/internal/escape"
	"faultlab/cmd/internal/terminal"
	"faultlab/internal/errorcount"
	"faultlab/labs"
)

// This file has the lines that only a run of a compose file prints.

const (
	manyErrors    = 20 // errors are listed if at least 5% of the operations have one
	maxErrorKinds = 3
)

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
