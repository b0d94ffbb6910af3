package cdn

import (
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/internal/intake"
	"faultlab/nodes/replicated"
)

// validate implements [replicated.Design.Validate]. Only a publish has a limit on the object's name, so every stored
// object can be read and purged.
func validate(_ *replicated.Node, _ nodes.Topology, request any) (refusal any) {
	switch b := request.(type) {
	case Publish:
		return intake.Limits{}.Check(b)
	case Purge:
		return intake.Limits{}.Check(Purge{ID: b.ID})
	case Get:
		return intake.Limits{}.Check(Get{Lang: b.Lang, User: b.User})
	}
	return nil
}

// reusesID reports whether a publish or a purge has the same id as an applied or waiting request with different
// contents.
func (d *leader) reusesID(id string, request any) bool {
	first, known := d.s.Works[id]
	if waiters := d.l.Waiters(id); !known && len(waiters) > 0 {
		first, known = workOf(waiters[0].Request), true
	}
	w := workOf(request)
	sameBody := first.Size == w.Size && first.Varies == w.Varies && first.Private == w.Private
	same := first.Name == w.Name && sameBody && slices.Equal(first.Tags, w.Tags) && !first.Digest.Conflicts(w.Digest)
	return known && !same
}
