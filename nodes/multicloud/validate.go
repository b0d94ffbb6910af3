package multicloud

import (
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/internal/intake"
	"faultlab/nodes/replicated"
)

// validate is [replicated.Design.Validate].
func validate(_ *replicated.Node, _ nodes.Topology, request any) (refusal any) {
	switch b := request.(type) {
	case Create:
		if len(b.ID) > intake.NameBytes { // the session table would keep the id
			return refused(whyID)
		}
	case Update:
		return intake.Names("id", b.ID)
	case Stray:
		if b.ID == "" {
			return intake.Malformed("id is empty")
		}
		return intake.Names("id", b.ID)
	case Trouble:
		if !slices.Contains([]string{"outage", "throttle", "quota"}, b.What) {
			return intake.Malformed("what must be outage, throttle or quota")
		}
	}
	return nil
}
