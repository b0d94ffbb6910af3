// Package edge is an edge computing platform. It runs WebAssembly code at points of presence (PoPs) close to users,
// with a global store and with objects that each live in one region.
//
// Control nodes keep the global state in a replicated log: releases, the store, and the locations of objects (core.go,
// deploy.go). Each PoP follows that log into a local copy (world.go, copy.go), from which it answers users without
// contacting other nodes (pop.go). The PoPs of a region form a consensus group, which stores that region's objects
// (objects.go, leader.go, call.go). PoPs and these groups run guest code under the same limits (guest.go).
package edge

import (
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/pack"
	"faultlab/nodes/replicated"
)

const (
	coreGroup = "core" // the name of the control nodes' Raft group, and of their zone
	members   = 3      // voters in a region's group
)

// System returns the edge platform, including its known bugs.
func System() nodes.System {
	return replicated.System(replicated.Design{
		Name:     "edge",
		Groups:   Groups,
		New:      newState,
		Requests: requests,
		Bodies:   bodies,
		Bugs:     bugs,
		Probes:   probes,
		Patience: patience,
		Validate: validate,
		Leader: func(message any) string {
			if _, tried := message.(Tried); tried {
				return coreGroup
			}
			return ""
		},
		Beside: func(bug string, n *replicated.Node) nodes.Node { return newPop(bug, n) },

		Describe: description,

		DetectsLostDisk: true,
	})
}

// Controls returns the control nodes.
func Controls(t nodes.Topology) []nodes.ID { return where(t, true) }

// Pops returns the points of presence, which are all nodes except the control nodes.
func Pops(t nodes.Topology) []nodes.ID { return where(t, false) }

func where(t nodes.Topology, controls bool) (ids []nodes.ID) {
	for _, m := range t.Members {
		if (m.Zone == coreGroup) == controls {
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// Groups returns the Raft group of the control nodes, and one group of PoPs for each region. A region's first three
// PoPs are voters, and any others are spares.
func Groups(t nodes.Topology) []replicated.Group {
	controls := Controls(t)
	groups := []replicated.Group{{Name: coreGroup, Voters: controls}}
	for _, region := range t.Regions() {
		pops := slices.DeleteFunc(t.In(region), func(id nodes.ID) bool { return slices.Contains(controls, id) })
		groups = append(groups, replicated.Group{Name: region, Voters: pops[:members], Spares: pops[members:], About: t.Regions()})
	}
	return groups
}

func newState(bug string, g replicated.Group) replicated.State {
	if g.Name == coreGroup {
		return newCore(bug)
	}
	return &region{Objects: map[string]Object{}, name: g.Name, bug: bug, home: func(object string) string { return Home(g.About.([]string), object) }}
}

// Home returns the region in which an object lives until it is first moved. object has the form "tenant/name".
func Home(regions []string, object string) string {
	return regions[pack.Hash(object)%uint64(len(regions))]
}

// patience implements [replicated.Design.Patience]. Deployments and calls get longer timeouts, because they may need
// several round trips between regions.
func patience(request any) (silence, whole time.Duration) {
	switch request.(type) {
	// The client tries another PoP after 1 s, so the gateway must give up on a failed leader sooner than that.
	case Deploy:
		return 500 * time.Millisecond, 2500 * time.Millisecond
	case Call: // a call may cause nested calls
		return 0, 2500 * time.Millisecond
	}
	return 0, 0
}
