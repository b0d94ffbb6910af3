package report

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/excerpt"
	"faultlab/internal/spelling"
	"faultlab/internal/warning"
	"faultlab/labs"
	"faultlab/labs/internal/logs"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// This file shows what the servers of a user's system logged and did.

const (
	logMargin     = 5 * time.Second // before and after an operation or a fault that is part of a failure
	maxLogLines   = 240             // of all services together
	minLogLines   = 10              // of each service, however many there are
	maxLogWidth   = 400             // runes of one line
	leadRows      = 4               // rows before the failure that are not folded
	maxLogOps     = 6               // operations that are shown among the lines
	maxRepeats    = 5               // lines of one shape, from a service that has more lines than its share
	maxEventLines = 100
)

// A notice is an event that the page lists, such as a change of leader.
type notice interface{ Notice() string }

// A logView is the log lines of all services in the order of time, with the faults, events and operations among them.
type logView struct {
	Title   string
	Earlier []logRow // the rows that lead up to the failure; the page folds them
	Rows    []logRow
	Omitted int      // lines in the same period that are not shown
	Files   []string // the services that have a log
}

type logRow struct {
	at         time.Duration
	Time, From string
	Text       string
	Class      string // "fault", "event", "warning", "cited" or "gap"; "" for a log line
}

func newLogRow(t time.Duration, from, text, class string) logRow {
	return logRow{t, at(t), from, cut(excerpt.Printable(text), maxLogWidth), class}
}

// A serverEvent is a row of the table of events.
type serverEvent struct {
	logRow
	Log []string // for a warning: the server's last lines before it
}

// eventRow returns the row of an event that the page shows.
func eventRow(e history.Event) (logRow, bool) {
	switch body := e.Event.(type) {
	case warning.Event:
		return newLogRow(e.At, e.Node, body.Warning(), "warning"), true
	case notice:
		return newLogRow(e.At, e.Node, body.Notice(), "event"), true
	}
	return logRow{}, false
}

// finalWarnings returns the first warnings that were recorded after the end of a run. They are about the whole run.
func finalWarnings(h *history.History) (all []string) {
	for _, e := range h.Events {
		if w, is := e.Event.(warning.Event); is && e.At >= h.End && len(all) < maxBroken {
			all = append(all, excerpt.Printable(e.Node+" "+w.Warning()))
		}
	}
	return all
}

// serverEvents returns the first warnings and notices of a run, and the number that it left out.
func serverEvents(r *labs.Run) (events []serverEvent, more int) {
	warnings := 0
	for _, e := range r.History.Events {
		row, ok := eventRow(e)
		if !ok {
			continue
		}
		if len(events) == maxEventLines {
			more++
			continue
		}
		event := serverEvent{logRow: row}
		if row.Class == "warning" && warnings < maxBroken {
			warnings++
			before := slices.DeleteFunc(parseLog(r, nodes.ID(e.Node)), func(l logRow) bool { return l.at > e.At })
			for _, l := range before[max(0, len(before)-lastLines):] {
				event.Log = append(event.Log, at(l.at)+"  "+cut(excerpt.Printable(l.Text), maxLogWidth))
			}
		}
		events = append(events, event)
	}
	return events, more
}

// parseLog returns the lines of a service, with only their times and their raw text.
func parseLog(r *labs.Run, id nodes.ID) (lines []logRow) {
	for _, line := range r.Logs[id] {
		if t, text, ok := logs.Parse(line); ok {
			lines = append(lines, logRow{at: t, Text: text})
		}
	}
	return lines
}

// beforeCrash returns the lines of a Go program's log up to a crash, without the stack that the Go runtime printed for it.
func beforeCrash(lines []string, crash time.Duration) []string {
	const printing = time.Millisecond // the runtime prints a stack within this time
	for i, line := range lines {
		t, text, ok := logs.Parse(line)
		if ok && (t > crash || t > crash-printing && goroutineHeader.MatchString(text)) {
			return lines[:i]
		}
	}
	return lines
}

var goroutineHeader = regexp.MustCompile(`^goroutine \d+ .*\]( \{.*\})?:$`)

