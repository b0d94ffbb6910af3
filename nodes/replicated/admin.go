package replicated

import (
	"fmt"
	"slices"

	"faultlab/nodes"
)

// This file has the admin requests for a Raft group. Any node accepts them, but a [Snapshot] request applies only to
// the member that receives it. A request states the desired result, so it can be repeated until the result is reached.
// The reply is [Done], or [NotYet] while the change is incomplete. A request whose result cannot be reached gets
// [Refused] before any step is taken. Done and Refused never rest on the state of a deposed leader.

// HandOver requests a leadership transfer to a member.
type HandOver struct {
	Group string   `json:"group" doc:"The consensus group."`
	Node  nodes.ID `json:"node" doc:"The node that is to lead the group."`
}

// Reseat requests a membership change: the nodes in In become voters, and those in Out leave the group. The nodes in In are
// added first, one at a time.
//
// After is the last membership change that the sender knows of: 1 at first, and then the value from [NotYet]. If there has
// been a later change, the request does nothing. A delayed request, from whichever node held it, therefore cannot undo a
// later change. If After is 0, the request is always executed.
type Reseat struct {
	Group string     `json:"group" doc:"The consensus group."`
	In    []nodes.ID `json:"in,omitempty" doc:"The nodes that are to become voters. They are added first."`
	Out   []nodes.ID `json:"out,omitempty" doc:"The nodes that are to leave the group."`
	After uint64     `json:"after,omitempty" doc:"The last membership change that the sender knows: 1 at first, then the field changed of not_yet. After a later change, the request does nothing. 0 disables this test, and a node may ignore it."`
}

// Again returns the request to send next, given the reply to this one.
func (r Reseat) Again(answer any) any {
	if a, is := answer.(NotYet); is {
		r.After = max(r.After, a.Changed)
	}
	return r
}

// Snapshot requests that a member take a snapshot now and compact its log. If a [Leader] proposes it, all members do so.
type Snapshot struct {
	Group string `json:"group" doc:"The consensus group."`
}

// Done is the reply to an admin request whose result has been reached.
type Done struct {
	Lossy bool `json:"lossy,omitempty" doc:"-"` // a failover may have left acknowledged data out
}

// NotYet is the reply to an admin request whose result has not been reached, but may be soon.
type NotYet struct {
	Why     string `json:"why" doc:"The reason, for people. The operation is not complete, but may be under way. The sender repeats the request."`
	Changed uint64 `json:"changed,omitempty" doc:"If the request's field after is out of date: the value with which to repeat the request."`
	Behind  uint64 `json:"behind,omitempty" doc:"-"` // the items that a failover has yet to copy
}

// Snapshot takes a snapshot of a group's state now, and compacts its log. It returns [Done] or [NotYet], or
// [Refused] if this node can never be a member of the group.
func (n *Node) Snapshot(env nodes.Env, group string) (answer any) {
	m := n.member(group)
	switch {
	case n.place(group) == nil:
		return noGroup(group)
	case m == nil:
		return n.place(group).noSeat(env.ID())
	case m.stopped != nil:
		return NotYet{Why: "this node keeps nothing of " + group}
	}
	m.log.SnapshotNow(env)
	env.Reached("replicated: a snapshot was asked for")
	return Done{}
}

// SnapshotFor is like [Node.Snapshot], but a large state does not stall the node. The client gets the reply once the
// snapshot is durable.
func (n *Node) SnapshotFor(env nodes.Env, client nodes.ID, group string) {
	m := n.member(group)
	if m == nil || m.stopped != nil {
		env.Send(client, n.Snapshot(env, group))
		return
	}
	m.log.SnapshotThen(env, m.log.Applied(), func(env nodes.Env) {
		env.Reached("replicated: a snapshot was asked for")
		env.Send(client, Done{})
	})
}

func noGroup(name string) Refused {
	if name == "" {
		return Refused{"the request names no group"}
	}
	return Refused{fmt.Sprintf("there is no group %.80s", name)}
}

// noSeat returns the refusal for a node that can never be a member of the group.
func (p *place) noSeat(id nodes.ID) Refused {
	if id == "" {
		return Refused{"the name of a node is empty"}
	}
	return Refused{fmt.Sprintf("%.80s has no seat in %s", id, p.Name)}
}

