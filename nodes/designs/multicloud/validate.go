package multicloud

import (
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/internal/intake"
	"faultlab/nodes/replicated"
)

// validate implements [replicated.Design.Validate].
func validate(_ *replicated.Node, _ nodes.Topology, request any) (refusal any) {
	switch b := request.(type) {
	case Create:
		if len(b.ID) > intake.NameBytes { // checked before the log, because the session table would store the id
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
