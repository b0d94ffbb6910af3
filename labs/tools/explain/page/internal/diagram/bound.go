package diagram

import (
	"bytes"
	"compress/gzip"
	"fmt"

	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

// limits bound the data of a diagram, in bytes.
type limits struct {
	packed   int // after gzip; base64 adds a third
	unpacked int // in the browser's memory
}

// pageLimits ensure that the diagram's data takes up at most 16 MiB of the page.
var pageLimits = limits{packed: 12 << 20, unpacked: 96 << 20}

// A span is a range of indexes in Trace.Events.
type span struct{ from, to int }

func (s span) has(i int) bool { return s.from <= i && i < s.to }
func (s span) len() int       { return s.to - s.from }

// An extent says which parts of a trace a page has.
type extent struct {
	pinned []bool // by index in Trace.Events: the event is kept with its body, whatever the limits are
	events span
	bodies span
}

// packWithin returns the compressed data of a diagram. If the whole trace exceeds the limits, it drops message bodies
// and then whole events, starting with those farthest from the end of the causal slice. It never drops an event that
// [pin] has marked.
func packWithin(t *trace.Trace, o Options, l limits) ([]byte, error) {
	all := span{0, len(t.Events)}
	x := extent{pinned: pin(t, o), events: all, bodies: all}
	centre := 0
	for _, id := range sliceOf(t, o) {
		centre = max(centre, int(id)-1)
	}
	around := func(n int) span {
		from := max(0, min(centre-n*3/4, all.to-n)) // causes precede the violation, so most of the span does too
		return span{from, from + n}
	}
	for {
		raw, err := pack(t, o, x)
		if err != nil {
			return nil, err
		}
		var data []byte
		excess := float64(len(raw)) / float64(l.unpacked)
		if excess <= 1 || x.events.len() == 0 {
			data = compress(raw)
			excess = float64(len(data)) / float64(l.packed)
		}
		if excess <= 1 || x.events.len() == 0 {
			return data, nil
		}
		shrink := func(s span) span { return around(int(float64(s.len()) * min(0.5, 0.8/excess))) }
		if x.bodies.len() > x.events.len()/8 {
			x.bodies = shrink(x.bodies)
		} else {
			x.events, x.bodies = shrink(x.events), shrink(x.bodies)
		}
	}
}

func compress(raw []byte) []byte {
	var b bytes.Buffer
	w, _ := gzip.NewWriterLevel(&b, 4) // the level is valid, and writes to a buffer do not fail
	w.Write(raw)
	w.Close()
	return b.Bytes()
}

// sliceOf returns the ids of the events that o lists in its causal slice or its steps, if they exist in the trace. The
// result may have duplicates.
func sliceOf(t *trace.Trace, o Options) []trace.ID {
	ids := existing(t, o.Slice)
	for _, s := range o.Steps {
		ids = append(ids, existing(t, s.Events)...)
	}
	return ids
}

func existing(t *trace.Trace, ids []trace.ID) []trace.ID {
	found := []trace.ID{}
	for _, id := range ids {
		if t.Event(id) != nil {
			found = append(found, id)
		}
	}
	return found
}

// pin marks the events that must stay on the page: the causal slice, the other ends of its messages, writes and
// operations, and the events that start or end a [trace.Band].
func pin(t *trace.Trace, o Options) []bool {
	pinned := make([]bool, len(t.Events))
	origin := func(e *trace.Event) trace.ID {
		if e.Kind == trace.Return && t.Event(e.Ref) != nil {
			return e.Ref
		}
		return t.Content(e).ID
	}
	for _, id := range sliceOf(t, o) {
		pinned[id-1], pinned[origin(t.Event(id))-1] = true, true
	}
	for i := range t.Events {
		e := &t.Events[i]
		pinned[i] = pinned[i] || pinned[origin(e)-1] || changesState(e.Kind) || e.Kind == trace.Leader
	}
	return pinned
}

// changesState reports whether events of this kind record the effect on a node of injecting or healing a fault.
func changesState(k trace.Kind) bool {
	switch k {
	case nodes.ActionBoot, nodes.ActionCrash, nodes.ActionPause, nodes.ActionResume, nodes.ActionSkew:
		return true
	}
	return false
}

// notes returns a sentence for each part of the trace that the page lacks.
func (x extent) notes(t *trace.Trace) (notes []string) {
	during := func(s span) string {
		if s.len() == 0 {
			return "only for the slice"
		}
		return fmt.Sprintf("only for the slice and from %.3f s to %.3f s", t.Events[s.from].At.Seconds(), t.Events[s.to-1].At.Seconds())
	}
	if x.events.len() < len(t.Events) {
		notes = append(notes, "To limit its size, this page has events "+during(x.events)+". Faults, crashes and leader changes "+
			"are complete. Unsynced writes and log lines from other times are missing from the state of the nodes.")
	}
	if x.bodies.len() < x.events.len() {
		notes = append(notes, "To limit its size, this page has bodies "+during(x.bodies)+".")
	}
	return notes
}
