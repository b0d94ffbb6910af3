package compose

import (
	"faultlab/labs"
	"faultlab/nodes/cluster/gosim"
)

// A simulated is a System that runs in the simulator: its machines, with all their faults, and its client processes.
type simulated struct {
	*gosim.Cluster
	system *System // nil if the cluster is not started
}

// UnstartedSimulation returns a cluster that only shows which faults a simulated System supports.
func UnstartedSimulation() labs.Cluster { return &simulated{Cluster: &gosim.Cluster{}} }

// Simulated reports whether the services run in the simulator, and not in containers.
func (s *System) Simulated() bool { return s.about.Simulated }
