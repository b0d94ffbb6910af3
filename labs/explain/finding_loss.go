package explain

import (
	"cmp"
	"fmt"
	"path"
	"slices"

	"faultlab/labs/trace"
	"faultlab/nodes"
)

// losses adds to the slice what power losses and disk faults did to the files of its nodes. It returns a finding about
// the loss that is closest to the slice's data, or nothing.
func (s *slice) losses(in incident) (first []observation) {
	core := s.core()
	for _, node := range s.scope().nodes {
		for _, l := range s.lives(node, in.crashes) {
			for _, d := range l.damage {
				s.add(0.8*major*nearness(core, d.event.At, d.event.At), d.event)
				used := slices.ContainsFunc(within(core, 0, d.event.ID), func(e *trace.Event) bool {
					return e.Kind == nodes.ActionWrite && e.Node == node && path.Dir(e.Name) == path.Dir(d.file)
				})
				if used && first == nil && d.outage != nil && d.ofEntry() && d.event.ID <= s.horizon {
					text := fmt.Sprintf("The power loss at %s changed %s on %s: %s. %s",
						moment(d.outage.At), d.file, s.name(node), d.what, missingSync(d, nil))
					first = []observation{{text: text, events: []*trace.Event{d.event}}}
					s.add(essential, d.outage)
				}
			}
		}
	}
	lost := slices.DeleteFunc(s.sorted(), func(e *trace.Event) bool { return e.Kind != nodes.ActionLost || s.weights[e.ID] < minor })
	if first != nil || len(lost) == 0 {
		return first
	}
	e := slices.MaxFunc(lost, func(a, b *trace.Event) int { // among equals, the earliest write is the source of the others
		return cmp.Or(cmp.Compare(s.weights[a.ID], s.weights[b.ID]), cmp.Compare(b.Cause, a.Cause))
	})
	lost = slices.DeleteFunc(lost, func(o *trace.Event) bool { return !s.sameLoss(e, o) })
	text := fmt.Sprintf("At %s, %s lost a write to %s, because %s: %s",
		moment(e.At), s.list(lanesOf(lost, nodeOf)), fileName(e.Name), lossReason(e),
		cmp.Or(s.excerpt(s.Content(e)), s.Content(e).Detail))
	return []observation{{text: text, events: lost}}
}

// sameLoss reports whether two nodes lost the same write, at the same time and for the same reason.
func (x *index) sameLoss(a, b *trace.Event) bool {
	return a.At == b.At && a.Name == b.Name && a.Detail == b.Detail && x.Content(a).Text == x.Content(b).Text
}
