package explain

import (
	"slices"

	"faultlab/labs/trace"
	"faultlab/nodes"
)

// Limits on the number of steps in a story, without faults.
const (
	briefSteps = 32 // above this, a story leaves out the steps that add little to other steps
	maxSteps   = 48 // above this, it leaves out its earliest minor steps, whatever they say
)

// shorten removes minor steps from a long causal slice, the least informative kind first. It keeps the key steps, the steps
// that the observations cite, and all steps other than messages, writes and reported events.
func (s *slice) shorten(observations []observation) {
	cited := map[*trace.Event]bool{}
	for _, o := range observations {
		for _, e := range o.events {
			cited[e] = true
		}
	}
	all := s.drafts()
	count := len(all)
	minor := slices.DeleteFunc(slices.Clone(all), func(d *draft) bool {
		if kind := d.head().Kind; kind != nodes.ActionSend && kind != nodes.ActionWrite && kind != trace.Emit {
			return true
		}
		return s.isKey(d) || slices.ContainsFunc(slices.Concat(d.heads, d.others), func(e *trace.Event) bool { return cited[e] })
	})
	remove := func(matches func(*draft) bool) {
		minor = slices.DeleteFunc(minor, func(d *draft) bool {
			if !matches(d) {
				return false
			}
			count--
			for _, e := range slices.Concat(d.heads, d.others) {
				if e.Kind != nodes.ActionSynced { // an fsync may cover other writes too
					delete(s.events, e.ID)
				}
			}
			return true
		})
	}
	isReport := func(d *draft) bool { return d.head().Kind == trace.Emit }
	isPrompt := func(d *draft) bool { return s.isReplication(d, false) }
	isLate := func(d *draft) bool { return s.isReplication(d, true) }
	// Each kind goes as a whole, because a part of the replication would suggest that the rest did not happen.
	for _, kind := range []func(*draft) bool{isPrompt, isReport, isLate} {
		if count > briefSteps {
			remove(kind)
		}
	}
	remove(func(*draft) bool { return count > maxSteps })
}

// isReplication reports whether a step only delivers data that the receiver writes, or acknowledges such a delivery. A
// late delivery counts only with orLate.
func (s *slice) isReplication(d *draft, orLate bool) bool {
	h := d.head()
	irregular := func(e *trace.Event) bool { return e.Detail != "" && (!orLate || e.Kind == nodes.ActionDrop) }
	if h.Kind != nodes.ActionSend || slices.ContainsFunc(d.others, irregular) {
		return false // a message that was lost or late is no routine
	}
	stores := func(e *trace.Event) bool {
		return e != nil && e.Kind == nodes.ActionReceive && len(s.effects(e, nodes.ActionWrite)) > 0
	}
	cause := s.Event(h.Cause)
	broadcast := len(lanesOf(d.heads, peerOf)) > 1
	inGroup := h.Group != "" && numbersOf(h)["term"] != ""
	return inGroup || broadcast && slices.ContainsFunc(d.others, stores) || stores(cause) && cause.Peer == h.Peer
}
