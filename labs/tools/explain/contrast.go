package explain

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"faultlab/labs"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

// A Contrast shows the first moment at which a known bug changes what a node does. It compares the run with a replay that
// has the same seed and faults, but not the bug. That first effect may be harmless in itself, and long before the violation.
type Contrast struct {
	At      time.Duration
	Node    string
	Before  []Step // what led to that moment; it is the same in both runs
	With    []Step // what the node then does with the bug; those of its steps that differ are Key
	Without []Step // what it does without the bug
}

// hasKnownBug reports whether the explained run has a known bug, and so can be compared with a run without the bug.
func (r *replayer) hasKnownBug() bool { return r.x.Run.Options.Bug != "" }

// contrast replays the explained run without its known bug, and compares the traces.
func (r *replayer) contrast() error {
	x := r.x
	if !r.hasKnownBug() {
		return nil
	}
	r.begin("comparing", 2)
	for pass, limit := range slices.Compact([]int{r.briefLimit(briefEvents / 2), trace.MaxEvents}) { // most bugs show early
		traces := [2]*trace.Trace{x.Trace}
		for i, bug := range []string{x.Run.Options.Bug, ""} {
			if i == 0 && (len(x.Trace.Gaps) == 0 || x.Trace.Gaps[0].From > 0) { // the trace starts at time 0
				continue
			}
			o := r.again(x.Run)
			o.Bug, o.Record.Brief, o.Record.Trace = bug, true, &labs.TraceOptions{Limit: limit}
			run, err := labs.Do(r.ctx, r.lab, o)
			if err != nil || r.ctx.Err() != nil {
				return cmp.Or(r.ctx.Err(), err)
			}
			traces[i] = run.Trace
			run.Trace.Events = run.Trace.Events[:min(len(run.Trace.Events), limit)] // the later ones have gaps
			if bug == "" && pass == 0 {                                             // the second pass repeats this run
				r.passing.add(run, x.Violation.ID)
			}
			r.advance(run.Work())
		}
		x.Contrast = contrast(traces[0], traces[1])
		if x.Contrast != nil || len(traces[1].Events) < limit {
			break
		}
	}
	return nil
}

// visible reports whether an event affects other nodes, a disk or a checker.
func visible(e *trace.Event) bool {
	switch e.Kind {
	case nodes.ActionClock, trace.Probe, trace.Log:
		return false
	}
	return e.Kind != trace.Emit || !e.Routine
}

// alike reports whether two events of different runs are the same. The content of a routine message does not count,
// because a checksum in it would show that states differ, but not how.
func alike(a, b *trace.Event) bool {
	same := a.At == b.At && a.Kind == b.Kind && a.Node == b.Node && a.Peer == b.Peer && a.Name == b.Name && a.Type == b.Type
	return same && (a.Routine && b.Routine || a.Text == b.Text && a.Body == b.Body)
}

// firstDifference returns the ids of the first visible events that differ, or false if one trace is a prefix of the other.
func firstDifference(a, b *trace.Trace) (inA, inB trace.ID, found bool) {
	next := func(t *trace.Trace, id trace.ID) *trace.Event {
		e := t.Event(id + 1)
		for e != nil && !visible(e) {
			e = t.Event(e.ID + 1)
		}
		return e
	}
	for {
		ea, eb := next(a, inA), next(b, inB)
		if ea == nil || eb == nil || max(ea.ID, eb.ID) >= trace.MaxEvents {
			return 0, 0, false
		}
		if inA, inB = ea.ID, eb.ID; !alike(ea, eb) {
			return inA, inB, true
		}
	}
}

