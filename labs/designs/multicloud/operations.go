package multicloud

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	p "faultlab/nodes/designs/multicloud"
)

const drawn = 10 // the number of distinct Stray requests that the nemesis can send for each cloud

// operations lists the admin operations of every Raft group, the faults of a provider, and the evacuation of a cloud.
var operations = append(labs.Administered(p.Groups),
	trouble("outage", "a provider's API is down, but its machines keep running", 6*time.Second), // detected after 3 s
	trouble("throttle", "a provider throttles most API calls", 0),
	trouble("quota", "a provider halves its quota", 0),
	labs.Operation{
		Kind: "ops", Name: "stray",
		About: "an instance is deleted at its provider, without the control plane's knowledge", Takes: 3 * time.Second,
		Aims: func(nodes.Topology) (all []nemesis.Aim) {
			for _, cloud := range p.Clouds {
				for i := range drawn {
					all = append(all, nemesis.Aim{Group: fmt.Sprint(cloud, " ", i+1)})
				}
			}
			return all
		},
		Ask: func(t nodes.Topology, a nemesis.Aim) []nodes.ID { // if no instance is ready there, try the next cloud
			first := slices.Index(p.Clouds, string(provider(t, a)[0]))
			return ids(slices.Concat(p.Clouds[first:], p.Clouds[:first]))
		},
		Do: func(a nemesis.Aim) any { return p.Stray{ID: a.Group} },
	}, labs.Operation{
		Kind: "ops", Name: "evacuate",
		About: "all unpinned machines are moved out of one cloud, and no new ones go there", Takes: 9 * time.Second,
		Aims: func(t nodes.Topology) []nemesis.Aim { // favor aws and gcp: azure costs the most, so it runs little
			all := clouds(t)
			return append(all, all[0], all[2], all[0], all[2])
		},
		Ask:  func(t nodes.Topology, _ nemesis.Aim) []nodes.ID { return p.Groups(t)[0].Voters },
		Do:   func(a nemesis.Aim) any { return p.Evacuate{Cloud: a.Group} },
		Undo: func(a nemesis.Aim) any { return p.Evacuate{Cloud: a.Group, Off: true} },
	},
)

func clouds(nodes.Topology) (all []nemesis.Aim) {
	for _, cloud := range p.Clouds {
		all = append(all, nemesis.Aim{Group: cloud, Nodes: []nodes.ID{nodes.ID(cloud)}})
	}
	return all
}

func ids(names []string) (all []nodes.ID) {
	for _, name := range names {
		all = append(all, nodes.ID(name))
	}
	return all
}

// provider returns the provider node that a target names. The target's group has the form "aws" or "aws 3".
func provider(_ nodes.Topology, a nemesis.Aim) []nodes.ID {
	cloud, _, _ := strings.Cut(a.Group, " ")
	return []nodes.ID{nodes.ID(cloud)}
}

// trouble returns an admin operation that injects a fault at a provider. Undoing the operation ends the fault.
func trouble(what, about string, takes time.Duration) labs.Operation {
	return labs.Operation{
		Kind: "ops", Name: what, About: about, Takes: takes, Aims: clouds, Ask: provider,
		Do:   func(nemesis.Aim) any { return p.Trouble{What: what, On: true} },
		Undo: func(nemesis.Aim) any { return p.Trouble{What: what} },
	}
}
