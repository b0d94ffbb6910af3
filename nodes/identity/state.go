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

	scopes = "openid files mail" // that there are
)

// A state is what a group replicates: that of an organisation, or of the authority.
type state struct {
	org string
	bug string

	Eras     []era // the key of the last one signs
	Next     *key  // it is published, and will sign soon
	Disabled map[string]bool
	Sessions map[string]session // that have not ended
	Count    int                // of all sessions that there were
	Version  int                // of what is published

	published *KeysOk // as it is; nil: it has changed
	entries   int     // that this replica has applied: see Holds
}

// An era is the time in which one key signs. What has to be known for as long as the tokens of that time live is filed there, and
// goes with the key: 12 s at least after it has last signed. Only the code of an active session moves on to the next era.
type era struct {
	Key     key
	Codes   map[string]code
	Replies map[string]reply // by the names of requests
	Spent   map[string]bool  // assertions of SAML
	Ended   map[string]bool  // sessions
}

// A code is what a browser was given to carry to its client.
type code struct {
	User, Client, Scope, Nonce, Challenge string
	At                                    int64
	Session                               string // that came of it; "": it is not spent
}

// A session is a user's login at home, and all that comes of it: a family of tokens.
type session struct {
	User, Client, Scope, Nonce string
	Secret                     uint64
	Refreshed                  int    // how often it was given tokens: the last refresh token has that number
	Asked                      string // the request that it was given for
	Earlier                    string // the requests before that one, each in quotes
}

// A reply says what came of a request, in all that its tokens are made of.
type reply struct {
	Why       string // "": it was done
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
	Assertion bool // it is a SAML response

	Digest intake.Digest `cbor:",omitempty"` // of the request
}

// An order is what the leader puts in the log: a request that it has looked at, with what members must not find out by
// themselves.
type order struct {
	At     int64  `cbor:",omitempty"` // ms since 1970
	Dice   uint64 `cbor:",omitempty"` // that nobody can guess
	ID     string `cbor:",omitempty"` // the name of the request
	Client string `cbor:",omitempty"` // who asks

	Digest intake.Digest `cbor:",omitempty"` // of a named request

	Authorize *Authorize `cbor:",omitempty"`
	Token     *Token     `cbor:",omitempty"`
	Login     string     `cbor:",omitempty"` // a user, by an AuthnRequest of that client
	Act       *reply     `cbor:",omitempty"` // an exchange, with what is to come of it
	Spend     string     `cbor:",omitempty"` // and the assertion that is spent for it
	End       string     `cbor:",omitempty"` // a session
	Disable   string     `cbor:",omitempty"` // a user

	Key  *key `cbor:",omitempty"` // is published
	Turn int  `cbor:",omitempty"` // the key of this number signs from now on
	Drop int  `cbor:",omitempty"` // and that of this one goes

	// KeepCodes makes Drop keep the redeemed codes of active sessions. Old entries lack it, and so replay unchanged.
	KeepCodes bool `cbor:",omitempty"`
}

func newState(org, bug string) *state {
	return &state{org: org, bug: bug, Disabled: map[string]bool{}, Sessions: map[string]session{}}
}

// now is the era whose key signs.
func (s *state) now() *era { return &s.Eras[len(s.Eras)-1] }

// reply returns what came of a request, and the era whose key signs that.
func (s *state) reply(id string) (r reply, e *era) {
	for i := range s.Eras {
		if r, known := s.Eras[i].Replies[id]; known {
			return r, &s.Eras[i]
		}
	}
	return r, nil
}

// ended says that a session has, as far as this group knows.
func (s *state) ended(id string) bool {
	return slices.ContainsFunc(s.Eras, func(e era) bool { return e.Ended[id] })
}

// Do does what an order says.
func (s *state) Do(env nodes.Env, request any) any {
	o := request.(order)
	switch {
	case o.Key != nil || o.Turn+o.Drop > 0:
		s.turn(env, o)
	case o.Authorize != nil:
		return s.authorize(o, o.Authorize)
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

// answer is what comes of a request that has not been done before.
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

// Password is that of a user. Here it follows from the name, so that each member knows it.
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

// buy gives tokens for a code, once.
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

// spent says whether a code was.
func (s *state) spent(name string) bool {
	return slices.ContainsFunc(s.Eras, func(e era) bool { return e.Codes[name].Session != "" })
}

// refresh replaces the refresh token of a session. Whoever comes with an older one has stolen it, or was stolen from.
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

// lateRetry answers the retry of a request whose stored reply was deleted with its key. n is the number of the spent refresh
// token in the request, or 0 for a code. retried is false if the session never issued tokens for this request.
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

// holder returns the session of a refresh token, and which one of its tokens it is; n is 0 if there is no such one.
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

// token is the refresh token of a number. It cannot be guessed from others, and need not be remembered.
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

// tokens are the next ones of a session.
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

// end has a session issue no more tokens, and tells of that for as long as there may be some.
func (s *state) end(id string) {
	delete(s.Sessions, id)
	if !s.ended(id) {
		s.now().Ended[id] = true
		s.changed()
	}
}

// changed has what is published made anew.
func (s *state) changed() {
	s.Version++
	s.published = nil
}

// turn goes on with keys.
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

// Read answers who asks for keys.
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

// spentBefore ends the rejection of a code, assertion or refresh token that is used a second time.
const spentBefore = "spent before"