// administer takes a step of an admin request at the leader, and replies. A step must have no effect unless it returns
// [NotYet]. Any other reply is final, so the step is repeated once a quorum has confirmed the leadership.
func (m *member) administer(env nodes.Env, a Asker, step func(nodes.Env) any) {
	if reply, unfinished := step(env).(NotYet); unfinished {
		m.lead.Answer(env, a, reply)
		return
	}
	m.lead.Confirm(env, a, step)
}

// handOver handles a leadership transfer at the leader.
func (m *member) handOver(env nodes.Env, a Asker, to nodes.ID) {
	if p := m.n.place(m.Name); !slices.Contains(p.seats, to) {
		m.lead.Answer(env, a, p.noSeat(to))
		return
	}
	m.administer(env, a, func(env nodes.Env) any { return m.hand(env, to) })
}

// hand transfers the leadership, and returns the reply to the request.
func (m *member) hand(env nodes.Env, to nodes.ID) any {
	changing := m.lead.seating == m.log.Seated() || m.log.Rejoining(to)
	switch {
	case to == env.ID():
		return Done{}
	case !changing && !slices.Contains(m.log.Voters(), to):
		return Refused{fmt.Sprintf("%s is not a voter of %s", to, m.Name)}
	case !m.log.CanLead(to):
		return NotYet{Why: string(to) + " has no vote, does not answer or lags behind"}
	}
	m.log.Transfer(env, to)
	env.Reached("replicated: leadership was handed over")
	return NotYet{Why: "handing over to " + string(to)}
}

// reseat handles a membership change at the leader.
func (m *member) reseat(env nodes.Env, a Asker, b Reseat) {
	if refusal := m.checkNodes(b); refusal != nil {
		m.lead.Answer(env, a, refusal)
		return
	}
	m.administer(env, a, func(env nodes.Env) any { return m.seat(env, b) })
}

// checkNodes returns the refusal of a membership change that is impossible whatever the members are, or nil.
func (m *member) checkNodes(b Reseat) (refusal any) {
	p := m.n.place(m.Name)
	for _, id := range b.In {
		if !slices.Contains(p.seats, id) {
			return p.noSeat(id)
		}
	}
	for _, id := range b.Out {
		if !m.n.nodes[id] {
			return p.noSeat(id)
		}
	}
	for _, id := range p.seats {
		if slices.Contains(b.In, id) && slices.Contains(b.Out, id) {
			return Refused{string(id) + " is listed in both in and out"}
		}
	}
	return nil
}

// seat takes the next step of a membership change, and returns the reply to the request.
func (m *member) seat(env nodes.Env, b Reseat) any {
	last := m.log.Seated()
	switch {
	case b.After > m.log.Applied():
		return Refused{fmt.Sprintf("after is %d, but the last membership change of %s is %d", b.After, m.Name, last)}
	case b.After > 0 && b.After < last:
		return NotYet{Why: "its members have changed since", Changed: last}
	case m.lead.seating == last: // the membership is unknown until the pending change is applied
		return NotYet{Why: "its members are changing"}
	}
	voters, learners := m.log.Voters(), m.log.Learners()
	stays := func(id nodes.ID) bool { return !slices.Contains(b.Out, id) }
	if len(b.In) == 0 && !slices.ContainsFunc(voters, stays) {
		return Refused{"the change would remove all voters of " + m.Name}
	}
	said := func(what string, id nodes.ID, err error) any {
		if err != nil {
			return NotYet{Why: err.Error()}
		}
		m.lead.seating = last
		env.Reached("replicated: members were changed by an administrator")
		return NotYet{Why: what + " " + string(id)}
	}
	for _, id := range b.In {
		switch {
		case slices.Contains(voters, id):
		case !slices.Contains(learners, id):
			return said("adding", id, m.log.AddLearner(env, id))
		case !m.log.CaughtUp(id):
			return NotYet{Why: string(id) + " lags behind"}
		default:
			return said("promoting", id, m.log.Promote(env, id))
		}
	}
	for _, id := range b.Out {
		switch {
		case id == env.ID() && len(voters) > 1: // hand over first, or the others would wait for an election
			for _, other := range voters {
				if other != id && m.log.CanLead(other) {
					return m.hand(env, other)
				}
			}
			return NotYet{Why: "no other member could lead now"}
		case slices.Contains(voters, id) || slices.Contains(learners, id):
			return said("removing", id, m.log.Remove(env, id))
		}
	}
	return Done{}
}
