package identity

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/internal/intake"
	"faultlab/nodes/replicated"
)

// Lifetimes of credentials.
const (
	CodeLifetime  = 5 * time.Second
	TokenLifetime = 10 * time.Second
)

const (
	codeLives  = int64(CodeLifetime / time.Millisecond)
	tokenLives = int64(TokenLifetime / time.Millisecond)

	scopes = "openid files mail" // all known scopes
)

// A state is the replicated state of one group: an organisation, or the authority.
type state struct {
	org string
	bug string

	Eras     []era // oldest first; the key of the last era signs
	Next     *key  // the key that is published but does not sign yet, or nil
	Disabled map[string]bool
	Sessions map[string]session // active sessions, by id
	Count    int                // number of sessions ever opened
	Version  int                // version of the published keys and ended sessions

	// Rotated maps the id of each Rotate request to the number of the key that the request replaces.
	Rotated map[string]int `cbor:",omitempty"`

	published *KeysOk // cached reply to Keys; nil after a change
	entries   int     // number of entries that this replica has applied, for Holds
}

// An era holds one signing key and the records from the period in which that key signs. The records are needed as long as
// tokens from that period may be valid. They are deleted with the key, at least KeyRetention after the key was replaced.
// As an exception, the redeemed authorization codes of active sessions move to the next era.
type era struct {
	Key     key
	Codes   map[string]code
	Replies map[string]reply // outcomes of requests, by request name
	Spent   map[string]bool  // IDs of redeemed SAML assertions
	Ended   map[string]bool  // ids of ended sessions
}

// A code is the record of an authorization code, which the user's browser carries to the client.
type code struct {
	User, Client, Scope, Nonce, Challenge string
	At                                    int64
	Session                               string // the session that redeeming the code opened; "" until then
}

// A session is one login of a user at the user's own organisation. Every token that derives from the login belongs to
// it.
type session struct {
	User, Client, Scope, Nonce string
	Secret                     uint64
	Refreshed                  int    // how often tokens were issued, which is the number of the valid refresh token
	Asked                      string // name of the request that got the latest tokens
	Earlier                    string // quoted names of all earlier requests that got tokens
}

// A reply is the stored outcome of a request. It has all the data that is needed to sign the same tokens again.
type reply struct {
	Why       string // the reason for a rejection; "" on success
	At        int64
	Session   string
	Sub       string
	Client    string
	Scope     string
	Nonce     string
	Refresh   string
	Audience  string
	Act       []string
	Until     int64
	Assertion bool // the client gets a SAML response instead of JWTs

	Digest intake.Digest `cbor:",omitempty"` // hash of the request's parameters, to detect a reused name
}

// An order is a command in the Raft log: a validated request, or a step of a key rotation. The leader adds the time and
// the random values, so that all replicas apply the order deterministically.
type order struct {
	At     int64  `cbor:",omitempty"` // the leader's time, in Unix milliseconds
	Dice   uint64 `cbor:",omitempty"` // random value for an authorization code or a session's secret
	ID     string `cbor:",omitempty"` // the request's name, which its retries share
	Client string `cbor:",omitempty"` // the requesting client

	Digest intake.Digest `cbor:",omitempty"` // hash of a named request's parameters

	Authorize *Authorize `cbor:",omitempty"`
	Token     *Token     `cbor:",omitempty"`
	Login     string     `cbor:",omitempty"` // SAML login: the user; Client is the issuer of the AuthnRequest
	Act       *reply     `cbor:",omitempty"` // token exchange: the contents of the new token
	Spend     string     `cbor:",omitempty"` // token exchange: the ID of the SAML assertion to redeem, if any
	End       string     `cbor:",omitempty"` // the session to end
	Disable   string     `cbor:",omitempty"` // the user to disable
	Rotate    *Rotate    `cbor:",omitempty"`

	Key  *key `cbor:",omitempty"` // the key to publish
	Turn int  `cbor:",omitempty"` // the number of the key that starts to sign
	Drop int  `cbor:",omitempty"` // the number of the key to drop

	// KeepCodes makes Drop keep the redeemed codes of active sessions. Old entries lack it, and so replay unchanged.
	KeepCodes bool `cbor:",omitempty"`
}

