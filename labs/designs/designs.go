// Package designs lists the built-in designs, for a program that offers them beside its own labs.
package designs

import (
	"faultlab/labs"
	"faultlab/labs/designs/analytics"
	"faultlab/labs/designs/cdn"
	"faultlab/labs/designs/controlplane"
	"faultlab/labs/designs/edge"
	"faultlab/labs/designs/graph"
	"faultlab/labs/designs/identity"
	"faultlab/labs/designs/lakehouse"
	"faultlab/labs/designs/multicloud"
	"faultlab/labs/designs/multimaster"
	"faultlab/labs/designs/queue"
	"faultlab/labs/designs/recommender"
	"faultlab/labs/designs/rollout"
	"faultlab/labs/designs/settlement"
	"faultlab/labs/designs/training"
	"faultlab/labs/internal/project"
	"faultlab/labs/internal/project/ledgerstages"
	"faultlab/labs/internal/project/queuestages"
	"faultlab/labs/internal/project/raftstages"
	"faultlab/labs/internal/project/storestages"
)

// Labs returns the labs that have nodes of their own, in the order in which lab lists them.
func Labs() []labs.Lab {
	return []labs.Lab{
		withStages(multimaster.Lab(), storestages.Project()), withStages(queue.Lab(), queuestages.Project()),
		withStages(settlement.Lab(), ledgerstages.Project()), rollout.Lab(), controlplane.Lab(), multicloud.Lab(), edge.Lab(),
		cdn.Lab(), training.Lab(), identity.Lab(), analytics.Lab(), recommender.Lab(), lakehouse.Lab(), graph.Lab(),
	}
}

// Projects returns the course projects that lead to no design. These labs have no topology: only their stages can run.
func Projects() []labs.Lab { return []labs.Lab{raftstages.Lab()} }

// withStages adds the stages of a course project to its design.
func withStages(lab labs.Lab, p project.Project) labs.Lab {
	lab.Internal.Stages = p.Labs()
	for i := range lab.Internal.Stages {
		lab.Internal.Stages[i].System.Describe = lab.System.Describe // the stages use the design's requests
	}
	return lab
}
