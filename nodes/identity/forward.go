package identity

import (
	"fmt"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

const (
	passFor = 300 * time.Millisecond // after which another node is asked
	passes  = 3
)

// A passing is what a server knows of accesses that others decide.
type passing struct {
	next   uint64           // number of the last access; it starts at random, so that a late reply from before a restart matches none
	passed map[string]*pass // by the timer that ends the patience with a node
	turn   int              // of the nodes that can decide them
}

// A pass is an access on its way to a node of the organisation that it is for.
type pass struct {
	Forward
	client nodes.ID
	org    string
	turn   int
	tries  int
}

func passTimer(number uint64) string { return fmt.Sprint("pass ", number) }

// pass has an access decided by a node of the organisation that it is for.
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

// silent passes an access to another node, whose turn it then is for all, and gives up what nobody waits for any more.
func (s *server) silent(env nodes.Env, p *pass) {
	env.Reached("identity: an access was passed to another node after silence")
	delete(s.passed, passTimer(p.Number))
	p.turn++
	s.turn = p.turn
	if p.tries < passes {
		s.forward(env, p)
	}
}

// decided tells a client what a node has decided. From anybody else nothing is heard.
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
