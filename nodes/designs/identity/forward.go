package identity

import (
	"fmt"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

const (
	passFor = 300 * time.Millisecond // timeout after which an access is forwarded to another node
	passes  = 3
)

// passing is a server's state for the access requests that it forwards to other organisations.
type passing struct {
	// next is the number of the last forwarded access. It starts at a random value, so that a late reply from before a
	// restart matches no new access.
	next   uint64
	passed map[string]*pass // accesses that await a decision, by the name of their timer
	turn   int              // selects the node of an organisation that a new access is sent to first
}

// A pass is an access request that has been forwarded to its target organisation, and awaits a decision.
type pass struct {
	Forward
	client nodes.ID
	org    string
	turn   int
	tries  int
}

func passTimer(number uint64) string { return fmt.Sprint("pass ", number) }

// pass forwards a client's access request to a node of the target organisation.
func (s *server) pass(env nodes.Env, client nodes.ID, b Access) {
	s.next++
	s.forward(env, &pass{Forward: Forward{s.next, b.Token}, client: client, org: b.Org, turn: s.turn})
}

func (s *server) forward(env nodes.Env, p *pass) {
	all := membersOf(env.Topology(), p.org)
	to := all[p.turn%len(all)]
	p.tries++
	s.passed[passTimer(p.Number)] = p
	env.Send(to, p.Forward)
	env.After(passFor, passTimer(p.Number))
}

// silent handles the timeout of a forwarded access. It retries at the organisation's next node, which also becomes the
// first choice for later accesses. After the last attempt it drops the access, because the client has stopped waiting.
func (s *server) silent(env nodes.Env, p *pass) {
	env.Reached("identity: an access was passed to another node after silence")
	delete(s.passed, passTimer(p.Number))
	p.turn++
	s.turn = p.turn
	if p.tries < passes {
		s.forward(env, p)
	}
}

// decided relays a node's decision on a forwarded access to the client. It refuses a decision whose sender is not a
// node of the cluster.
func (s *server) decided(env nodes.Env, from nodes.ID, b Decided) {
	timer := passTimer(b.Number)
	if _, member := env.Topology().Member(from); !member {
		env.Send(from, replicated.Refused{Why: "invalid_request"})
	} else if p := s.passed[timer]; p != nil {
		env.Send(p.client, b.reply())
		env.After(-1, timer)
		delete(s.passed, timer)
	}
}

func (d Decided) reply() any {
	switch {
	case d.Refused != "":
		return replicated.Refused{Why: d.Refused}
	case d.NotNow != "":
		return replicated.NotNow{Why: d.NotNow}
	}
	return d.Granted
}
