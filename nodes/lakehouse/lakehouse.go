// Package lakehouse keeps one copy of the data for both SQL and machine learning. The rows of its tables are in Parquet files
// on object stores.
//
// One consensus group, the catalog, records the files of each snapshot (catalog.go). Its leader orders commits (commit_queue.go),
// expires old snapshots, and has the stores delete objects that no snapshot uses (maintenance.go). Stores keep immutable objects
// under their hashes (store.go): files of rows (files.go) and versions of tables (snapshot.go).
//
// Engines are stateless (engine.go). They upload and download objects (objects.go), and commit appends, deletes (commit.go)
// and compactions (compact.go). They also run SQL queries (view.go, sql.go) and train models (train.go) on snapshots.
package lakehouse

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// Catalog is the name of the group that knows the snapshots.
const Catalog = "catalog"

// Groups are the catalog alone: a node in each region.
func Groups(t nodes.Topology) []replicated.Group {
	return []replicated.Group{{Name: Catalog, Voters: at(t, 0)}}
}

// at returns the nodes that have a place in each region: the catalog's node has 0, the stores 1 and 2, and the engine 3.
func at(t nodes.Topology, place int) (all []nodes.ID) {
	for _, region := range t.Regions() {
		all = append(all, t.In(region)[place])
	}
	return all
}

// Stores are all stores: first those that keep one half of the objects, one in each region, and then the others.
func Stores(t nodes.Topology) []nodes.ID { return slices.Concat(at(t, 1), at(t, 2)) }

// Engines are all engines.
func Engines(t nodes.Topology) []nodes.ID { return at(t, 3) }

// Homes are the stores that are to keep an object: one in each region, and for a cold table in two of them.
func Homes(t nodes.Topology, name string, cold bool) []nodes.ID {
	all := at(t, 1+int(name[0])%2)
	if cold {
		out := int(name[1]) % len(all)
		all = slices.Delete(all, out, out+1)
	}
	return all
}

// System is the lakehouse, with its known mistakes.
func System() nodes.System {
	return replicated.System(replicated.Design{
		Name:   "lakehouse",
		Groups: Groups,
		New:    func(bug string, _ replicated.Group) replicated.State { return newCatalog(bug) },
		Group: func(request any) string {
			switch request.(type) {
			case Expire, Sweep, Cool:
				return Catalog
			}
			return ""
		},
		Leader: func(message any) string {
			switch message.(type) {
			case Listed, Leave:
				return Catalog
			}
			return ""
		},
		Patience: func(request any) (silence, whole time.Duration) {
			switch request.(type) {
			case Commit: // while it waits for its turn it hears so sooner
				return time.Second, 1500 * time.Millisecond
			case Look: // the client asks another engine after 2 s
				return 0, QueryTimeout
			}
			return 0, 0
		},
		Requests: []any{Begin{}, Look{}, Commit{}, Tend{}, Expire{}, Sweep{}, Cool{}},
		Bodies: []any{
			Append{}, Delete{}, Committed{}, SQL{}, Rows{}, Train{}, Model{}, Compact{}, List{}, Listed{}, Tip{}, Put{}, Stored{}, Fetch{}, Given{},
			Inventory{}, Drop{}, Copy{}, Logged{}, Lacking{}, Swept{}, Dropped{}, Leave{},
		},
		DigestEvery: 8, // the log is short
		Bugs:        bugs,
		Probes:      probes,
		Beside:      func(bug string, n *replicated.Node) nodes.Node { return &member{bug: bug, n: n} },

		Validate: validate,
		Describe: description,

		DetectsLostDisk: true,
	})
}

// A member is what a node does beside the log, by its place.
type member struct {
	nodes.Node
	bug string
	n   *replicated.Node
}

// Start takes the part that the node's place says.
func (m *member) Start(env nodes.Env) {
	t := env.Topology()
	switch {
	case slices.Contains(Stores(t), env.ID()):
		m.Node = &store{bug: m.bug}
	case slices.Contains(Engines(t), env.ID()):
		m.Node = &engine{bug: m.bug, n: m.n}
	default:
		m.Node = idle{}
	}
	m.Node.Start(env)
}

// idle is what a node of the catalog does beside the log.
type idle struct{}

func (idle) Start(nodes.Env)                  {}
func (idle) Receive(nodes.Env, nodes.Message) {}
func (idle) Wake(nodes.Env, string)           {}

// sorted are the keys of a map in their order.
func sorted[K cmp.Ordered, V any](m map[K]V) []K { return slices.Sorted(maps.Keys(m)) }
