package multimaster

import (
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// Admin requests. Any node accepts a request about a range; the members of a group accept requests about that group. A request
// states a desired result, so it can be repeated until that result holds. The reply is Done, or NotYet after a step towards it.
// A request that cannot succeed is refused.

// Lead requests that a given member lead a group.
type Lead struct {
	Group string   `json:"group" doc:"The consensus group."`
	Node  nodes.ID `json:"node" doc:"The node that is to lead the group."`
}

// Members requests that some nodes become voters of a group and that others leave it. It is a [replicated.Reseat].
type Members replicated.Reseat

// Again returns the request to send next, given the answer to this one.
func (m Members) Again(answer any) any {
	return Members(replicated.Reseat(m).Again(answer).(replicated.Reseat))
}

// MoveRange requests that the range that holds a key be moved to a group.
type MoveRange struct {
	Range string `json:"range" doc:"The name of the range, or any key in it."`
	To    string `json:"to" doc:"The consensus group that is to own the range."`
}

// Split requests that a range start at a key.
type Split struct {
	At string `json:"at" doc:"The first key of the new range, which is also its name."`
}

// Fence requests a higher epoch for a range, so that no operation that starts after the reply runs under the current epoch. The
// reply is Fenced once a majority of the owning group has the new epoch on disk. If that takes too long the reply is NotYet,
// and the fence may still take effect.
type Fence struct {
	Range string `json:"range" doc:"The name of the range, or any key in it."`
}

// Fenced answers Fence.
type Fenced struct {
	Range string `json:"range" doc:"The name of the range."`
	Epoch uint64 `json:"epoch" doc:"The range's new epoch."`
}

// Compact asks a member of a group to take a snapshot now.
type Compact struct {
	Group string `json:"group" doc:"The consensus group."`
}

// Order is an admin request that a router forwards to the leader of a range.
type Order struct {
	Key string `json:"key"` // that the administrator named
	Do  string `json:"do"`  // "fence", "move" or "split"
	To  string `json:"to,omitempty"`
}

// Ordered answers Order.
type Ordered struct {
	Range string `json:"range"`
	Epoch uint64 `json:"epoch"`
	Done  bool   `json:"done"`
	Why   string `json:"why,omitempty"`
}

// Done and NotYet are the replies to admin requests. Done, which is not used for Fence, means that the desired result holds.
// NotYet means that it does not, but may soon.
type (
	Done   = replicated.Done
	NotYet = replicated.NotYet
)

// Flip makes a member flip one bit in memory, as a bad memory cell would, to test that a diverged replica is detected. The bit
// is in a key's integer, or in the record of a session in that key's range. Flip updates neither the log nor any checksum.
type Flip struct {
	Key     string `json:"key" doc:"The key whose integer is to change."`
	Session string `json:"session,omitempty" doc:"If present, the node changes its record of this session in the key's range instead."`
}

func (n *node) flip(env nodes.Env, from nodes.ID, f Flip) {
	m := n.machine(n.layout.Find(f.Key).Name)
	if m == nil || m.stage != owned || !m.flip(f) {
		env.Send(from, replicated.Refused{Why: "this node holds no replica of that key or session"})
		return
	}
	m.group.flipped = true
	env.Reached("multi-master: a replica's memory was changed")
	env.Send(from, Done{})
}

// flip reports whether the key and the session exist. It corrupts a copy, because a snapshot may share the original.
func (m *machine) flip(f Flip) bool {
	m.sessions.close()
	c, s := m.store.get(f.Key).value, m.sessions.find(f.Session)
	switch {
	case c == nil, f.Session != "" && s == nil:
		return false
	case f.Session != "":
		s = new(*s)
		s.Answer.attempt ^= 1 << 20
		m.sessions.set(f.Session, s)
	default:
		c = new(*c)
		c.value ^= 1 << 20
		m.store.blocks[m.store.locate(f.Key)].cells.set(f.Key, c)
	}
	return true
}
