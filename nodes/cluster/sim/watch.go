package sim

import "faultlab/nodes"

// Watch makes the cluster call f before each message and each disk write takes effect. f runs in the middle of the
// node's handler, and may inject a fault there. Its last argument is a message body or a nodes.Write. For a write, both
// ids name the writing node. A nil f stops the calls.
func (c *Cluster) Watch(f func(from, to nodes.ID, what any)) { c.watch = f }

// wrote reports a member's disk write to the watcher.
func (m *member) wrote(w nodes.Write) {
	if m.c.watch != nil {
		m.c.watch(m.id, m.id, w)
	}
}
