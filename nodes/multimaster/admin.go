package multimaster

import (
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// What an administrator may ask: of a range, of any node; of a group, of its members. A request says what is to be, so that it can be asked again
// until it is: it is answered with Done, or with NotYet once something has been done towards it.

// Lead asks that a group be led by a member.
type Lead struct {
	Group string   `json:"group" doc:"The consensus group."`
	Node  nodes.ID `json:"node" doc:"The node that is to lead the group."`
}

// Members asks that some nodes vote in a group, and others be no members. It is a [replicated.Reseat].
type Members replicated.Reseat

// Again returns what to ask for next, after an answer.
func (m Members) Again(answer any) any {
	return Members(replicated.Reseat(m).Again(answer).(replicated.Reseat))
}

// MoveRange asks that the range that holds a key be owned by a group.
type MoveRange struct {
	Range string `json:"range" doc:"The name of the range, or any key in it."`
	To    string `json:"to" doc:"The consensus group that is to own the range."`
}

// Split asks that a range begin at a key.
type Split struct {
	At string `json:"at" doc:"The first key of the new range, which is also its name."`
}

// Fence asks that a range be under a higher epoch than it is, so that nothing which begins after the answer is done under
// the epoch of now. It is answered with Fenced once a majority of the group that owns the range has that on disk; with
// NotYet if that takes too long, and then it may yet happen.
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

// Order is what a router asks of the leader of a range for an administrator.
type Order struct {
	Request uint64 `json:"request,omitempty"` // Deprecated: replicated.Relay has one.
	Range   string `json:"range,omitempty"`   // Deprecated: it is the one that holds the key.
	Key     string `json:"key"`               // that the administrator named
	Do      string `json:"do"`                // "fence", "move" or "split"
	To      string `json:"to,omitempty"`
}

// Ordered answers Order.
type Ordered struct {
	Request uint64 `json:"request,omitempty"` // Deprecated: replicated.Relayed has one.
	Range   string `json:"range"`
	Epoch   uint64 `json:"epoch"`
	Done    bool   `json:"done"`
	Why     string `json:"why,omitempty"`
}

// Done answers all but Fence: it is so. NotYet answers them: it is not so, but may be soon.
type (
	Done   = replicated.Done
	NotYet = replicated.NotYet
)

// Flip asks a member to change one bit of what it has in memory of a key, as a bad memory cell would, or of what the range of
// that key remembers of a session: so that it can be tried whether a replica that differs is found. Neither the log nor any
// sum knows of it.
type Flip struct {
	Key     string `json:"key" doc:"The key whose integer is to change."`
	Session string `json:"session,omitempty" doc:"If present, the node changes its record of this session in the key's range instead."`
}

func (n *node) flip(env nodes.Env, from nodes.ID, f Flip) {
	m := n.machine(n.layout.Find(f.Key).Name)
	if m == nil || m.stage != owned || m.store.cells[f.Key] == nil || f.Session != "" && m.sessions[f.Session] == nil {
		env.Send(from, NotYet{Why: "this replica holds nothing at " + f.Key})
		return
	}
	if f.Session != "" {
		m.sessions[f.Session].Answer.attempt ^= 1 << 20
	} else {
		m.store.cells[f.Key].value ^= 1 << 20
	}
	m.group.flipped = true
	env.Reached("multi-master: a replica's memory was changed")
	env.Send(from, Done{})
}
