package queue

import (
	"fmt"

	"faultlab/nodes"
)

// reload rebuilds this node's state of a group from a fresh snapshot, as a restart does.
func (n *node) reload(env nodes.Env, from nodes.ID, b Reload) {
	m := n.machine(b.Group)
	if m == nil {
		env.Send(from, NotYet{Why: "not a member of " + b.Group})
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