func newState(org, bug string) *state {
	return &state{
		org: org, bug: bug, Disabled: map[string]bool{}, Sessions: map[string]session{}, Rotated: map[string]int{},
	}
}

// now returns the current era, whose key signs new tokens.
func (s *state) now() *era { return &s.Eras[len(s.Eras)-1] }

// reply returns the stored outcome of the request with the idempotency key id. e is the era that holds the outcome, or
// nil if no outcome is stored.
func (s *state) reply(id string) (r reply, e *era) {
	for i := range s.Eras {
		if r, known := s.Eras[i].Replies[id]; known {
			return r, &s.Eras[i]
		}
	}
	return r, nil
}

// ended reports whether this group has a record that a session has ended.
func (s *state) ended(id string) bool {
	return slices.ContainsFunc(s.Eras, func(e era) bool { return e.Ended[id] })
}

// Do applies a command from the Raft log. For a token request, a SAML login or a token exchange, it stores the outcome
// under the request's idempotency key. An outcome that is already stored is kept. The leader later sends the stored
// outcome to the client.
func (s *state) Do(env nodes.Env, request any) any {
	o := request.(order)
	switch {
	case o.Key != nil || o.Turn+o.Drop > 0:
		s.turn(env, o)
	case o.Authorize != nil:
		return s.authorize(o, o.Authorize)
	case o.Rotate != nil:
		if _, known := s.Rotated[o.Rotate.ID]; !known {
			s.Rotated[o.Rotate.ID] = s.now().Key.Number
		}
	case o.End != "":
		s.end(o.End)
	case o.Disable != "":
		s.Disabled[o.Disable] = true
		for id, x := range s.Sessions {
			if x.User == o.Disable {
				s.end(id)
			}
		}
	case o.Token == nil && o.Login == "" && o.Act == nil: // an old log may hold a request for the empty user
	default:
		if _, e := s.reply(o.ID); e == nil || s.bug == retryIsTheft && o.Token != nil && o.Token.RefreshToken != "" {
			r := s.answer(env, o)
			r.Digest = o.Digest
			s.now().Replies[o.ID] = r
			s.checkReply(o, r)
		}
	}
	return replicated.Done{}
}

// answer executes a refresh, a code redemption, a SAML login or a token exchange that has no stored outcome, and
// returns the outcome.
func (s *state) answer(env nodes.Env, o order) reply {
	switch {
	case o.Token != nil && o.Token.RefreshToken != "":
		return s.refresh(env, o)
	case o.Token != nil:
		return s.buy(env, o)
	case o.Login != "":
		if s.Disabled[o.Login] {
			return reply{Why: "access_denied: the user is disabled"}
		}
		r := s.tokens(o, s.open(session{User: o.Login, Client: o.Client, Scope: "files"}))
		r.Assertion, r.Audience = true, o.Client
		return r
	case o.Act.Session == "" || o.Act.Until <= o.Act.At:
		return reply{Why: "invalid_grant: the subject token has no session, or an invalid expiry"}
	}
	if o.Spend != "" {
		if slices.ContainsFunc(s.Eras, func(e era) bool { return e.Spent[o.Spend] }) {
			env.Reached("identity: an assertion was spent twice")
			s.end(o.Act.Session)
			return reply{Why: "invalid_grant: the assertion was " + spentBefore}
		}
		s.now().Spent[o.Spend] = true
	}
	return *o.Act
}

const unknownUser = "access_denied: no user has that name and password"

func (s *state) barred(user, password string) string {
	switch {
	case password != Password(s.org, user):
		return unknownUser
	case s.Disabled[user]:
		return "access_denied: the user is disabled"
	}
	return ""
}

// Password returns a user's password. It is derived from the name, so that the nodes need no user database.
func Password(org, user string) string {
	sum := sha256.Sum256([]byte("password of " + org + "/" + user))
	return hex.EncodeToString(sum[:4])
}

