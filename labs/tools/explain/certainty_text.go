package explain

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/internal/spelling"
	"faultlab/labs/tools/trace"
)

func (s Share) text() string { return fmt.Sprintf("%d of %d", s.Failed, s.Runs) }

// summary describes in words how the measured failure rate changes during the run.
func (x *Explanation) summary(points []Point) string {
	share, calm := series(points)
	first := points[0]
	from, to, rise := jump(points)
	certain, ops, faults := certainFrom(points), x.evidence(), ""
	lastOp := ops[len(ops)-1]
	if certain < len(points) && !points[certain].Calm.all() {
		faults = " with these faults"
	}
	var lead string
	switch {
	case certain == 0:
		lead = fmt.Sprintf("The failure was certain from the start%s: all %d continuations from time 0 fail.", faults, first.Planned.Runs)
	case certain == len(points):
		last := points[len(points)-1]
		lead = fmt.Sprintf("The failure was not certain at any measured moment: %s continuations from %s fail.",
			last.Planned.text(), moment(last.At))
	case points[certain-1].At >= lastOp.Call && points[certain].At <= lastOp.Return+1:
		lead = "The failure was never certain until it happened."
	default:
		runs := 0
		for _, p := range points[certain:] {
			runs += p.Planned.Runs
		}
		lead = fmt.Sprintf("The failure was certain%s by %s: all %d continuations from then or later fail.",
			faults, moment(points[certain].At), runs)
	}
	if certain > 0 && first.Planned.rate() >= 0.5 {
		lead += fmt.Sprintf(" It was likely from the start: %s continuations from time 0 fail", first.Planned.text())
		if first.Planned.all() {
			lead += ", but some from later moments pass"
		}
		lead += "."
	}
	subject := "The share of continuations that fail"
	if calm {
		subject = "With no further fault, the share of continuations that fail"
	}
	switch {
	case rise == 0:
		return lead
	case rise < leastJump:
		return fmt.Sprintf("%s %s has no clear jump.", lead, subject)
	}
	when := fmt.Sprintf("between %s and %s", moment(from.At), moment(to.At))
	if moment(from.At) == moment(to.At) {
		when = "at " + moment(to.At)
	}
	if events := x.happenings(from.At, to.At); len(events) > 0 {
		when += ", when " + strings.Join(events, " and ")
	}
	return fmt.Sprintf("%s %s rises from %s to %s %s.", lead, subject, share(from).text(), share(to).text(), when)
}

// happenings returns at most two clauses that describe events in the interval [from, to), faults first.
func (x *Explanation) happenings(from, to time.Duration) (clauses []string) {
	add := func(at time.Duration, format string, args ...any) {
		if clause := fmt.Sprintf(format, args...); from <= at && at < to && !slices.Contains(clauses, clause) {
			clauses = append(clauses, clause)
		}
	}
	for _, f := range x.Faults {
		if w := f.Window; f.Kept && w.Took && f.action() == "" {
			add(w.Start, "the fault %s starts", trace.FaultName(w))
			add(w.End, "the fault %s ends", trace.FaultName(w))
		}
	}
	if crash := x.Run.FirstCrash(); x.Violation.ID == "" && crash != nil {
		add(crash.At, "%s crashes", crash.Node)
	}
	bands := x.Trace.Bands()
	for _, b := range bands {
		if b.Kind == trace.DownBand && len(clauses) == 0 { // a fault may kill a node long after its start
			add(b.From, "%s goes down (%s)", b.Nodes[0], b.Label)
		}
	}
	for _, op := range slices.Backward(x.evidence()) {
		if op.Index == trace.NoOp {
			continue
		}
		if name := x.operationName(op.Index); op.Call >= from && op.Return < to {
			add(op.Call, "%s runs %s", spelling.Client(op.Client), name)
		} else {
			add(op.Call, "%s starts %s", spelling.Client(op.Client), name)
			add(op.Return, "%s of %s returns", name, spelling.Client(op.Client))
		}
	}
	for _, b := range bands {
		if b.Kind == trace.LeaderBand && b.From > 0 && x.Trace.Source == trace.Simulator && slices.Contains(x.Story.Lanes, b.Nodes[0]) {
			add(b.From, "%s becomes the %s", b.Nodes[0], b.Label)
		}
	}
	return clauses[:min(len(clauses), 2)]
}

// operationName returns the request of an operation in quotes if it is short, and otherwise the operation's number.
func (x *Explanation) operationName(index int) string {
	const longest = 60
	i := slices.IndexFunc(x.Trace.Events, func(e trace.Event) bool { return e.Kind == trace.Invoke && e.Op == index })
	if i >= 0 {
		e := &x.Trace.Events[i]
		if text := strings.TrimSpace(e.Type + " " + e.Text); text != "" && len(text) <= longest {
			return `"` + text + `"`
		}
	}
	return fmt.Sprintf("operation #%d", index)
}
