// Package multicloud is one control plane that manages machines, buckets and addresses in three clouds.
//
// Each cloud has a control node. The three nodes keep the desired resources and their locations in a replicated log
// (state.go, place.go, learn.go), and answer clients (gateway.go). The leader calls the cloud providers. It compares
// their listings with the log, and creates and deletes resources to remove the differences (reconcile.go, compare.go,
// calls.go). Each provider has its own adapter (aws.go, azure.go, gcp.go). The providers are simulated (cloud.go,
// disk.go, interfaces.go): their listings lag, and they lose replies, throttle requests and enforce quotas.
//
// A call to a provider may arrive long after it was made, and most calls cannot be fenced. So no resource is changed in
// place. A changed resource is created again as a new generation, and the old one is then deleted by a name that is
// never reused.
package multicloud

import (
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// group is the consensus group of the control nodes.
const group = "M"

// Clouds are the providers, by the names of their nodes.
var Clouds = []string{"aws", "azure", "gcp"}

// System is the control plane and the three clouds, with its known mistakes.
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

// Groups are the control nodes.
func Groups(t nodes.Topology) []replicated.Group {
	g := replicated.Group{Name: group}
	for _, id := range t.IDs() {
		if !IsCloud(id) {
			g.Voters = append(g.Voters, id)
		}
	}
	return []replicated.Group{g}
}

// IsCloud says whether a member is a provider, and not a control node.
func IsCloud(id nodes.ID) bool { return cloudNumber(string(id)) >= 0 }

func groupOf(request any) string {
	switch request.(type) {
	case Create, Update, Delete, Bill, Evacuate:
		return group
	}
	return "" // a Get may be answered from what a control node knows itself
}

// How long a gateway hears nothing before it asks another control node, and when it gives up.
const (
	getSilence, getWhole = 200 * time.Millisecond, 350 * time.Millisecond
	silence, whole       = 300 * time.Millisecond, 900 * time.Millisecond
)

// patience has a Get answered in time by what a control node knows, if no leader does.
func patience(request any) (time.Duration, time.Duration) {
	if _, get := request.(Get); get {
		return getSilence, getWhole
	}
	return silence, whole
}

// A role is what a node does beside its part in the log: it is a control node or a cloud.
type role struct {
	bug string
	n   *replicated.Node
	nodes.Node
}

// Start takes the part that the node's name says.
func (r *role) Start(env nodes.Env) {
	if IsCloud(env.ID()) {
		r.Node = newCloud(string(env.ID()), r.n)
	} else {
		r.Node = newControl(r.bug, r.n)
	}
	r.Node.Start(env)
}

// Receive handles a message. Clients speak to no provider, but an administrator may do it harm.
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
