package output

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"faultlab/cmd/internal/escape"
	"faultlab/internal/errorcount"
	"faultlab/internal/policy"
	"faultlab/internal/warning"
	"faultlab/labs"
	"faultlab/nodes/cluster/docker"
	"faultlab/nodes/cluster/gosim"
)

// This file prints the warnings of a run, a multi-seed run and a campaign.

const (
	maxEventWarnings    = 2  // of each kind of event in a run, without --verbose
	maxWarnings         = 8  // other warnings, without --verbose
	maxTightWarnings    = 3  // the same, if space is tight
	maxMarkdownWarnings = 30 // a page has more room than a terminal
)

// eventWarnings returns three lists of lines: the services whose durability was not tested, the server events that no
// fault caused, such as an unexpected exit, and the repairs.
func eventWarnings(run *labs.Run) [][]string {
	if run.History == nil || !policy.Of(run.Traits()).ServerLogs {
		return nil
	}
	var unwritten, repairs, others []string
	for _, e := range run.History.Events {
		switch w := e.Event.(type) {
		case gosim.Unsupported: // they have a line of their own
		case docker.Unwritten:
			unwritten = append(unwritten, "warning: "+e.Node+" "+w.Warning())
		case warning.Event:
			line := fmt.Sprintf("warning: at %.1f s, %s", e.At.Seconds(), strings.TrimSpace(e.Node+" "+w.Warning()))
			exit, isExit := w.(docker.Exited)
			if e.Node == "" { // many exits precede a repair, and must not hide it
				repairs = append(repairs, line)
			} else if !isExit || exit.Summary() != "" {
				others = append(others, line)
			}
		}
	}
	return [][]string{unwritten, others, repairs}
}

// runWarnings returns a line for each warning of a run, up to a limit for each kind of event and one for the others.
// A limit of 0 means no limit.
func runWarnings(run *labs.Run, eventLimit, limit int) (lines []string) {
	const more = " (the report has %d more)"
	for _, kind := range eventWarnings(run) {
		lines = append(lines, firstWarnings(kind, eventLimit, more)...)
	}
	var others []string
	for _, w := range run.Warnings {
		if w.Kind != labs.WarningInconclusive || !strings.Contains(run.Reason, w.Clause) { // the verdict has printed it
			others = append(others, "warning: "+w.String())
		}
	}
	return append(lines, firstWarnings(others, limit, more)...)
}

// firstWarnings returns at most limit lines, unless limit is 0. more is the format for the number of omitted lines.
func firstWarnings(lines []string, limit int, more string) []string {
	if limit == 0 || len(lines) <= limit {
		return lines
	}
	lines[limit-1] += fmt.Sprintf(more, len(lines)-limit)
	return lines[:limit]
}

func (p *printer) warnings(run *labs.Run, verbose bool) {
	eventLimit, limit := p.limit(maxEventWarnings, 1), p.limit(maxWarnings, maxTightWarnings)
	if verbose {
		eventLimit, limit = 0, 0
	}
	for _, line := range runWarnings(run, eventLimit, limit) {
		p.Text(line)
	}
}

func (p *markdownPage) warnings(run *labs.Run) {
	for _, line := range runWarnings(run, maxEventWarnings, maxMarkdownWarnings) {
		p.Line("- " + escape.Markdown(line))
	}
}

// setWarnings holds the warnings of a multi-seed run or a campaign.
type setWarnings struct {
	counted map[string]int // see labs.Sum.Warnings
	cases   map[string]int // see labs.Sum.WarningCases
	common  []string       // see labs.Sum.CommonWarnings

	errors map[string]labs.ErrorCounts // see labs.Sum.WarningErrors
}

func warningsOf(s *labs.Sum) setWarnings {
	return setWarnings{s.Warnings, s.WarningCases, s.CommonWarnings, s.WarningErrors}
}

// lines returns up to limit lines of each kind, or all lines if limit is 0. The most frequent warnings come first.
func (w setWarnings) lines(limit int) []string {
	const more = " (--verbose prints %d more)"
	var counted, common []string
	for _, clause := range slices.SortedFunc(maps.Keys(w.counted), func(a, b string) int {
		return cmp.Or(cmp.Compare(w.counted[b], w.counted[a]), strings.Compare(a, b))
	}) {
		line := fmt.Sprintf("warning: in %d of the runs, %s", w.counted[clause], clause)
		if w.cases[clause] > 0 {
			line += fmt.Sprintf(" (%d in total)", w.cases[clause])
		}
		counted = append(counted, line+errorcount.MostOften(w.errors[clause]))
	}
	for _, clause := range w.common {
		common = append(common, "warning: "+clause)
	}
	return append(firstWarnings(counted, limit, more), firstWarnings(common, limit, more)...)
}
