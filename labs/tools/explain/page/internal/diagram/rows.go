package diagram

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/spelling"
	"faultlab/labs/internal/logs"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

// The kinds of moments. A moment is an extra row that lets the reader navigate to a point that is not a trace event. It
// has no id and no lane.
const (
	faultKind  trace.Kind = "fault"
	healedKind trace.Kind = "healed"
	stepKind   trace.Kind = "step" // a step that has neither an event nor the time of a fault
)

// A row is one entry of the diagram: a trace event, or a marker for a moment such as the start of a fault.
type row struct {
	*trace.Event
	bodyDropped bool
}

// rowsOf returns the rows for the events that x includes and for the extra markers (moments), in time order.
func rowsOf(t *trace.Trace, o Options, x extent) []row {
	moments := momentsOf(t, o)
	rows := make([]row, 0, x.events.len()+len(moments))
	for i := range t.Events {
		e := &t.Events[i]
		// Within one instant, a fault follows the event that triggered it and precedes its effects.
		effect := changesState(e.Kind) || e.Kind == nodes.ActionDrop
		for len(moments) > 0 && (moments[0].At < e.At || moments[0].At == e.At && effect) {
			rows, moments = append(rows, moments[0]), moments[1:]
		}
		if x.pinned[i] || x.events.has(i) {
			e = withoutTimestamp(e)
			rows = append(rows, row{e, e.Body != "" && !x.pinned[i] && !x.bodies.has(i)})
		}
	}
	return append(rows, moments...)
}

// withoutTimestamp returns a log line whose label starts with its message. Its body has the whole line.
func withoutTimestamp(e *trace.Event) *trace.Event {
	if e.Kind != trace.Log {
		return e
	}
	short := *e
	if short.Text = logs.WithoutTimestamp(e.Text); short.Text != e.Text {
		short.Body = cmp.Or(e.Body, e.Text)
	}
	return &short
}

func momentsOf(t *trace.Trace, o Options) (moments []row) {
	add := func(at time.Duration, kind trace.Kind, name, text string) {
		moments = append(moments, row{Event: &trace.Event{At: at, Kind: kind, Op: trace.NoOp, Name: name, Text: text}})
	}
	for _, w := range t.Faults {
		add(w.Start, faultKind, trace.FaultName(w), faultText(w))
		add(w.End, healedKind, trace.FaultName(w), faultText(w))
	}
	for _, s := range o.Steps {
		if len(existing(t, s.Events)) == 0 && !slices.ContainsFunc(moments, func(m row) bool { return m.At == s.At }) {
			add(s.At, stepKind, "", s.Text)
			moments[len(moments)-1].Node = s.Node
		}
	}
	slices.SortStableFunc(moments, func(a, b row) int { return cmp.Compare(a.At, b.At) })
	return moments
}

// faultText lists the nodes and links that a fault affects.
func faultText(w history.Window) string {
	if w.Kind == trace.AdminAction {
		return w.Why
	}
	var parts []string
	if len(w.Nodes) > 0 {
		parts = append(parts, "on "+spelling.Targets(w.Kind, w.Nodes))
	}
	if w.Step != "" {
		parts = append(parts, "at the step "+w.Step)
	}
	return strings.Join(slices.Concat(parts, linkTexts("cuts", w.Cuts), linkTexts("degrades", w.Hurts)), "; ") +
		spelling.OnlyTypes(w.Types)
}

// linkTexts returns one text for each set of senders with the same receivers: "cuts a1, a2 → b1, b2".
func linkTexts(verb string, links []history.Link) (texts []string) {
	var senders, sets []string
	receivers, sendersTo := map[string][]string{}, map[string][]string{}
	for _, l := range links {
		if receivers[l.From] == nil {
			senders = append(senders, l.From)
		}
		receivers[l.From] = append(receivers[l.From], l.To)
	}
	for _, sender := range senders {
		set := strings.Join(receivers[sender], ", ")
		if sendersTo[set] == nil {
			sets = append(sets, set)
		}
		sendersTo[set] = append(sendersTo[set], sender)
	}
	for _, set := range sets {
		texts = append(texts, verb+" "+strings.Join(sendersTo[set], ", ")+" → "+set)
	}
	return texts
}
