package identity

import (
	"fmt"
	"slices"
	"strings"
)

// What always holds. Each step checks what it has just changed; Holds looks at all of a state now and then. A breach is a mistake
// of ours and never of the world, so it panics, and says what should hold. With a known mistake nothing is checked: that is for
// the lab to find by what clients see.

const holdsEvery = 64 // entries

// Holds looks at all sessions now and then.
func (s *state) Holds() {
	if s.entries++; s.entries%holdsEvery > 0 {
		return
	}
	for id, x := range s.Sessions {
		switch {
		case s.ended(id):
			panic("identity: session " + id + " goes on after its end")
		case s.Disabled[x.User]:
			panic("identity: a user who is disabled has no session: " + x.User + " has " + id)
		case x.Refreshed == 0:
			panic("identity: a session begins with its first tokens: " + id + " has had none")
		}
	}
}

func (s *state) checkNew(id string, x session) {
	_, open := s.Sessions[id]
	if s.bug == "" && (open || s.ended(id) || s.Disabled[x.User] || x.User == "" || x.Client == "" || x.Scope == "" || within(x.Scope, scopes) != x.Scope) {
		panic(fmt.Sprintf("identity: a session begins once, for a user who may have one: %s, %+v", id, x))
	}
}

func (s *state) checkCode(name string) {
	c := s.now().Codes[name]
	if s.bug == "" && (c.At == 0 || c.Session != "" || s.Disabled[c.User] || c.Challenge == "" || !slices.Contains(Clients, c.Client) || within(c.Scope, scopes) != c.Scope) {
		panic(fmt.Sprintf("identity: a code is for a login that may be: %+v", c))
	}
}

// checkReply panics if what comes of a request is not what the state has.
func (s *state) checkReply(o order, r reply) {
	if s.bug != "" {
		return
	}
	x := s.Sessions[r.Session]
	id, number, _ := s.holder(r.Refresh)
	switch {
	case strings.HasSuffix(r.Why, spentBefore):
		if of := s.spentBy(o); !s.ended(of) {
			panic("identity: what is spent twice ends its session: " + of + " goes on")
		}
	case r.Why != "":
	case o.Spend != "" && s.ended(r.Session):
		panic("identity: an assertion is spent once: " + o.Spend + " was spent for a session that has ended")
	case r.At == 0 || r.Until <= r.At || r.Until > r.At+tokenLives:
		panic(fmt.Sprintf("identity: a token lives from %d to %d ms", r.At, r.Until))
	case s.org == Authority:
		if len(r.Act) == 0 || r.Act[len(r.Act)-1] != o.Client || r.Client != o.Client || r.Scope == "" || r.Session == "" || r.Refresh != "" || r.Assertion {
			panic(fmt.Sprintf("identity: a token of the authority names who asked for it, a session and a scope: %+v", r))
		}
	case r.Sub != s.org+"/"+x.User || r.Scope != x.Scope || r.Client != x.Client || x.Client != o.Client || r.Nonce != x.Nonce || r.At != o.At || len(r.Act) > 0:
		panic(fmt.Sprintf("identity: tokens say what their session says: %+v, of %+v", r, x))
	case r.Assertion != (s.org == SAMLOrg), !r.Assertion && (id != r.Session || number != x.Refreshed || s.spentBy(o) != id):
		panic(fmt.Sprintf("identity: a refresh token is the last one of its session: %+v, of %+v", r, x))
	}
}

// spentBy is the session of what a request came with.
func (s *state) spentBy(o order) string {
	if o.Act != nil {
		return o.Act.Session
	}
	for _, e := range s.Eras {
		if c, known := e.Codes[o.Token.Code]; known {
			return c.Session
		}
	}
	id, _, _ := strings.Cut(o.Token.RefreshToken, ".")
	return id
}

// checkTurn panics if what becomes of a key is not what is next.
func (s *state) checkTurn(o order) {
	last := 0
	if len(s.Eras) > 0 {
		last = s.now().Key.Number
	}
	if o.Key != nil && (s.Next != nil || o.Key.Number != last+1) || o.Turn > 0 && (s.Next == nil || o.Turn != last+1) || o.Drop > 0 && (len(s.Eras) < 2 || s.Eras[0].Key.Number != o.Drop) {
		panic(fmt.Sprintf("identity: keys of %s take turns, each once: after key %d came %+v", s.org, last, o))
	}
}

func (s *state) checkEras() {
	numbers := 0
	for i, e := range s.Eras {
		if numbers += e.Key.Number - s.Eras[0].Key.Number - i; e.Codes == nil || e.Replies == nil || e.Spent == nil || e.Ended == nil {
			panic("identity: an era has a place for all that is filed there")
		}
	}
	if numbers != 0 || s.Next != nil && len(s.Eras) > 0 && s.Next.Number != s.now().Key.Number+1 {
		panic("identity: keys have numbers that follow each other")
	}
}

// checkPublished panics if what is published is not what there is.
func (s *state) checkPublished() {
	p, keys, ended := s.published, len(s.Eras), 0
	if s.Next != nil {
		keys++
	}
	if s.org == "B" {
		keys++ // the one that was stolen
	}
	for _, e := range s.Eras {
		ended += len(e.Ended)
	}
	if s.bug == "" && (p.Version != s.Version || len(p.Keys) != keys || len(p.Ended) != ended) {
		panic(fmt.Sprintf("identity: what %s publishes is what there is: %d keys and %d ended sessions as of %d, not %d and %d as of %d", s.org, keys, ended, s.Version, len(p.Keys), len(p.Ended), p.Version))
	}
}

// checkHeard panics if a server decides without a word of the organisation whose session it is.
func (s *server) checkHeard(c Claims) {
	if s.bug == "" && s.trusts[c.home()].version == 0 {
		panic("identity: nobody decides who has not heard which sessions have ended: of " + c.home() + " nothing was heard")
	}
}
