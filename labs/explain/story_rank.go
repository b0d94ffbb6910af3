package explain

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/labs/trace"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// This file ranks the steps of a story, so that any number of the first steps says as much as possible.

const (
	maxSteps = 48 // of a story, apart from those that its findings cite
	keySteps = 14
)

// A candidate is a step that a story may have.
type candidate struct {
	Step
	weight  float64
	form    string          // steps of one form differ only in their nodes, keys and numbers
	data    []string        // the words of its content
	fault   *history.Window // the fault that starts or ends, or nil
	cited   bool            // by a finding
	request string          // the followed request that a write has, the command of an entry, or ""
}

// candidates returns the steps for the events and faults of the slice.
func (s *slice) candidates() (all []candidate) {
	for _, d := range s.drafts() {
		h := s.Content(d.head())
		c := candidate{Step: s.step(d), form: string(d.head().Kind) + formOf(h), data: words(s.content(h))}
		for _, e := range d.heads {
			c.weight = max(c.weight, s.weights[e.ID])
		}
		for _, op := range s.ops {
			if c.Kind == DiskStep && slices.Contains(op.carriers, h) {
				c.request = cmp.Or(c.request, op.invoke.Body)
			}
		}
		switch {
		case slices.ContainsFunc(d.others, func(e *trace.Event) bool { return e.Kind == nodes.ActionDrop }):
			c.form, c.data = "dropped "+h.Type, nil
		case h.Kind == nodes.ActionSend && isRaft(h) && (h.Group != "" || len(s.ops) > 0):
			c.weight *= 0.45 // the writes and the leaders show its effects
		case c.Kind == DiskStep && len(s.effects(h, nodes.ActionLost)) > 0:
			if c.weight >= major || c.request != "" {
				c.weight *= 1.25
			}
		case h.Kind == nodes.ActionSend && h.Node == h.Peer:
			c.weight *= 0.8
		}
		all = append(all, c)
	}
	for _, f := range s.faults {
		all = withFault(all, f)
	}
	return all
}

// isRaft reports whether an event is a message of the Raft library of the designs, or of that of the course.
func isRaft(e *trace.Event) bool {
	return e.Group != "" && strings.HasPrefix(e.Type, "Msg") || strings.HasPrefix(e.Type, "raft_")
}

// withFault adds the start or the end of a fault to the steps, unless a step already shows its crash, pause or request.
func withFault(all []candidate, f candidate) []candidate {
	w := f.fault
	for i, c := range all {
		if c.At != f.At || len(c.Events) == 0 {
			continue
		}
		hitsNodes := len(w.Down) > 0 || w.Kind == "clock"
		targeted := slices.ContainsFunc(c.Lanes, func(lane string) bool { return slices.Contains(w.Nodes, lane) })
		if c.Kind == FaultStep && hitsNodes && targeted && w.Kind != nemesis.Custom || c.Kind == RequestStep && w.Kind == trace.AdminAction {
			all[i].weight = max(c.weight, f.weight)
			return all
		}
	}
	return slices.Insert(all, 0, f) // so that it comes before its effects at the same instant
}

// rank returns the best steps in the order of time, with Rank and Key set. It repeatedly takes the heaviest candidate,
// and discounts the candidates that repeat its form or its data.
func rank(all []candidate) (steps []Step) {
	slices.SortStableFunc(all, func(a, b candidate) int { return cmp.Compare(a.At, b.At) })
	for i, c := range all { // a step of several lines takes the room of others
		all[i].weight /= 1 + 0.04*float64(min(2, strings.Count(c.Text, "\n")))
	}
	overlaps := make([]float64, len(all)) // the largest share of a candidate's data that a ranked step has
	value := func(i int) float64 { return all[i].weight * (1 - 0.5*overlaps[i]) }
	for n := 1; ; n++ {
		best := -1
		for i, c := range all {
			if c.Rank == 0 && (n <= maxSteps || c.cited) && (best < 0 || value(i) > value(best)) {
				best = i
			}
		}
		if best < 0 {
			break
		}
		taken := &all[best]
		taken.Rank = n
		taken.Key = n <= keySteps
		for i := range all {
			if c := &all[i]; c.weight < essential || c.fault != nil {
				again := c.Kind == taken.Kind && slices.Equal(c.Lanes, taken.Lanes) && c.weight > 0.75*major
				if again && c.request != "" && c.request == taken.request { // the same nodes store a request twice
					c.weight *= 0.95
					continue
				}
				if c.form == taken.form {
					c.weight *= 0.75
				}
				overlaps[i] = max(overlaps[i], c.overlap(taken))
			}
		}
	}
	for _, c := range all {
		if c.Rank > 0 {
			steps = append(steps, c.Step)
		}
	}
	return steps
}

// overlap returns how much of c only passes on the data of another step, from 0 to 1. A later retry is news, and so is
// the first write of a request, or a change of state.
func (c *candidate) overlap(other *candidate) float64 {
	if len(c.data) == 0 || (c.At-other.At).Abs() > foldWithin {
		return 0
	}
	shared := 0.0
	for _, word := range c.data {
		if slices.Contains(other.data, word) {
			shared++
		}
	}
	if c.stores() != other.stores() || c.Changes != nil && c.Events == nil {
		shared /= 2
	}
	return math.Pow(shared/float64(len(c.data)), 2)
}

// stores reports whether a step happens within a node, and is not a message.
func (c *candidate) stores() bool { return c.Kind == DiskStep || c.Kind == NodeStep }