func (s *state) authorize(o order, b *Authorize) any {
	if why := s.barred(b.User, b.Password); why != "" {
		return replicated.Refused{Why: why}
	}
	name := fmt.Sprintf("%s.%016x", s.org, o.Dice)
	s.now().Codes[name] = code{User: b.User, Client: b.ClientID, Scope: b.Scope, Nonce: b.Nonce, Challenge: b.CodeChallenge, At: o.At}
	s.checkCode(name)
	return Authorized{Code: name}
}

// buy redeems an authorization code: it opens a session and returns the first tokens, or a rejection. If another
// request has already redeemed the code, buy ends that request's session.
func (s *state) buy(env nodes.Env, o order) reply {
	for _, e := range s.Eras {
		c, known := e.Codes[o.Token.Code]
		switch {
		case !known:
			continue
		case c.Client != o.Client || c.Challenge != Challenge(o.Token.CodeVerifier):
			return reply{Why: "invalid_grant: the code is somebody else's"}
		case c.Session != "" && s.bug != checkThenSpend:
			if r, retried := s.lateRetry(o, c.Session, 0); retried {
				return r
			}
			env.Reached("identity: a code was spent twice")
			s.end(c.Session)
			return reply{Why: "invalid_grant: the code was " + spentBefore}
		case o.At-c.At >= codeLives || s.Disabled[c.User] || c.User == "":
			delete(e.Codes, o.Token.Code) // the rejection is final, even if a later request is stamped with an earlier time
			return reply{Why: "invalid_grant: the code has expired"}
		}
		c.Session = s.open(session{User: c.User, Client: c.Client, Scope: c.Scope, Nonce: c.Nonce, Secret: o.Dice})
		e.Codes[o.Token.Code] = c
		return s.tokens(o, c.Session)
	}
	return reply{Why: "invalid_grant: there is no such code"}
}

// spent reports whether an authorization code has been redeemed.
func (s *state) spent(name string) bool {
	return slices.ContainsFunc(s.Eras, func(e era) bool { return e.Codes[name].Session != "" })
}

// refresh issues new tokens for a session, and replaces its refresh token. A new request with an already replaced token
// ends the session, because either that request or the earlier one came from a thief.
func (s *state) refresh(env nodes.Env, o order) reply {
	id, n, x := s.holder(o.Token.RefreshToken)
	switch {
	case n == 0 || x.Client != o.Client:
		return reply{Why: "invalid_grant: the refresh token is not valid"}
	case n < x.Refreshed:
		if r, retried := s.lateRetry(o, id, n); retried {
			return r
		}
		env.Reached("identity: a refresh token was spent twice")
		s.end(id)
		return reply{Why: "invalid_grant: the refresh token was " + spentBefore}
	}
	return s.tokens(o, id)
}

// lateRetry answers the retry of a successful request after a key rotation has deleted the request's stored outcome. A
// retry of the session's latest request gets tokens again. A retry of an earlier request is rejected, but does not end
// the session. id is the session's id. n is the number of the used refresh token in the request, or 0 for an
// authorization code. The second result is false if the session never issued tokens for this request.
func (s *state) lateRetry(o order, id string, n int) (r reply, retried bool) {
	switch x := s.Sessions[id]; {
	case s.bug == retryIsTheft:
	case n == x.Refreshed-1 && o.ID == x.Asked:
		x.Refreshed--
		s.Sessions[id] = x
		return s.tokens(o, id), true
	case strings.Contains(x.Earlier, strconv.Quote(o.ID)):
		// A paused node may forward an attempt minutes after its retry succeeded. That is no theft.
		return reply{Why: "invalid_grant: a later refresh has replaced this request's tokens"}, true
	}
	return reply{}, false
}

// holder returns the session of a refresh token, and the token's number within the session. n is 0 if the token was not
// issued for an active session.
func (s *state) holder(token string) (id string, n int, x session) {
	id, rest, _ := strings.Cut(token, ".")
	number, _, _ := strings.Cut(rest, ".")
	x, known := s.Sessions[id]
	n, _ = strconv.Atoi(number)
	switch {
	case !known, token != x.token(id, n):
		return id, 0, x
	}
	return id, n, x
}

