package queue

import (
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A node is the part of a member that runs outside its consensus groups. It tracks which region serves each keyspace and where
// shards are, routes requests to their groups, and runs promotions.
type node struct {
	bug    string
	region string
	groups *replicated.Node
	layout *Layout
	atlas  map[string]*atlas // by keyspace
	known  Regimes           // this node's copy of the directory
	told   time.Time         // when this node last received a broadcast of the directory
	moves  []*move
	behind map[candidacy]uint64 // the last progress of each pending promotion; see move.behind
	resent map[string]resending // by keyspace

	refusals map[candidacy]refusal // of the promotions that would need force
	pinged   lagReport             // the highest lag in the recent pings of promotions
}

// Boot restores the node's directory before any of its groups starts.
func (n *node) Boot(env nodes.Env) {
	n.layout, n.atlas = NewLayout(env.Topology()), map[string]*atlas{}
	me, _ := env.Topology().Member(env.ID())
	n.region = me.Region
	n.checkOldPlacement(env)
	for _, region := range n.layout.Regions {
		n.atlas[region] = newAtlas(region)
	}
	n.resent = map[string]resending{}
	n.behind = map[candidacy]uint64{}
	n.refusals = map[candidacy]refusal{}
	n.recall(env)
}

// Start implements nodes.Node.
func (*node) Start(nodes.Env) {}

// Receive handles a message.
func (n *node) Receive(env nodes.Env, m nodes.Message) {
	if n.isRemoved(n.region) && readsMirrors(m.Body) {
		env.Send(m.From, removedRefusal(n.region))
		return
	}
	switch b := m.Body.(type) {
	case Regimes:
		if _, member := env.Topology().Member(m.From); member {
			n.groups.Heard(Directory, m.From) // so that a promotion does not try a leader in the lost region
			n.told = env.Now()
			n.learn(env, b)
		}
	case Promote:
		n.promote(env, m.From, b, false)
	case PromoteNow:
		n.promote(env, m.From, Promote{b.Home, b.To, true}, true)
	case forwardedPromotion:
		n.promoteForwarded(env, b)
	case promotionPing:
		n.answerPing(env, m.From, b)
	case promotionPong:
		if from, member := env.Topology().Member(m.From); member {
			n.notePong(from, b)
		}
	case Report:
		n.report(env, m.From, b)
	case Resend:
		n.resend(env, m.From, b.Home)
	case Reconcile:
		n.reconcile(env, m.From, b.Home)
	case Reload:
		n.reload(env, m.From, b)
	case Describe:
		n.describe(env, m.From, b)
	case Lead:
		n.manage(env, m.From, b.Group, replicated.HandOver{Group: b.Group, Node: b.Node})
	case RemoveRegion:
		n.askDirectory(env, b, maxLag, func(env nodes.Env, answer any) { n.tell(env, m.From, b, answer) })
	case SnapshotNow:
		n.manage(env, m.From, b.Group, b)
	default:
		n.accept(env, m.From, b)
	}
}

// serving returns the region that serves a keyspace, as far as this node knows.
func (n *node) serving(home string) string { return n.known.keyspace(home).Region }

// machine returns this node's state of a group, or nil if the node is not a member.
func (n *node) machine(group string) *machine {
	m, _ := n.groups.State(group).(*machine)
	return m
}

// machines returns this node's states of all its groups.
func (n *node) machines() (all []*machine) {
	for _, g := range n.layout.Groups {
		if m := n.machine(g.Name); m != nil {
			all = append(all, m)
		}
	}
	return all
}
