package identity

import (
	"fmt"
	"slices"
	"strings"
)

// This file has the invariants. Each step checks the data that it has just changed, and Holds periodically checks all
// sessions. A violation is always a bug in this package, never the effect of a fault, so it panics. Most checks are off
// while a known bug is enabled, because the lab must find that bug in the clients' history.

const holdsEvery = 64 // log entries between two checks by Holds

// Holds checks the invariants of all active sessions, once per holdsEvery log entries. It panics if such a session is
// also recorded as ended, belongs to a disabled user, or never got tokens.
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

// checkReply panics if r, the outcome of the log command o, is inconsistent with the state after o was applied.
func (s *state) checkReply(o order, r reply) {
	if s.bug != "" {
		return
	}
	x := s.Sessions[r.Session]
	id, number, _ := s.holder(r.Refresh)
	switch {
	case strings.HasSuffix(r.Why, spentBefore):
		// A reused code, assertion or refresh token may have been stolen, so its session must have ended.
		if of := s.spentBy(o); !s.ended(of) {
			panic("identity: session " + of + " is still active after one of its credentials was reused")
		}
	// Any other rejection issues no tokens, so there is nothing to check.
	case r.Why != "":
	case o.Spend != "" && s.ended(r.Session):
		panic("identity: assertion " + o.Spend + " was redeemed for a session that has ended")
	case r.At == 0 || r.Until <= r.At || r.Until > r.At+tokenLives:
		panic(fmt.Sprintf("identity: a token has an invalid lifetime, from %d ms to %d ms", r.At, r.Until))
	case s.org == Authority:
		// The authority only exchanges tokens. The session is stored at the user's organisation, so only the form of
		// the reply can be checked here.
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

// spentBy returns the session id of the credential that the log command o presents. The credential is a subject token, an
// authorization code or a refresh token.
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

// checkTurn panics if a log command publishes, activates or drops a signing key out of sequence.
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

// checkPublished panics if the cached reply to Keys differs from the state in its version, or in its number of keys or
// ended sessions.
func (s *state) checkPublished() {
	p, keys, ended := s.published, len(s.Eras), 0
	if s.Next != nil {
		keys++
	}
	if s.org == "B" {
		keys++ // B also publishes the stolen key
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

// checkHeard panics if the server is about to validate a token, but has never fetched the list of ended sessions from
// the user's organisation. The check is skipped if a known bug is enabled.
func (s *server) checkHeard(c Claims) {
	if s.bug == "" && s.trusts[c.home()].version == 0 {
		panic("identity: a server judged a token before it had fetched the ended sessions of " + c.home())
	}
}
