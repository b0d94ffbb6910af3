package queue

import (
	"fmt"
	"slices"

	"faultlab/nodes"
)

// reload rebuilds this node's state of a group from a fresh snapshot, as a restart does.
func (n *node) reload(env nodes.Env, from nodes.ID, b Reload) {
	if voters := n.layout.Group(b.Group).Voters; !slices.Contains(voters, env.ID()) {
		env.Send(from, Refused{Why: fmt.Sprintf("this node is not one of the members %v of group %s", voters, b.Group)})
		return
	}
	m := n.machine(b.Group)
	if m == nil {
		env.Send(from, NotYet{Why: "the replica of " + b.Group + " has stopped"})
		return
	}
	before, saved := m.Sum(), m.Save(nil)
	m.clear()
	m.Load(env, saved)
	if after := m.Sum(); after != before && n.bug == "" {
		panic(fmt.Sprintf("%s: reloading from a snapshot changed the state checksum from %x to %x",
			m.Name, before, after))
	}
	env.Reached("queue: a node reloaded its state")
	env.Send(from, Done{})
}
