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
			panic("identity: session " + id + " is still active after it ended")
		case s.Disabled[x.User]:
			panic("identity: disabled user " + x.User + " still has session " + id)
		case x.Refreshed == 0:
			panic("identity: session " + id + " exists, but no tokens were issued for it")
		}
	}
}

func (s *state) checkNew(id string, x session) {
	_, open := s.Sessions[id]
	if s.bug == "" && (open || s.ended(id) || s.Disabled[x.User] || x.User == "" || x.Client == "" || x.Scope == "" || within(x.Scope, scopes) != x.Scope) {
		panic(fmt.Sprintf("identity: new session %s is a duplicate, or has an invalid user, client or scope: %+v",
			id, x))
	}
}

func (s *state) checkCode(name string) {
	c := s.now().Codes[name]
	if s.bug == "" && (c.At == 0 || c.Session != "" || s.Disabled[c.User] || c.Challenge == "" || !slices.Contains(Clients, c.Client) || within(c.Scope, scopes) != c.Scope) {
		panic(fmt.Sprintf("identity: an authorization code was issued for an invalid login: %+v", c))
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
			panic("identity: session " + of + " is still active after one of its credentials was reused")
		}
	case r.Why != "":
	case o.Spend != "" && s.ended(r.Session):
		panic("identity: assertion " + o.Spend + " was redeemed for a session that has ended")
	case r.At == 0 || r.Until <= r.At || r.Until > r.At+tokenLives:
		panic(fmt.Sprintf("identity: a token has an invalid lifetime, from %d ms to %d ms", r.At, r.Until))
	case s.org == Authority:
		if len(r.Act) == 0 || r.Act[len(r.Act)-1] != o.Client || r.Client != o.Client || r.Scope == "" || r.Session == "" || r.Refresh != "" || r.Assertion {
			panic(fmt.Sprintf("identity: an exchanged token must be an access token that names its client, "+
				"session and scope: %+v", r))
		}
	case r.Sub != s.org+"/"+x.User || r.Scope != x.Scope || r.Client != x.Client || x.Client != o.Client || r.Nonce != x.Nonce || r.At != o.At || len(r.Act) > 0:
		panic(fmt.Sprintf("identity: the tokens %+v do not match their session %+v", r, x))
	case r.Assertion != (s.org == SAMLOrg), !r.Assertion && (id != r.Session || number != x.Refreshed || s.spentBy(o) != id):
		panic(fmt.Sprintf("identity: the reply %+v has the wrong credential type, "+
			"or is not for the latest refresh of session %+v", r, x))
	}
}

// spentBy is the session of what a request came with.
func (s *state) spentBy(o order) string {
	if o.Act != nil {
		return o.Act.Session
	}
	for _, e := range s.Eras {
		if c, known := e.Codes[o.Token.Code]; known && o.Token.RefreshToken == "" {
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
		panic(fmt.Sprintf("identity: key rotation of %s is out of order: key %d was followed by %+v", s.org, last, o))
	}
}

func (s *state) checkEras() {
	numbers := 0
	for i, e := range s.Eras {
		if numbers += e.Key.Number - s.Eras[0].Key.Number - i; e.Codes == nil || e.Replies == nil || e.Spent == nil || e.Ended == nil {
			panic("identity: one of the maps that are stored with a signing key is nil")
		}
	}
	if numbers != 0 || s.Next != nil && len(s.Eras) > 0 && s.Next.Number != s.now().Key.Number+1 {
		panic("identity: the numbers of the signing keys are not consecutive")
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
		panic(fmt.Sprintf("identity: %s has %d keys and %d ended sessions at version %d, "+
			"but publishes %d keys and %d ended sessions at version %d",
			s.org, keys, ended, s.Version, len(p.Keys), len(p.Ended), p.Version))
	}
}

// checkHeard panics if a server decides without a word of the organisation whose session it is.
func (s *server) checkHeard(c Claims) {
	if s.bug == "" && s.trusts[c.home()].version == 0 {
		panic("identity: a server judged a token before it had fetched the ended sessions of " + c.home())
	}
}
