package labs

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/spelling"
	"faultlab/labs/internal/logs"
	"faultlab/labs/internal/verdict"
	"faultlab/nodes"
)

// A mergedLine is a line of MergedLogFile.
type mergedLine struct {
	at           time.Duration
	source, text string
}

// hasMergedLog reports whether Save writes MergedLogFile for the run.
func (run *Run) hasMergedLog() bool {
	_, simulatesGo := run.Cluster.(checkpointer)
	return run.Traits().policy().ServerLogs || simulatesGo
}

// writeMergedLog writes MergedLogFile. Within one microsecond, faults come first, and then the nodes by name.
func (run *Run) writeMergedLog(w io.Writer) error {
	lines := faultLines(run.History.Windows)
	for _, id := range slices.Sorted(maps.Keys(run.Logs)) {
		lines = append(lines, logLines(id, run.Logs[id])...)
	}
	slices.SortStableFunc(lines, func(a, b mergedLine) int { return cmp.Compare(a.at, b.at) })
	width := 0
	for _, l := range lines {
		width = max(width, len(l.source))
	}
	for _, l := range lines {
		if _, err := fmt.Fprintln(w, logs.Format(l.at, fmt.Sprintf("%-*s | %s", width, l.source, l.text))); err != nil {
			return err
		}
	}
	return nil
}

// logLines parses the log of a node. A line without a time gets the time of the line before it.
func logLines(id nodes.ID, log []string) (lines []mergedLine) {
	var last time.Duration
	for _, line := range log {
		if at, text, ok := logs.Parse(line); ok {
			last, line = at, text
		}
		lines = append(lines, mergedLine{last, string(id), line})
	}
	return lines
}

// faultLines returns lines for the start and the end of each fault that took effect.
func faultLines(windows []history.Window) (lines []mergedLine) {
	for i, w := range windows {
		if !w.Took {
			continue
		}
		name := fmt.Sprintf("fault %d, %s", i+1, verdict.FaultName(w.Kind, w.Form))
		start := name + ", starts"
		if len(w.Nodes) > 0 {
			start += " on " + spelling.Targets(w.Kind, w.Nodes)
		}
		if w.Step != "" {
			start += " at " + w.Step
		}
		start += linkList("cuts", w.Cuts) + linkList("degrades", w.Hurts) + spelling.OnlyTypes(w.Types)
		lines = append(lines,
			mergedLine{w.Start.Truncate(time.Microsecond), "FAULT", start},
			mergedLine{w.End.Truncate(time.Microsecond), "FAULT", name + ", has ended"})
	}
	return lines
}

// linkList returns a clause such as "; cuts n1>n2 n2>n1", or "" if there are no links.
func linkList(verb string, links []history.Link) string {
	if len(links) == 0 {
		return ""
	}
	clause := "; " + verb
	for _, l := range links {
		clause += " " + l.From + ">" + l.To
	}
	return clause
}
