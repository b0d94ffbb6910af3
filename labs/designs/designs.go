// Package designs lists the built-in designs, for a program that offers them beside its own labs.
package designs

import (
	"faultlab/labs"
	"faultlab/labs/analytics"
	"faultlab/labs/cdn"
	"faultlab/labs/controlplane"
	"faultlab/labs/edge"
	"faultlab/labs/graph"
	"faultlab/labs/identity"
	"faultlab/labs/internal/project"
	"faultlab/labs/internal/project/ledgerstages"
	"faultlab/labs/internal/project/queuestages"
	"faultlab/labs/internal/project/raftstages"
	"faultlab/labs/internal/project/storestages"
	"faultlab/labs/lakehouse"
	"faultlab/labs/multicloud"
	"faultlab/labs/multimaster"
	"faultlab/labs/queue"
	"faultlab/labs/recommender"
	"faultlab/labs/rollout"
	"faultlab/labs/settlement"
	"faultlab/labs/training"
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
	lab.Stages = p.Labs()
	for i := range lab.Stages {
		lab.Stages[i].System.Describe = lab.System.Describe // the stages use the design's requests
	}
	return lab
}
