package controlplane

import (
	"cmp"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/internal/intake"
	"faultlab/nodes/replicated"
)

// validate implements [replicated.Design.Validate].
func validate(_ *replicated.Node, t nodes.Topology, request any) (refusal any) {
	switch b := request.(type) {
	case Call:
		region := home(b.Service)
		if !slices.ContainsFunc(t.Members, func(m nodes.Member) bool { return m.Region == region }) {
			return refused("a service is named REGION/NAME, and there is no region %.80q", region)
		}
	case Want:
		if len(slices.Compact(slices.Sorted(slices.Values(b.Volumes)))) < len(b.Volumes) {
			return refused("volumes lists a volume twice")
		}
		return cmp.Or(intake.Names("id", b.ID), intake.Names("service", b.Service), intake.Names("volumes", b.Volumes...))
	case Drill:
		return intake.Names("id", b.ID)
	case Wear:
		for i, id := range b.Machines {
			if _, member := t.Member(id); !member || !isMachine(id) {
				return refused("there is no machine %.80s", id)
			}
			if slices.Contains(b.Machines[:i], id) {
				return refused("machines lists %s twice", id)
			}
		}
	case Enact:
		return refused("only a controller may send a plan")
	}
	return nil
}
