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

// Catalog is the name of the Raft group that records the snapshots.
const Catalog = "catalog"

// Groups returns the only Raft group, the catalog, which has one node in each region.
func Groups(t nodes.Topology) []replicated.Group {
	return []replicated.Group{{Name: Catalog, Voters: at(t, 0)}}
}

// at returns the node with the given index in each region. The catalog's node has index 0, the stores 1 and 2, and the
// engine 3.
func at(t nodes.Topology, place int) (all []nodes.ID) {
	for _, region := range t.Regions() {
		all = append(all, t.In(region)[place])
	}
	return all
}

// Stores returns all object stores. The objects are split into two shards, and each shard has one store per region. The
// stores of the first shard come first.
func Stores(t nodes.Topology) []nodes.ID { return slices.Concat(at(t, 1), at(t, 2)) }

// Engines returns the query engines, one per region.
func Engines(t nodes.Topology) []nodes.ID { return at(t, 3) }

// Homes returns the stores that should hold an object, normally one in each region. The parameter cold is true if the
// object's table has reduced replication. One of the stores is then left out.
func Homes(t nodes.Topology, name string, cold bool) []nodes.ID {
	all := at(t, 1+int(name[0])%2)
	if cold {
		out := int(name[1]) % len(all)
		all = slices.Delete(all, out, out+1)
	}
	return all
}

// System returns the lakehouse, including its known bugs.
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
			case Commit: // a queued commit gets NotYet before these timeouts
				return time.Second, 1500 * time.Millisecond
			case Look: // the client fails over to another engine after 2 s
				return 0, QueryTimeout
			}
			return 0, 0
		},
		Requests: []any{Begin{}, Look{}, Commit{}, Tend{}, Expire{}, Sweep{}, Cool{}},
		Bodies: []any{
			Append{}, Delete{}, Committed{}, SQL{}, Rows{}, Train{}, Model{}, Compact{}, List{}, Listed{}, Tip{}, Put{}, Stored{}, Fetch{}, Given{},
			Inventory{}, Drop{}, Copy{}, Logged{}, Lacking{}, Swept{}, Dropped{}, Leave{},
		},
		DigestEvery: 8, // a run has few log entries
		Bugs:        bugs,
		Probes:      probes,
		Beside:      func(bug string, n *replicated.Node) nodes.Node { return &member{bug: bug, n: n} },

		Validate: validate,
		Describe: description,

		DetectsLostDisk: true,
	})
}

// A member is the unreplicated part of a node: a store, an engine or idle, depending on the node's index in its region.
type member struct {
	nodes.Node
	bug string
	n   *replicated.Node
}

// Start selects the node's role from the topology, and starts it.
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

// idle is the unreplicated part of a catalog node, which does nothing.
type idle struct{}

func (idle) Start(nodes.Env)                  {}
func (idle) Receive(nodes.Env, nodes.Message) {}
func (idle) Wake(nodes.Env, string)           {}

// sorted returns the keys of a map in ascending order.
func sorted[K cmp.Ordered, V any](m map[K]V) []K { return slices.Sorted(maps.Keys(m)) }
