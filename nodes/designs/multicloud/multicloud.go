// Package multicloud is one control plane that manages machines, buckets and addresses in three clouds.
//
// Each cloud has a control node. The three nodes keep the desired resources and their locations in a replicated log
// (state.go, place.go, learn.go), and answer clients (gateway.go). The leader calls the cloud providers. It compares
// their listings with the log, and creates and deletes resources to remove the differences (reconcile.go, compare.go,
// calls.go). Each provider has its own adapter (aws.go, azure.go, gcp.go). The providers are simulated (cloud.go,
// disk.go, interfaces.go): their listings lag, and they lose replies, throttle requests and enforce quotas.
//
// A call to a provider may arrive long after it was made, and most calls cannot be fenced. So no instance at a provider
// is changed in place. A changed resource gets a new instance, as a new generation. The old instance is then deleted by
// a name that is never reused.
package multicloud

import (
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// group is the name of the Raft group of the control nodes.
const group = "M"

// Clouds lists the names of the clouds. Each is also the id of the node that simulates the cloud's provider.
var Clouds = []string{"aws", "azure", "gcp"}

// System returns the system of the control plane and the three providers, with its known bugs.
func System() nodes.System {
	return replicated.System(replicated.Design{
		Name:     "multi-cloud",
		Groups:   Groups,
		New:      func(bug string, _ replicated.Group) replicated.State { return newState(bug) },
		Group:    groupOf,
		Requests: requests,
		Bodies:   bodies,
		Bugs:     bugs,
		Probes:   probes,
		Patience: patience,
		Beside:   func(bug string, n *replicated.Node) nodes.Node { return &role{bug: bug, n: n} },

		Validate: validate,
		Describe: description,

		DetectsLostDisk: true,
	})
}

// Groups returns the only Raft group, whose voters are the control nodes.
func Groups(t nodes.Topology) []replicated.Group {
	g := replicated.Group{Name: group}
	for _, id := range t.IDs() {
		if !IsCloud(id) {
			g.Voters = append(g.Voters, id)
		}
	}
	return []replicated.Group{g}
}

// IsCloud reports whether a node is a provider rather than a control node.
func IsCloud(id nodes.ID) bool { return cloudNumber(string(id)) >= 0 }

func groupOf(request any) string {
	switch request.(type) {
	case Create, Update, Delete, Bill, Evacuate:
		return group
	}
	return "" // a Get goes to control.Receive, which can fall back on the node's local state
}

// A gateway tries another control node after the first timeout of each pair, and gives up after the second.
const (
	getSilence, getWhole = 200 * time.Millisecond, 350 * time.Millisecond
	silence, whole       = 300 * time.Millisecond, 900 * time.Millisecond
)

// patience returns two timeouts for forwarding a request: the time until another node is tried, and the time until the
// request fails. The timeouts of a Get are short, so that a control node can still serve a stale read in time if no
// leader replies.
func patience(request any) (time.Duration, time.Duration) {
	if _, get := request.(Get); get {
		return getSilence, getWhole
	}
	return silence, whole
}

// A role is the unreplicated part of a node. It wraps either a control node or a provider.
type role struct {
	bug string
	n   *replicated.Node
	nodes.Node
}

// Start starts a provider if the node has the name of a cloud, and a control node otherwise.
func (r *role) Start(env nodes.Env) {
	if IsCloud(env.ID()) {
		r.Node = newCloud(string(env.ID()), r.n)
	} else {
		r.Node = newControl(r.bug, r.n)
	}
	r.Node.Start(env)
}

// Receive passes a message to the control node or provider that r wraps. It drops a client's message unless that
// message is a Get, Trouble or Stray request. Clients therefore cannot call a provider's API.
func (r *role) Receive(env nodes.Env, m nodes.Message) {
	if _, member := env.Topology().Member(m.From); !member {
		switch m.Body.(type) {
		case Get, Trouble, Stray:
		default:
			return
		}
	}
	r.Node.Receive(env, m)
}