// token returns the session's n-th refresh token. It is derived from the session's secret, so it need not be stored,
// and cannot be guessed from the other tokens.
func (x session) token(id string, n int) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%s.%d.%x", id, n, x.Secret))
	return fmt.Sprintf("%s.%d.%x", id, n, sum[:8])
}

func (s *state) open(x session) (id string) {
	s.Count++
	id = fmt.Sprint(s.org, s.Count)
	s.checkNew(id, x)
	s.Sessions[id] = x
	return id
}

// tokens advances a session to its next refresh token, and returns the contents of the new tokens.
func (s *state) tokens(o order, id string) reply {
	x := s.Sessions[id]
	x.Refreshed++
	if x.Asked != "" && x.Asked != o.ID {
		x.Earlier += strconv.Quote(x.Asked)
	}
	x.Asked = o.ID
	s.Sessions[id] = x
	r := reply{
		At: o.At, Session: id, Sub: s.org + "/" + x.User, Client: x.Client, Scope: x.Scope, Nonce: x.Nonce,
		Audience: s.org, Until: o.At + tokenLives,
	}
	if o.Token != nil {
		r.Refresh = x.token(id, x.Refreshed)
	}
	return r
}

// end ends a session, so that it gets no more tokens. The group publishes the session's id for as long as its tokens
// may be unexpired.
func (s *state) end(id string) {
	delete(s.Sessions, id)
	if !s.ended(id) {
		s.now().Ended[id] = true
		s.changed()
	}
}

// changed increments the version of the published data, and invalidates the cached reply to Keys.
func (s *state) changed() {
	s.Version++
	s.published = nil
}

// turn applies one step of a key rotation. The step publishes the next key, starts to sign with that key, or drops the
// oldest key. Dropping a key also deletes the records from the period in which that key signed.
func (s *state) turn(env nodes.Env, o order) {
	s.checkTurn(o)
	s.changed()
	switch {
	case o.Key != nil:
		s.Next = o.Key
	case o.Turn > 0:
		s.Eras = append(s.Eras, era{Key: *s.Next, Codes: map[string]code{}, Replies: map[string]reply{}, Spent: map[string]bool{}, Ended: map[string]bool{}})
		s.Next = nil
		told := Signs{Org: s.org, Kid: s.now().Key.kid(s.org)}
		if s.org != SAMLOrg {
			told.X = s.now().Key.Public
		}
		env.Emit(told)
	default:
		for name, c := range s.Eras[0].Codes {
			if _, active := s.Sessions[c.Session]; active && o.KeepCodes { // a reuse must still end the session
				s.Eras[1].Codes[name] = c
			}
		}
		s.Eras = s.Eras[1:]
	}
	s.checkEras()
}

// Read answers a Keys request with the group's public keys and ended sessions. No other request is read-only.
func (s *state) Read(request any) (answer any, reads bool) {
	if _, reads := request.(Keys); !reads {
		return nil, false
	}
	if s.published == nil {
		p := &KeysOk{Version: s.Version}
		for _, e := range s.Eras {
			if s.bug != keyDropped || e.Key.Number == s.now().Key.Number {
				p.Keys = append(p.Keys, e.Key.jwk(s.org))
			}
			for id := range e.Ended {
				p.Ended = append(p.Ended, id)
			}
		}
		if s.Next != nil {
			p.Keys = append(p.Keys, s.Next.jwk(s.org))
		}
		if kid, private := Stolen(); s.org == "B" {
			p.Keys = append(p.Keys, okp(kid, private.Public().(ed25519.PublicKey)))
		}
		slices.Sort(p.Ended)
		s.published = p
	}
	s.checkPublished()
	return *s.published, true
}

// spentBefore is the suffix of the reason for rejecting a code, assertion or refresh token that is used a second time.
const spentBefore = "spent before"
