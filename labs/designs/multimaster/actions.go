package multimaster

import (
	"fmt"

	"faultlab/labs/internal/judging"
	mm "faultlab/nodes/designs/multimaster"
)

// actions lists the kinds of disruptive admin requests that the workload sends.
var actions = []string{"bit-flip", "fence", "membership", "move", "snapshot", "split", "transfer"}

// actionOf implements labs.Lab.Actions.Of.
func actionOf(request any) (kind, text string) {
	if impossible(request) {
		return "", ""
	}
	switch in := request.(type) {
	case mm.Flip:
		if in.Session != "" {
			return "bit-flip", "flip a bit of session " + in.Session + " in memory"
		}
		return "bit-flip", "flip a bit of key " + in.Key + " in memory"
	case mm.Fence:
		return "fence", "raise the epoch of range " + in.Range
	case mm.Members:
		if len(in.Out) > 0 {
			return "membership", fmt.Sprintf("remove %s from group %s", judging.List(in.Out), in.Group)
		}
		return "membership", fmt.Sprintf("add %s to group %s", judging.List(in.In), in.Group)
	case mm.MoveRange:
		return "move", fmt.Sprintf("move range %s to group %s", in.Range, in.To)
	case mm.Compact:
		return "snapshot", "take a snapshot of group " + in.Group
	case mm.Split:
		return "split", "split a range at key " + in.At
	case mm.Lead:
		return "transfer", fmt.Sprintf("make %s the leader of group %s", in.Node, in.Group)
	}
	return "", ""
}
