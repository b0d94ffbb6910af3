package explain

import (
	"slices"

	"faultlab/labs/trace"
	"faultlab/nodes"
)

// maxSteps is the number of steps, without faults, above which a story leaves out minor steps.
const maxSteps = 32

// shorten removes minor steps from a long causal slice, the least informative kind first. It keeps the key steps, the steps
// that the observations cite, and all steps other than messages, writes and reported events.
func (s *slice) shorten(observations []observation) {
	cited := map[*trace.Event]bool{}
	for _, o := range observations {
		for _, e := range o.events {
			cited[e] = true
		}
	}
	drafts := s.drafts()
	excess := len(drafts) - maxSteps
	drafts = slices.DeleteFunc(drafts, func(d *draft) bool {
		kind := d.head().Kind
		minor := kind == nodes.ActionSend || kind == nodes.ActionWrite || kind == trace.Emit
		return !minor || s.isKey(d) || slices.ContainsFunc(slices.Concat(d.heads, d.others), func(e *trace.Event) bool { return cited[e] })
	})
	remove := func(d *draft) {
		excess--
		for _, e := range slices.Concat(d.heads, d.others) {
			if e.Kind != nodes.ActionSynced { // an fsync may cover other writes too
				delete(s.events, e.ID)
			}
		}
	}
	// Replication goes as a whole, because a part of it would suggest that the rest did not happen.
	for _, minor := range []func(*draft) bool{s.isReplication, func(d *draft) bool { return d.head().Kind == trace.Emit }} {
		if excess > 0 {
			drafts = slices.DeleteFunc(drafts, func(d *draft) bool {
				if !minor(d) {
					return false
				}
				remove(d)
				return true
			})
		}
	}
	for _, d := range drafts[:max(0, min(len(drafts), excess))] { // the steps nearest to the violation stay
		remove(d)
	}
}

// isReplication reports whether a step only delivers data that the receiver writes, or acknowledges such a delivery.
func (s *slice) isReplication(d *draft) bool {
	h := d.head()
	if h.Kind != nodes.ActionSend || slices.ContainsFunc(d.others, func(e *trace.Event) bool { return e.Detail != "" }) {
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
