package replicated

import (
	"time"

	"faultlab/nodes"
	"faultlab/nodes/internal/founding"
	"faultlab/nodes/raftlog"
)

// A member is this node's replica of one Raft group, including the replicated state.
type member struct {
	Group    `inspect:"-"`
	n        *Node
	log      *raftlog.Group
	state    State
	sessions Sessions[[]byte]
	index    uint64 // the last entry that was applied
	kept     uint64 // the last entry in this member's snapshot
	lead     *Lead
	firstLed uint64 // the first term that this member led since a restart; 0 in the first boot

	founding founding.Control `inspect:"-"`

	digests  requestDigests          `inspect:"-"`
	compared [comparisons]comparison `inspect:"-"`
	stopped  *stopped                // set while this replica is stopped because its state diverged
}

// clear resets the state to its initial value.
func (m *member) clear() {
	m.state, m.sessions = m.n.d.New(m.n.bug, m.Group), Sessions[[]byte]{}
	m.digests = requestDigests{}
}

// count passes an entry's index to the state, if the state has the method At.
func (m *member) count(index uint64) {
	if s, ok := m.state.(indexedState); ok {
		s.At(index)
	}
}

// asked executes a request if this node leads its group, and otherwise redirects it.
func (n *Node) asked(env nodes.Env, a Asker, ask Relay) {
	m := n.member(ask.Group)
	switch {
	case m == nil:
		n.tell(env, a, Relayed{Leader: n.seeker.Leader(ask.Group, nil, n.place(ask.Group).seats)})
		return
	case m.lead == nil:
		n.tell(env, a, Relayed{Leader: m.log.Leader(), Term: leaderTerm(m.log)})
		return
	}
	switch body := n.words.open(ask.Body).(type) {
	case HandOver:
		m.handOver(env, a, body.Node)
	case Reseat:
		m.reseat(env, a, body)
	default:
		if _, reads := m.state.Read(body); reads {
			m.read(env, a, body)
		} else if m.lead.own != nil {
			n.serve(env, m.lead.own, a, body)
		} else {
			m.lead.enqueue(proposal{a, body})
		}
	}
}

// Request returns the request that a [Relay] carries.
func (n *Node) Request(r Relay) any { return n.words.open(r.Body) }

// tell replies to the node that forwarded a request, which may be this node.
func (n *Node) tell(env nodes.Env, to Asker, a Relayed) {
	n.markHandled(to)
	if to.from == "" {
		return
	}
	a.Number, a.Try = to.number, to.try
	if to.from == env.ID() {
		n.answered(env, a)
		return
	}
	env.Send(to.from, a)
}

// read replies once a quorum has confirmed that this member led when the read arrived, and the member has applied every entry
// committed by then. A read without a result is evaluated again after each entry, which is safe because those entries were
// committed later.
func (m *member) read(env nodes.Env, a Asker, body any) {
	m.lead.Confirm(env, a, func(env nodes.Env) any {
		answer, _ := m.state.Read(body)
		if answer == nil {
			m.lead.polls = append(m.lead.polls, &Waiter{Asker: a, Request: body})
			m.n.tell(env, a, Relayed{Held: true})
		}
		return answer
	})
}

// Apply implements raftlog.Machine.
func (m *member) Apply(env nodes.Env, index uint64, data []byte) {
	if index <= m.index {
		panic("replicated: an entry was applied twice")
	}
	m.index = index
	if m.stopped != nil {
		m.stopped.missed = append(m.stopped.missed, entry{index, data})
		m.resume(env)
		return
	}
	var bodies []any
	if c := m.n.d.Entries; c != nil {
		bodies = c.Decode(data)
	} else {
		bodies = m.n.words.entry(data)
	}
	m.count(index)
	waiting := m.lead.appliedProposals(len(bodies))
	for i, body := range bodies {
		if a, agrees := body.(Agreed); agrees {
			m.agreed(env, a) // it is alone in its entry
			break
		}
		answer := m.do(env, body)
		if waiting != nil && waiting[i].from != "" {
			if answer.bytes == nil {
				m.n.words.name(answer.body) // panics if the reply is not one of the design's bodies
			}
			m.n.tell(env, waiting[i].Asker, Relayed{Body: answer})
		}
	}
	if m.stopped != nil {
		return
	}
	if s, ok := m.state.(checkedState); ok && m.n.bug == "" {
		s.Holds()
	}
	m.lead.look(env)
	m.lead.propose(env)
	if index%uint64(m.n.d.DigestEvery) == 0 {
		m.report(env)
	}
}

// Leading implements raftlog.Machine.
func (m *member) Leading(env nodes.Env, leading bool, term uint64) {
	if l := m.lead; l != nil {
		m.lead = nil
		l.resign(env)
	}
	if !leading || m.stopped != nil {
		return
	}
	if m.firstLed == 0 && env.Boot() != nodes.New {
		m.firstLed = term
	}
	if m.index == 0 { // no leader has applied a request yet
		env.After(time.Millisecond, announceTimer)
	}
	m.lead = &Lead{Node: m.n, m: m, waiting: map[string][]*Waiter{}, memory: Sessions[[]byte]{}}
	if s, ok := m.state.(leadingState); ok {
		m.lead.own = s.Lead(env, m.lead)
	}
}

// A copyingMember is a member whose state has the method Complete, which it passes on to package raftlog.
type copyingMember struct{ *member }

// Complete returns false for a stopped replica, whose state is empty and therefore lacks nothing.
func (m copyingMember) Complete() bool { return m.stopped == nil && m.state.(copyingState).Complete() }

// machine returns the member with the optional methods that its state supports.
func (m *member) machine() raftlog.Machine {
	if _, copies := m.state.(copyingState); copies {
		return copyingMember{m}
	}
	return m
}

// busy reports whether the replica has pending work that may need the tick timer.
func (m *member) busy() bool { return m.stopped != nil || m.lead.busy() }

func (m *member) tick(env nodes.Env) {
	m.lead.tick(env)
	m.ask(env)
}
