package training

import (
	"fmt"
	"strconv"
	"time"

	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/designs/training"
)

const urgent = 8 // the number of distinct high-priority jobs that the nemesis can submit

// operations lists the admin operations of every Raft group, and those of the training platform.
var operations = append(labs.Administered(training.Groups),
	labs.Operation{
		Kind: "ops", Name: "resize", About: "temporarily limit jobs to 4, 6 or 8 workers", Takes: 9 * time.Second,
		Aims: aims("4", "6", "8"), Ask: ask,
		Do: func(a nemesis.Aim) any {
			n, _ := strconv.Atoi(a.Group)
			return training.Resize{Workers: n}
		},
		Undo: func(nemesis.Aim) any { return training.Resize{Workers: training.Most} },
	}, labs.Operation{
		Kind: "ops", Name: "preempt", About: "submit a job of higher priority, which preempts the running job",
		Takes: 5 * time.Second,
		Aims: func(nodes.Topology) (all []nemesis.Aim) {
			for i := range urgent {
				all = append(all, nemesis.Aim{Group: fmt.Sprint("urgent ", i+1)})
			}
			return all
		},
		Ask: ask,
		Do: func(a nemesis.Aim) any {
			return training.Submit{ID: a.Group, Steps: 15, Seed: 1, Exchange: "servers", Priority: 9}
		},
	}, labs.Operation{
		Kind: "ops", Name: "save", About: "request a checkpoint ahead of schedule", Aims: aims("all ranks"), Ask: ask,
		Do: func(nemesis.Aim) any { return training.Save{} },
	},
)

func aims(names ...string) func(nodes.Topology) []nemesis.Aim {
	return func(nodes.Topology) (all []nemesis.Aim) {
		for _, name := range names {
			all = append(all, nemesis.Aim{Group: name})
		}
		return all
	}
}

func ask(t nodes.Topology, _ nemesis.Aim) []nodes.ID { return training.PerRack(t, 0) }
