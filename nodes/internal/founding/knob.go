package founding

import "faultlab/nodes"

// FirstBoot is the knob for the [nodes.Boot] of a simulated node's first start, if its system detects lost disks.
var FirstBoot = nodes.ChoiceKnob("first-boot", []string{nodes.New.String(), nodes.Empty.String()},
	"whether the simulator tells nodes that their cluster is new, or starts them empty like real nodes")

// Unannounced reports whether the nodes of a run must find out by themselves that their cluster is new.
func Unannounced(t nodes.Topology) bool { return FirstBoot.Int(t) != 0 }