// A period is a range of the run's time.
type period struct{ from, to time.Duration }

// distance returns how far t is from the nearest period; 0 if one contains it.
func distance(t time.Duration, periods []period) time.Duration {
	least := time.Duration(math.MaxInt64)
	for _, p := range periods {
		least = min(least, max(0, p.from-t, t-p.to))
	}
	return least
}

// focus returns the operations that show why a run did not pass, and the periods whose log lines may explain it: those of
// the operations, and of the faults near them. Without such operations, the period is the first crash of a node, or else
// the time from the last fault to the end.
func focus(r *labs.Run) (ops []*history.Op, periods []period) {
	h := r.History
	if all := r.Violations(); len(all) > 0 {
		for _, i := range slices.Compact(slices.Sorted(slices.Values(all[0].Ops))) {
			if i >= 0 && i < len(h.Ops) {
				ops = append(ops, &h.Ops[i])
			}
		}
	}
	if len(ops) > maxLogOps {
		ops = slices.Delete(ops, maxLogOps/2, len(ops)-maxLogOps/2)
	}
	for _, op := range ops {
		periods = append(periods, period{op.Call, max(op.Call, op.Return)})
	}
	for _, op := range ops {
		if op.Phase != history.Final {
			periods = append(periods, nearestFaults(h.Windows, op)...)
		}
	}
	if len(ops) > 0 {
		return ops, periods
	}
	if len(r.Broken) > 0 {
		return nil, []period{{r.Broken[0].At, r.Broken[0].At}}
	}
	var from time.Duration
	for _, w := range slices.Backward(h.Windows) {
		if w.Took {
			from = w.Start
			break
		}
	}
	return nil, []period{{from, h.End}}
}

// nearestFaults returns the periods of the faults that were active during an operation. If none was, it returns those that
// ended or started within logMargin of it.
func nearestFaults(windows []history.Window, op *history.Op) (periods []period) {
	for _, margin := range []time.Duration{0, logMargin} {
		for _, w := range windows {
			if w.Took && op.Call <= w.End+margin && op.Return >= w.Start-margin {
				periods = append(periods, period{w.Start, w.End})
			}
		}
		if len(periods) > 0 {
			break
		}
	}
	return periods
}

// newLogView returns the log lines around the failure of a run. It returns nil if the run passed or has no log lines.
func newLogView(r *labs.Run) *logView {
	if r.Verdict != history.Fail && r.Verdict != history.Undetermined {
		return nil
	}
	v := &logView{Title: "Server logs around the failure"}
	if !r.Failed() {
		v.Title = "Server logs"
	}
	ops, periods := focus(r)
	near := func(t time.Duration) bool { return distance(t, periods) <= logMargin }
	startUp := func(l logRow) bool { return l.at == 0 && periods[0].from > 0 } // all of start-up is at time zero
	var all [][]logRow
	for _, id := range r.Topology.IDs() {
		if len(r.Logs[id]) > 0 {
			v.Files = append(v.Files, string(id))
			all = append(all, slices.DeleteFunc(parseLog(r, id), func(l logRow) bool { return !near(l.at) || startUp(l) }))
		}
	}
	if len(all) == 0 {
		return nil
	}
	quota := fairShare(all)
	for i, lines := range all {
		chosen := informative(lines, periods, quota)
		v.Omitted += len(lines) - len(chosen)
		for _, l := range chosen {
			v.Rows = append(v.Rows, newLogRow(l.at, v.Files[i], l.Text, ""))
		}
	}
	marks := slices.DeleteFunc(landmarks(r.History), func(l logRow) bool { return !near(l.at) })
	v.Rows = append(marks[:min(len(marks), maxEventLines)], v.Rows...)
	for _, op := range ops {
		v.Rows = append(v.Rows, citedRow(r, op))
	}
	slices.SortStableFunc(v.Rows, func(a, b logRow) int { return cmp.Compare(a.at, b.at) })
	v.markGaps(near)
	start := slices.MinFunc(periods, func(a, b period) int { return cmp.Compare(a.from, b.from) }).from
	if first := slices.IndexFunc(v.Rows, func(l logRow) bool { return l.at >= start }); first > 2*leadRows {
		v.Earlier, v.Rows = v.Rows[:first-leadRows], v.Rows[first-leadRows:]
	}
	return v
}

