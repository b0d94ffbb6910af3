package labs

import (
	"faultlab/internal/retune"
	"faultlab/nodes"
)

// weakestTopology returns the topology from which the workload and the checks derive their bounds. If faults change a
// knob, it has the weakest of that knob's values in the run; see [Lab.Retuning].
func (run *Run) weakestTopology(lab Lab) nodes.Topology {
	t := run.Topology
	for _, f := range run.Schedule {
		if len(f.Set) > 0 {
			changed, _ := retune.Parse(lab.System.Knobs, f.Set) // an invalid fault is never injected
			t = lab.Retuning.Weakest(t, lab.System.Knobs, changed)
		}
	}
	return t
}
