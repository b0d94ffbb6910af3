// Package cdn is a content delivery network. It caches objects near their users, and never serves a stale object as fresh.
//
// The origin (core in the code) is one consensus group. It stores the versions of objects (state.go) and tracks which
// caches may be serving which objects (lead.go). Each region has a regional cache (cluster) in front of the origin, and
// two edge caches in front of the regional cache. All caches follow the origin's changes and hold a lease (follow.go),
// store chunks of bodies (parts) in memory and on disk (store.go, fifo.go), and coalesce concurrent misses into one
// fetch (fetch.go). Edges answer users (edge.go), and prefetch the objects likely to be requested next (predict.go).
package cdn

import (
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// Core is the name of the origin's Raft group, which stores the versions of objects.
const Core = "core"

// Groups returns the only Raft group, [Core]. It has one origin node in each region.
func Groups(t nodes.Topology) []replicated.Group {
	return []replicated.Group{{Name: Core, Voters: At(t, coreAt)}}
}

// Positions of the nodes within a region. The two edges have the positions 0 and 1.
const (
	clusterAt = 2
	coreAt    = 3
)

// At returns the node at the given position in each region. The edges are at 0 and 1, the regional cache at 2, and the
// origin node at 3.
func At(t nodes.Topology, place int) (all []nodes.ID) {
	for _, region := range t.Regions() {
		all = append(all, t.In(region)[place])
	}
	return all
}

// Caches returns all edges and regional caches.
func Caches(t nodes.Topology) []nodes.ID { return slices.Concat(At(t, 0), At(t, 1), At(t, clusterAt)) }

// System returns the content delivery network, including its known bugs.
func System() nodes.System {
	return replicated.System(replicated.Design{
		Name:   "cdn",
		Groups: Groups,
		New:    func(bug string, _ replicated.Group) replicated.State { return newState(bug) },
		Group: func(request any) string {
			switch request.(type) {
			case Publish, Purge:
				return Core
			}
			return ""
		},
		Leader: func(message any) string {
			if _, ok := message.(Dropped); ok {
				return Core
			}
			return ""
		},
		Patience: func(request any) (silence, whole time.Duration) {
			switch request.(type) {
			// The leader does not reply while it waits for caches, so the gateway must not time out. A client that gets
			// no reply retries at another edge.
			case Publish, Purge:
				return 20 * time.Second, 20 * time.Second
			}
			return 0, 0
		},
		Validate: validate,
		Requests: []any{Publish{}, Purge{}, Finish{}, Follow{}, Read{}},
		Bodies: []any{
			Published{}, Purged{}, Get{}, Object{}, Drain{}, Resize{}, Changes{}, Dropped{}, Fetch{}, Given{}, Part{},
			Changed{}, Served{}, Holds{}, purgeEntry{},
		},
		Bugs:        bugs,
		Probes:      probes,
		DigestEvery: 2, // low, because writes are rare
		Beside:      func(bug string, n *replicated.Node) nodes.Node { return &cache{bug: bug, n: n} },

		Describe: description,

		DetectsLostDisk: true,
	})
}
