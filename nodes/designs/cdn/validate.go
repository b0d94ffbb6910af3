package cdn

import (
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/internal/intake"
	"faultlab/nodes/replicated"
)

// validate implements [replicated.Design.Validate]. It returns a rejection if a field of a Publish, Purge or Get exceeds
// its length limit, and nil otherwise. The length of the object's name is checked only in a Publish, so that a stored
// object can be read and purged even if its name exceeds the limit.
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
