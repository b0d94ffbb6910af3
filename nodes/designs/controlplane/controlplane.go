// Package controlplane is the control plane of a data centre. It forecasts load, and places, scales and repairs services.
//
// Each region has three controllers, whose replicated log holds the desired state and the plan for each service (state.go,
// plan.go, repair.go). All controllers send plans to the region's machines (enact.go), and receive their status. The leader
// forecasts load and wear (scale.go, forecast.go), diagnoses failures and orders repairs (heal.go, causes.go). A machine runs
// the newest plan that it has received (machine.go, replica.go), holds replicas of volumes (volume.go), and forwards client
// requests (gateway.go). It needs no controller for any of that.
//
// The greatest risk in such a system is its own automation. So a machine rejects a plan that is older than its current one,
// and does not stop a replica that the other replicas depend on. No repair is made while the cause of a failure is unclear.
package controlplane

import (
	"cmp"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// System returns the control plane, with its known bugs.
func System() nodes.System {
	return replicated.System(replicated.Design{
		Name:     "control-plane",
		Groups:   Groups,
		New:      func(bug string, g replicated.Group) replicated.State { return newState(bug, g.Name, g.About.(*Layout)) },
		Group:    groupOf,
		Requests: requests,
		Bodies:   bodies,
		Bugs:     bugs,
		Probes:   probes,
		Beside:   func(bug string, n *replicated.Node) nodes.Node { return &role{bug: bug, n: n} },

		Validate: validate,
		Describe: description,

		DetectsLostDisk: true,
	})
}

// A role is the part of a node that is not replicated. It is either a controller or a machine.
type role struct {
	bug string
	n   *replicated.Node
	nodes.Node
}

// Boot runs before the Raft log is replayed. It does nothing unless the bug oldViewDeletes is enabled. With that bug, a
// controller sends machines the stale plans that it has before the replay.
func (r *role) Boot(env nodes.Env) {
	if region := regionOf(env.ID()); r.bug == oldViewDeletes && !isMachine(env.ID()) {
		newController(r.bug, r.n, NewLayout(env.Topology()), region).enact(env)
	}
}

// Start starts a controller or a machine, depending on the node's name.
func (r *role) Start(env nodes.Env) {
	l := NewLayout(env.Topology())
	if region := regionOf(env.ID()); isMachine(env.ID()) {
		m := newMachine(r.bug, r.n, l, region, 0)
		r.Node = &m
	} else {
		r.Node = newController(r.bug, r.n, l, region)
	}
	r.Node.Start(env)
}

// Receive passes a message to the controller or machine. It drops internal messages that come from a client, and refuses
// a client request that was sent to the wrong kind of node.
func (r *role) Receive(env nodes.Env, m nodes.Message) {
	if _, member := env.Topology().Member(m.From); !member {
		_, controls := r.Node.(*controller)
		switch b := m.Body.(type) {
		case Drain:
			r.drain(env, m.From, b)
			return
		case Call, Store, Read, Wear:
			if controls {
				env.Send(m.From, replicated.Refused{Why: "a controller runs nothing: ask a machine"})
				return
			}
		case Fleet:
			if !controls {
				env.Send(m.From, replicated.Refused{Why: "a machine knows its own plans alone: ask a controller"})
				return
			}
		default:
			return
		}
	}
	r.Node.Receive(env, m)
}

// drain forwards an administrator's Drain to the machine's region. The forwarded request may be delayed until after the
// end of the drain, so a controller of that region adds the generation that it knows: see Drain.Seen.
func (r *role) drain(env nodes.Env, client nodes.ID, b Drain) {
	region := cmp.Or(regionOf(b.Machine), "?")
	switch node := r.Node.(type) {
	case *controller:
		if s := node.state(); s != nil && region == node.region && b.Seen == 0 {
			b.Seen = s.Generation
		}
	case *machine:
		if b.Off && b.Machine == env.ID() {
			node.wantsDrain = false
		}
	}
	if b.Off {
		b.Seen = max(b.Seen, 1) // see state.drain
	}
	r.n.Pass(env, client, region, b)
}
