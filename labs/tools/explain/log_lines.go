package explain

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"faultlab/internal/tracetext"
	"faultlab/labs"
	"faultlab/labs/internal/logs"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

// This file selects the log lines that a story shows although no event of its causal slice produced them.

const (
	maxQuoted = 5  // log lines of one finding that become steps
	maxListed = 40 // log lines in one finding
)

// uniqueLogLines returns a finding with the log lines whose patterns occur in no passing replay, or nothing. If there are
// many, it prefers those that other failing replays have too, then errors, and then the latest. It omits the
// log of the client, which has only the symptoms. If the slice has the life of a request, the lines become steps
// instead.
func (s *slice) uniqueLogLines(passing *passingLogs, run *labs.Run) []observation {
	if passing.count() == 0 {
		return nil
	}
	members := run.Topology.IDs()
	var firsts []*trace.Event
	counts, ranks := map[uint64]int{}, map[*trace.Event]int{}
	for i := range s.between(0, s.horizon) {
		e := &s.Events[i]
		if !isOutput(e) || !slices.Contains(members, nodes.ID(e.Node)) {
			continue
		}
		pattern, known := loggedPattern(e, run)
		if !known {
			continue
		}
		unique, typical := passing.compare(pattern)
		if counts[pattern]++; !unique || counts[pattern] > 1 {
			continue
		}
		firsts = append(firsts, e)
		if typical {
			ranks[e] += 2
		}
		if alarming(e.Text) {
			ranks[e]++
		}
	}
	if len(firsts) == 0 {
		return nil
	}
	slices.SortFunc(firsts, func(a, b *trace.Event) int { return cmp.Or(ranks[b]-ranks[a], byID(b, a)) })
	if slices.ContainsFunc(s.ops, func(op *operation) bool { return len(op.carriers) > 0 }) {
		core := s.core()
		for _, e := range firsts[:min(len(firsts), maxQuoted)] {
			s.add(major*nearness(core, e.At, e.At), e)
			s.remarks[e.ID] = " (in no passing replay)"
		}
		return nil
	}
	text := comparisonText(passing.count(), passing.countAtLeast(run))
	add := func(lines []*trace.Event) {
		slices.SortFunc(lines, byID)
		for _, e := range lines {
			text += quoted(fmt.Sprintf("%s %s: %s", moment(e.At), e.Node, clip(logMessage(e), maxContent)))
			if pattern, _ := loggedPattern(e, run); counts[pattern] > 1 {
				text += fmt.Sprintf(" (%d such lines)", counts[pattern])
			}
		}
	}
	shown := firsts[:min(len(firsts), maxQuoted)]
	if add(shown); len(firsts) > maxQuoted {
		text += furtherLines
		add(firsts[maxQuoted:min(len(firsts), maxListed)])
	}
	if more := len(firsts) - maxListed; more > 0 {
		text += quoted(fmt.Sprintf("(and %d more)", more))
	}
	return []observation{{text: text, events: shown}}
}

// furtherLines precedes the log lines that [Finding.Brief] omits.
const furtherLines = "\nFurther such lines:"

// Brief returns the text of a finding without its less relevant log lines.
func (f Finding) Brief() string {
	if text, _, cut := strings.Cut(f.Text, furtherLines); cut {
		return text + quoted("(the page has more)")
	}
	return f.Text
}

// comparisonText says with which replays the log lines were compared. Of all passing replays, "alike" were no smaller
// than the explained run.
func comparisonText(all, alike int) string {
	const start = "These log lines occur in this run, and "
	switch {
	case all == 1 && alike == 1:
		return start + "not in the one passing replay."
	case all == 1:
		return start + "not in the one passing replay, which had less time or fewer faults."
	case alike == all:
		return start + fmt.Sprintf("in none of %d passing replays.", all)
	case alike == 0:
		return start + fmt.Sprintf("in none of %d passing replays, which all had less time or fewer faults.", all)
	}
	return start + fmt.Sprintf("in none of %d passing replays, of which %d had less time or fewer faults.", all, all-alike)
}

// loggedPattern returns the pattern under which a run has noted a log event. A trace cuts long lines and joins tracebacks,
// so the pattern of an event's text may be one that no run has.
func loggedPattern(e *trace.Event, run *labs.Run) (pattern uint64, known bool) {
	if pattern = patternOf(e); !run.LogPatterns[pattern] {
		first, _, _ := strings.Cut(cmp.Or(e.Body, e.Text), "\n")
		pattern = logs.Pattern(first)
	}
	return pattern, run.LogPatterns[pattern]
}

// isOutput reports whether an event is a log line that is not blank, and does not have the form of a note of lab.
func isOutput(e *trace.Event) bool {
	return e.Kind == trace.Log && !tracetext.IsNote(e.Text) && strings.TrimSpace(e.Text) != ""
}

// patternOf returns the [logs.Pattern] of a log line or a probe.
func patternOf(e *trace.Event) uint64 { return logs.Pattern(e.Text) }

// logMessage returns a log line without its own timestamp, because a story gives the time of the run.
func logMessage(e *trace.Event) string { return logs.WithoutTimestamp(e.Text) }

// quoted returns a log line as an indented line of a finding or a step.
func quoted(line string) string { return "\n  " + line }

// logText returns what a step quotes of a log line. A traceback keeps its lines, or its first and last ones if it is long.
func logText(e *trace.Event) string {
	const head, tail = 16, 8
	if e.Type != tracetext.Traceback {
		return " " + clip(logMessage(e), 2*maxContent)
	}
	lines := strings.Split(e.Body, "\n")
	if n := len(lines) - head - tail; n > 1 {
		lines = slices.Replace(lines, head, head+n, fmt.Sprintf("(%d lines are left out)", n))
	}
	if e.IsCut() && !strings.Contains(e.Body, e.Text) {
		lines = append(lines, e.Text)
	}
	var text string
	for _, line := range lines {
		text += quoted(clip(line, 2*maxContent))
	}
	return text
}

var alarmWords = regexp.MustCompile(`(?i)warn|error|fatal|panic|traceback|exception|corrupt|invalid|unexpected|mismatch|` +
	`\b(fail(ed|ure)|cannot|can't|could not|unable|bad|missing)\b`)

// alarming reports whether a log line has the words of a warning or an error.
func alarming(line string) bool { return alarmWords.MatchString(line) }
