package lakehouse

import (
	"fmt"
	"time"

	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	l "faultlab/nodes/designs/lakehouse"
)

// operations lists the admin operations: those of every Raft group, and those of the lakehouse.
var operations = append(labs.Administered(l.Groups),
	labs.Operation{
		Kind: "ops", Name: "compact", About: "rewrite a table into fewer files, without its deleted rows",
		Takes: 4 * time.Second,
		Aims: func(t nodes.Topology) (all []nemesis.Aim) {
			for _, table := range l.Tables() {
				for _, id := range l.Engines(t) {
					all = append(all, nemesis.Aim{Group: table.Name, Nodes: []nodes.ID{id}})
				}
			}
			return all
		},
		Ask: func(_ nodes.Topology, a nemesis.Aim) []nodes.ID { return a.Nodes },
		Do:  func(a nemesis.Aim) any { return l.Compact{Table: a.Group, First: true} },
	},
	ofCatalog("expire", "expire all snapshots except the newest", l.Expire{}),
	ofCatalog("sweep", "start garbage collection and repair on the object stores", l.Sweep{}),
	ofTable("cool", "reduce the number of replicas of a table's objects by one", false),
	ofTable("warm", "restore the full number of replicas of a table's objects", true),
)

func ofTable(name, about string, off bool) labs.Operation {
	return labs.Operation{
		Kind: "ops", Name: name, About: about, Ask: anyone,
		Aims: func(nodes.Topology) (all []nemesis.Aim) {
			for _, table := range l.Tables() {
				all = append(all, nemesis.Aim{Group: table.Name})
			}
			return all
		},
		Do: func(a nemesis.Aim) any { return l.Cool{Table: a.Group, Off: off} },
	}
}

func anyone(t nodes.Topology, _ nemesis.Aim) []nodes.ID { return l.Groups(t)[0].Voters }

const drawn = 10 // number of distinct targets with which the nemesis can repeat one catalog operation

func ofCatalog(name, about string, request any) labs.Operation {
	return labs.Operation{
		Kind: "ops", Name: name, About: about, Ask: anyone,
		Aims: func(nodes.Topology) (all []nemesis.Aim) {
			for i := range drawn {
				all = append(all, nemesis.Aim{Group: fmt.Sprint(name, " ", i+1)})
			}
			return all
		},
		Do: func(nemesis.Aim) any { return request },
	}
}
