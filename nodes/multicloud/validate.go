package multicloud

import (
	"fmt"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
	"faultlab/nodes/wire"
)

const nameBytesMax = 1024

// validate is [replicated.Design.Validate].
func validate(_ *replicated.Node, _ nodes.Topology, request any) (refusal any) {
	switch b := request.(type) {
	case Create:
		if len(b.ID) > nameBytesMax { // the session table would keep the id
			return refused(whyID)
		}
	case Update:
		return checkNames("id", b.ID)
	case Stray:
		if b.ID == "" {
			return malformed("id is empty")
		}
		return checkNames("id", b.ID)
	case Trouble:
		if !slices.Contains([]string{"outage", "throttle", "quota"}, b.What) {
			return malformed("what must be outage, throttle or quota")
		}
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