// contrast returns the first difference between a trace with a bug and one without it, or nil.
func contrast(with, without *trace.Trace) *Contrast {
	a, b, found := firstDifference(with, without)
	if !found {
		return nil
	}
	sides := [2]*slice{emptySlice(with), emptySlice(without)}
	differing := [2]*trace.Event{with.Event(a), without.Event(b)}
	// At the first difference, one run may have moved on to the next input while the other is still handling the
	// previous input.
	first := slices.MinFunc(differing[:], func(a, b *trace.Event) int {
		return cmp.Or(cmp.Compare(a.At, b.At), cmp.Compare(inputRank(a), inputRank(b)))
	})
	c := &Contrast{At: first.At, Node: first.Node}
	var inputs [2]*trace.Event
	for i, s := range sides {
		if inputRank(first) == 0 {
			inputs[i] = s.previous(differing[i].ID, func(e *trace.Event) bool { return e.Node == first.Node && inputRank(e) == 1 })
		} else { // the runs differ in when the node's next timer fires
			inputs[i] = s.following(differing[i].ID-1, func(e *trace.Event) bool {
				return e.Node == first.Node && e.Kind == first.Kind && e.Name == first.Name
			})
		}
	}
	c.With, c.Without = sides[0].handling(inputs[0], sides[1], inputs[1]), sides[1].handling(inputs[1], sides[0], inputs[0])
	if inputs[0] != nil {
		before := sides[0]
		clear(before.weights)
		before.horizon = inputs[0].ID
		before.add(major, inputs[0])
		before.addCauses(inputs[0], before.lastAt(c.At-time.Second), major)
		for _, d := range before.drafts() {
			c.Before = append(c.Before, before.step(d))
		}
		if in := inputs[0]; in.Kind == nodes.ActionTimer && inputRank(first) == 0 {
			c.Before = append(c.Before, timerStep(in))
		}
	}
	return c
}

// inputRank is 1 for an event that makes a node's code run, and 0 for all others.
func inputRank(e *trace.Event) int {
	if e.Kind == nodes.ActionReceive || e.Kind == nodes.ActionTimer || e.Kind == nodes.ActionBoot {
		return 1
	}
	return 0
}

func timerStep(e *trace.Event) Step {
	return Step{At: e.At, Kind: NodeStep, Lanes: []string{e.Node}, Label: "timer", Text: "The timer " + e.Name + " of " + e.Node + " fires"}
}

// bodyDifference returns the first fields that are in the first body but not in the second, as a suffix for a [Step]'s
// text.
func bodyDifference(body, other string) string {
	const most = 3
	var extra []string
	theirs := slices.Concat(objects(other)...)
	for _, f := range slices.Concat(objects(body)...) {
		if i := slices.Index(theirs, f); i >= 0 {
			theirs = slices.Delete(theirs, i, i+1)
		} else if len(extra) < most {
			extra = append(extra, f.name+" "+clip(f.value, maxLabel))
		}
	}
	if len(extra) == 0 {
		return ""
	}
	return ". Only in this run, its body has " + strings.Join(extra, ", ")
}

// maxHandling is the maximum number of steps that a [Contrast] shows for each of its two runs.
const maxHandling = 8

// handling returns the story steps that show how a node handled an input event. It sets Step.Key on the steps that the
// other run lacks.
func (s *slice) handling(input *trace.Event, other *slice, otherInput *trace.Event) (steps []Step) {
	if input == nil {
		return nil
	}
	if otherInput == nil || otherInput.At != input.At {
		steps = append(steps, timerStep(input))
		steps[0].Key = true
	}
	theirs := other.effects(cmp.Or(otherInput, new(trace.Event))) // the id 0 has no effects
	for _, e := range s.effects(input) {
		if e.Kind != nodes.ActionSync {
			s.weights[e.ID] = major
		}
	}
	for _, d := range s.drafts() {
		h, step := d.head(), s.step(d)
		step.Key = !slices.ContainsFunc(theirs, func(o *trace.Event) bool {
			return alike(h, o) && (h.Kind != nodes.ActionWrite || s.syncState(h) == other.syncState(o))
		})
		sameText := func(o *trace.Event) bool { return h.Kind == o.Kind && h.Type+h.Name+h.Text == o.Type+o.Name+o.Text }
		if i := slices.IndexFunc(theirs, sameText); step.Key && i >= 0 {
			step.Text += bodyDifference(h.Body, theirs[i].Body)
		}
		step.Events = nil // they are not in the explanation's trace
		steps = append(steps, step)
	}
	if len(steps) > maxHandling {
		steps = slices.DeleteFunc(steps, func(st Step) bool { return !st.Key })
	}
	return steps[:min(len(steps), maxHandling)]
}
