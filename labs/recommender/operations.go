package recommender

import (
	"fmt"
	"time"

	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	r "faultlab/nodes/recommender"
	"faultlab/nodes/replicated"
)

const drawn = 20 // jobs and rollbacks that the nemesis can ask for

// operations are what an administrator may ask, beside what every group of consensus can be asked for.
var operations = append(labs.Administered(r.Groups),
	once("train", "start a training job now", func(o replicated.Once) any { return r.Train{Once: o} }),
	once("rollback", "permanently withdraw the model that is being served",
		func(o replicated.Once) any { return r.Rollback{Once: o} }),
)

// once is an operation of the registry that is done once under each name, however often it is asked for.
func once(name, about string, do func(replicated.Once) any) labs.Operation {
	return labs.Operation{
		Kind: "ops", Name: name, About: about, Takes: 3 * time.Second,
		Aims: func(nodes.Topology) (all []nemesis.Aim) {
			for i := range drawn {
				all = append(all, nemesis.Aim{Group: fmt.Sprint(name, " ", i+1)})
			}
			return all
		},
		Ask: func(t nodes.Topology, _ nemesis.Aim) []nodes.ID { return t.IDs() },
		Do:  func(a nemesis.Aim) any { return do(replicated.Once{Session: "admin " + a.Group, Number: 1}) },
	}
}
