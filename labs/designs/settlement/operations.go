package settlement

import (
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	s "faultlab/nodes/designs/settlement"
)

// operations lists the admin operations that the nemesis can request, and the outages of the FX and compliance services.
var operations = []labs.Operation{
	{
		Kind: "ops", Name: "close-window", About: "the open settlement window of a region is closed, netted and settled",
		Aims: func(t nodes.Topology) (list []nemesis.Aim) {
			for _, region := range t.Regions() {
				list = append(list, nemesis.Aim{Group: region})
			}
			return list
		},
		// A retry may close a further window, which is harmless.
		Do:  func(a nemesis.Aim) any { return s.CloseWindow{Region: a.Group} },
		Ask: func(t nodes.Topology, _ nemesis.Aim) []nodes.ID { return newLayout(t).ledger },
	}, {
		Kind: "ops", Name: "transfer", About: "the leadership of a shard is transferred to another replica",
		Aims: replicas,
		Do:   func(a nemesis.Aim) any { return s.Lead{Shard: a.Group, Node: a.Nodes[0]} },
		Ask:  func(t nodes.Topology, _ nemesis.Aim) []nodes.ID { return newLayout(t).ledger },
	}, {
		Kind: "ops", Name: "snapshot", About: "a replica of a shard takes a snapshot and truncates its Raft log",
		Aims: replicas,
		Do:   func(a nemesis.Aim) any { return s.TakeSnapshot{Shard: a.Group} },
		Ask:  func(_ nodes.Topology, a nemesis.Aim) []nodes.ID { return a.Nodes },
	}, {
		Kind: "ops", Name: "compact", About: "a shard's older entries are replaced by their hashes and balances",
		Aims: func(t nodes.Topology) (list []nemesis.Aim) {
			for _, shard := range newLayout(t).shards {
				list = append(list, nemesis.Aim{Group: shard.name})
			}
			return list
		},
		Do:  func(a nemesis.Aim) any { return s.Compact{Shard: a.Group} },
		Ask: func(t nodes.Topology, _ nemesis.Aim) []nodes.ID { return newLayout(t).ledger },
	}, {
		Kind: "ops", Name: "scrub", About: "a replica reads all its entries back from disk and verifies them",
		Aims: func(t nodes.Topology) []nemesis.Aim { return each(newLayout(t).ledger) },
		Do:   func(nemesis.Aim) any { return s.Scrub{} },
		Ask:  func(_ nodes.Topology, a nemesis.Aim) []nodes.ID { return a.Nodes },
	},
	ails("fx-down", "the source of exchange rates does not answer", "down", exchange),
	ails("fx-slow", "the FX engine answers late", "slow", exchange),
	ails("compliance-down", "the compliance service of a region does not answer", "down", services),
	ails("compliance-slow", "the compliance service of a region answers late", "slow", services),
}

// ails returns an operation that makes a service slow or down for a while.
func ails(name, about, be string, aims func(nodes.Topology) []nemesis.Aim) labs.Operation {
	return labs.Operation{
		Kind: "ops", Name: name, About: about, Aims: aims,
		Do:   func(nemesis.Aim) any { return s.Service{Be: be} },
		Undo: func(nemesis.Aim) any { return s.Service{Be: "up"} },
		Ask:  func(_ nodes.Topology, a nemesis.Aim) []nodes.ID { return a.Nodes },
	}
}

func exchange(t nodes.Topology) []nemesis.Aim { return each([]nodes.ID{newLayout(t).fx}) }

func services(t nodes.Topology) []nemesis.Aim { return each(newLayout(t).compliance) }

func each(ids []nodes.ID) (list []nemesis.Aim) {
	for _, id := range ids {
		list = append(list, nemesis.Aim{Nodes: []nodes.ID{id}})
	}
	return list
}

// replicas returns each member of each shard.
func replicas(t nodes.Topology) (list []nemesis.Aim) {
	for _, shard := range newLayout(t).shards {
		for _, v := range shard.voters {
			list = append(list, nemesis.Aim{Group: shard.name, Nodes: []nodes.ID{v}})
		}
	}
	return list
}
