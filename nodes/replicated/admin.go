package replicated

import (
	"slices"

	"faultlab/nodes"
)

// What an administrator may ask of a group: of any node, but for Snapshot, which a member does by itself. A request says what
// is to be, so that it can be asked again until it is: it is answered with Done, or with NotYet once something has been done
// towards it.

// HandOver asks that a group be led by a member.
type HandOver struct {
	Group string   `json:"group" doc:"The consensus group."`
	Node  nodes.ID `json:"node" doc:"The node that is to lead the group."`
}

// Reseat asks that some nodes vote in a group, and others be no members. Those in are taken in first, one after another.
//
// After is the last change of members that the asker knows of: 1 at first, and then what [NotYet] says. If there was a later
// one, nothing is done: so what comes late, from whatever node had it in hand, undoes no change that was asked for since.
// With 0 it is done whenever it comes.
type Reseat struct {
	Group string     `json:"group" doc:"The consensus group."`
	In    []nodes.ID `json:"in,omitempty" doc:"The nodes that are to become voters. They are added first."`
	Out   []nodes.ID `json:"out,omitempty" doc:"The nodes that are to leave the group."`
	After uint64     `json:"after,omitempty" doc:"The last membership change that the sender knows: 1 at first, then the field changed of not_yet. After a later change, the request does nothing. 0 disables this test, and a node may ignore it."`
}

// Again returns what to ask for next, after an answer.
func (r Reseat) Again(answer any) any {
	if a, is := answer.(NotYet); is {
		r.After = max(r.After, a.Changed)
	}
	return r
}

// Snapshot asks a member of a group to take a snapshot now, and to cut its log. Where a [Leader] proposes one, all members do.
type Snapshot struct {
	Group string `json:"group" doc:"The consensus group."`
}

// Done answers all of them: it is so.
type Done struct{}

// NotYet answers them: it is not so, but may be soon.
type NotYet struct {
	Why     string `json:"why" doc:"The reason, for people. The operation is not complete, but may be under way. The sender repeats the request."`
	Changed uint64 `json:"changed,omitempty" doc:"If the request's field after is out of date: the value with which to repeat the request."`
}

// Snapshot takes a snapshot of a group's state now, and cuts its log. The answer is [Done], or [NotYet].
func (n *Node) Snapshot(env nodes.Env, group string) (answer any) {
	m := n.member(group)
	if m == nil || m.stopped != nil {
		return NotYet{Why: "this node keeps nothing of " + group}
	}
	m.log.SnapshotNow(env)
	env.Reached("replicated: a snapshot was asked for")
	return Done{}
}

// hand passes the leadership on.
func (m *member) hand(env nodes.Env, to nodes.ID) any {
	switch {
	case to == env.ID():
		return Done{}
	case !m.log.CanLead(to):
		return NotYet{Why: string(to) + " has no vote, does not answer or lags behind"}
	}
	m.log.Transfer(env, to)
	env.Reached("replicated: leadership was handed over")
	return NotYet{Why: "handing over to " + string(to)}
}

// seat takes the next node in, or the next one out.
func (m *member) seat(env nodes.Env, b Reseat) any {
	last := m.log.Seated()
	switch {
	case b.After > 0 && b.After < last:
		return NotYet{"its members have changed since", last}
	case m.lead.seating == last: // nobody knows who the members are until that is done
		return NotYet{Why: "its members are changing"}
	}
	voters, learners := m.log.Voters(), m.log.Learners()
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
		case !slices.Contains(m.n.place(m.Name).seats, id):
			return Refused{string(id) + " has no seat in " + m.Name}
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
		case id == env.ID() && len(voters) > 1: // the others would wait for an election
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