// markGaps inserts a separator row between any two log rows that have an omitted period between them.
func (v *logView) markGaps(shown func(time.Duration) bool) {
	for i := len(v.Rows) - 1; i > 0; i-- {
		from, to := v.Rows[i-1].at, v.Rows[i].at
		for t := from; t < to; t += max(time.Second, (to-from)/100) {
			if !shown(t) {
				v.Rows = slices.Insert(v.Rows, i, logRow{Text: "… " + short(to-from) + " later", Class: "gap"})
				break
			}
		}
	}
}

// fairShare returns how many log lines each service may show. The unused quota of services with few lines goes to the
// other services.
func fairShare(services [][]logRow) int {
	var counts []int
	for _, lines := range services {
		counts = append(counts, len(lines))
	}
	slices.Sort(counts)
	left := maxLogLines
	for i, n := range counts {
		if share := left / (len(counts) - i); n > share {
			return max(share, minLogLines)
		}
		left -= n
	}
	return maxLogLines
}

// informative selects at most n of one service's log lines, and keeps their order. It groups similar lines (see
// logs.Shape), and takes one line from every group before a second from any. It prefers rare groups, and then the lines
// closest to the given periods.
func informative(lines []logRow, periods []period, n int) []logRow {
	if len(lines) <= n {
		return lines
	}
	type candidate struct {
		index, repeat int
		shape         uint64
		distance      time.Duration
	}
	all := make([]candidate, len(lines))
	for i, l := range lines {
		all[i] = candidate{index: i, shape: logs.Shape(l.Text), distance: distance(l.at, periods)}
	}
	slices.SortStableFunc(all, func(a, b candidate) int { return cmp.Compare(a.distance, b.distance) })
	seen := map[uint64]int{}
	for i := range all {
		all[i].repeat = seen[all[i].shape]
		seen[all[i].shape]++
	}
	all = slices.DeleteFunc(all, func(c candidate) bool { return c.repeat >= maxRepeats })
	slices.SortStableFunc(all, func(a, b candidate) int {
		return cmp.Or(cmp.Compare(a.repeat, b.repeat), cmp.Compare(seen[a.shape], seen[b.shape]))
	})
	all = all[:min(n, len(all))]
	slices.SortFunc(all, func(a, b candidate) int { return cmp.Compare(a.index, b.index) })
	chosen := make([]logRow, len(all))
	for i, c := range all {
		chosen[i] = lines[c.index]
	}
	return chosen
}

// landmarks returns rows for the starts and ends of the faults, and for the events of the servers.
func landmarks(h *history.History) (rows []logRow) {
	places := newPlaces(h.Members)
	for i, w := range h.Windows {
		if !w.Took {
			continue
		}
		from, name := fmt.Sprint("fault ", i+1), faultName(w.Kind, w.Form)
		text := name + " starts"
		if len(w.Cuts) > 0 {
			text += ": " + places.links(w.Cuts)
		} else if len(w.Nodes) > 0 && w.Kind == nemesis.Client {
			text += ": " + spelling.Clients(w.Nodes)
		} else if len(w.Nodes) > 0 {
			text += ": " + strings.Join(w.Nodes, " ")
		}
		rows = append(rows, newLogRow(w.Start, from, text, "fault"), newLogRow(w.End, from, name+" has ended", "fault"))
	}
	for _, e := range h.Events {
		if row, ok := eventRow(e); ok {
			rows = append(rows, row)
		}
	}
	return rows
}

// citedRow returns the row of an operation that shows the failure.
func citedRow(r *labs.Run, op *history.Op) logRow {
	in, out := notation{run: r}.long(op)
	text := fmt.Sprintf("%s: %s: %s", strings.TrimSpace(spelling.Client(op.Client)+" "+via(op)), cut(in, 120), op.Outcome)
	if op.Out != nil {
		text += " at " + at(op.Return) + ", " + cut(out, 120)
	}
	return newLogRow(op.Call, fmt.Sprint("#", op.Index), text, "cited")
}
