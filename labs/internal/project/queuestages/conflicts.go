package queuestages

import (
	"slices"

	"faultlab/labs"
)

// This file has the requests of consumers under the fault client:conflict. Consumers own different shards, so their
// polls and commits conflict only with a change of members, which is otherwise rare.

// contend is like request, but one member of the group at a time leaves and joins while another member commits.
func (m *consumer) contend(c *labs.Client) any {
	switch races := m.anyPeer((*consumer).commits); {
	case m.absent && (races || percent(c.Rand, 10)): // its peers may hang, or have nothing to commit
		return m.join()
	case m.absent:
		return nil
	case races && m.assigned.Generation > 0 && !m.anyPeer(func(peer *consumer) bool { return peer.absent }):
		m.absent = true
		return m.leave()
	case m.commits():
		return m.commitProcessed()
	}
	return m.request(c)
}

// commits reports whether the consumer is about to commit the records that it has polled, or awaits the reply.
func (m *consumer) commits() bool {
	return m.committing || m.processed != "" && m.assigned.Generation > 0 && m.w.now >= m.wakes
}

// anyPeer reports whether another consumer of the group meets a condition.
func (m *consumer) anyPeer(meets func(*consumer) bool) bool {
	return slices.ContainsFunc(m.w.members[m.group], func(peer *consumer) bool { return peer != m && meets(peer) })
}
