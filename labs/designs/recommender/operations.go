package recommender

import (
	"fmt"
	"time"

	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	r "faultlab/nodes/designs/recommender"
	"faultlab/nodes/replicated"
)

const drawn = 20 // the number of distinct train requests, and of rollbacks, that the nemesis can send

// operations lists the admin operations of every Raft group, and those of the registry.
var operations = append(labs.Administered(r.Groups),
	once("train", "start a training job now", func(o replicated.Once) any { return r.Train{Once: o} }),
	once("rollback", "permanently withdraw the model that is being served",
		func(o replicated.Once) any { return r.Rollback{Once: o} }),
)

// once returns an admin operation on the registry. The function argument builds the operation's request. The operation
// has a fixed number of targets, one for each request that the nemesis can send. Each target has its own session, so
// its request is applied at most once.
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
