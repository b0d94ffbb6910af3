package controlplane

import (
	"cmp"
	"fmt"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
	"faultlab/nodes/wire"
)

const nameBytesMax = 1024

// validate is [replicated.Design.Validate].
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
		return cmp.Or(checkNames("id", b.ID), checkNames("service", b.Service), checkNames("a volume", b.Volumes...))
	case Drill:
		return checkNames("id", b.ID)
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

func malformed(format string, args ...any) any {
	return wire.Error{Code: wire.Malformed, Text: fmt.Sprintf(format, args...)}
}

// checkNames returns the refusal of a request that has one of these names, or nil.
func checkNames(field string, names ...string) (refusal any) {
	if slices.ContainsFunc(names, func(name string) bool { return len(name) > nameBytesMax }) {
		return malformed("%s exceeds %d bytes", field, nameBytesMax)
	}
	return nil
}
