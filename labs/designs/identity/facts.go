package identity

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	"faultlab/nodes/designs/identity"
	"faultlab/nodes/replicated"
)

const (
	lives   = identity.TokenLifetime
	surely  = lives - time.Second // minimum lifetime, because a token's dates are in whole seconds
	endless = time.Duration(math.MaxInt64)
)

// facts is the data that the checkers derive from a history: the credentials that were issued, and the operations that
// may have ended each session.
type facts struct {
	h         *history.History
	t         nodes.Topology    // supplies the run's knob values
	tokens    map[string]*issue // issued tokens and SAML responses, by their text
	sessions  map[string]*login
	codes     map[string]int           // by authorization code, the index of the operation that returned it
	refreshes map[string]string        // by issued refresh token, the client that received it
	missing   map[int]string           // by operation index, what an invalid request lacks
	buys      map[string][]purchase    // attempts to redeem, by code, refresh token or SAML assertion
	asked     map[string]time.Duration // by request name, the time of the first attempt
	signs     []signing
	said      map[string]said // cache of decoded tokens
	clocks    bool            // a clock was skewed, so lifetimes cannot be judged
}

// An issue is a token or SAML response that a client received, together with its expected contents.
type issue struct {
	op       int
	session  string
	sub, org string // the user, and the audience
	scope    string
	act      []string
	kid      string
	claims   identity.Claims
	from, to time.Duration // the token is definitely valid in this interval, which starts at the reply
	dead     time.Duration // the token has definitely expired after this time
}

// A login is a session, with the operations that may have ended it.
type login struct {
	sub, scope, nonce string
	ends              []end
}

type end struct {
	op         int
	from, done time.Duration // when the request was sent and acknowledged; done is endless without an acknowledgement
	revokes    bool          // true for Revoke and Disable, false for the reuse of a credential
}

// A purchase is an attempt to redeem an authorization code, a refresh token or a SAML assertion.
type purchase struct {
	op int
	id string // the request's name, which its retries share
}

type signing struct {
	identity.Signs
	at       time.Duration
	earliest time.Duration // see [judging.Earliest]
}

func factsOf(h *history.History) *facts {
	f := &facts{
		h: h, tokens: map[string]*issue{}, sessions: map[string]*login{}, codes: map[string]int{}, refreshes: map[string]string{},
		missing: map[int]string{}, said: map[string]said{}, buys: map[string][]purchase{}, asked: map[string]time.Duration{},
	}
	f.clocks = len(judging.SkewsClocks.Windows(h.Windows)) > 0
	for i := range h.Events {
		b, ok := h.Events[i].Event.(identity.Signs)
		if ok && !slices.ContainsFunc(f.signs, func(s signing) bool { return s.Kid == b.Kid }) {
			f.signs = append(f.signs, signing{b, h.Events[i].At, judging.Earliest(h, h.Events[i].Node, h.Events[i].At)})
		}
	}
	for i := range h.Ops {
		op := &h.Ops[i]
		if name := f.nameOf(op); f.asked[name] == 0 {
			f.asked[name] = op.Call
		}
		if why := cmp.Or(f.lacks(op), f.lacksType(op)); why != "" {
			f.missing[i] = why
			continue
		}
		switch in := op.In.(type) {
		case identity.Authorize:
			if out, ok := op.Out.(identity.Authorized); ok {
				f.codes[out.Code] = i
			}
		case identity.Saml:
			if out, ok := op.Out.(identity.SamlOk); ok {
				id := within(out.Response, `SessionIndex="`, `"`)
				f.sessions[id] = &login{sub: in.Org + "/" + in.User, scope: "files"}
				f.issue(i, out.Response, issue{session: id, sub: in.Org + "/" + in.User, org: asker(in.Request), scope: "files"})
			}
		case identity.Token:
			f.token(i, in)
		case identity.Exchange:
			f.exchanged(i, in)
		}
	}
	f.ended()
	return f
}

// token records that operation i tried to redeem an authorization code or a refresh token. If the operation succeeded,
// token also records the session and the issued tokens.
func (f *facts) token(i int, in identity.Token) {
	name := f.named(in.ClientAssertion)
	var a identity.Authorize
	at, fresh := f.codes[in.Code]
	if fresh {
		a = f.h.Ops[at].In.(identity.Authorize)
	}
	if in.Code != "" {
		f.buys[in.Code] = append(f.buys[in.Code], purchase{i, name})
	} else {
		f.buys[in.RefreshToken] = append(f.buys[in.RefreshToken], purchase{i, name})
	}
	out, ok := f.h.Ops[i].Out.(identity.Tokens)
	if !ok {
		return
	}
	f.refreshes[out.RefreshToken] = f.clientOf(in.ClientAssertion)
	id := sessionOf(out.RefreshToken)
	if fresh && f.sessions[id] == nil {
		f.sessions[id] = &login{sub: a.Org + "/" + a.User, scope: a.Scope, nonce: a.Nonce}
	}
	if s := f.sessions[id]; s != nil {
		f.issue(i, out.AccessToken, issue{session: id, sub: s.sub, org: in.Org, scope: s.scope})
		f.issue(i, out.IDToken, issue{session: id, sub: s.sub, org: "portal", scope: s.scope})
	}
}

// exchanged records the token that operation i returned, if any. The operation is a token exchange. If its subject
// token is a SAML assertion, exchanged also records the attempt to redeem the assertion. It ignores an exchange whose
// subject token was never issued.
func (f *facts) exchanged(i int, in identity.Exchange) {
	subject := f.tokens[plain(in.SubjectToken)]
	if subject == nil {
		return
	}
	if in.SubjectTokenType == "saml2" {
		id := within(in.SubjectToken, `<saml:Assertion `, `>`)
		f.buys[id] = append(f.buys[id], purchase{i, f.named(in.ClientAssertion)})
	}
	if out, ok := f.h.Ops[i].Out.(identity.Tokens); ok {
		client, _, _ := strings.Cut(f.named(in.ClientAssertion), " ")
		f.issue(i, out.AccessToken, issue{
			session: subject.session, sub: subject.sub, org: in.Audience, act: append(slices.Clone(subject.act), client),
			scope: common(in.Scope, subject.scope), to: subject.to, dead: subject.dead,
		})
	}
}

// issue records a token from the reply to operation i. It also records the earliest and the latest time at which the
// token may expire. It ignores a token that is already recorded.
func (f *facts) issue(i int, text string, x issue) {
	op := &f.h.Ops[i]
	if f.tokens[text] != nil || text == "" {
		return
	}
	if x.to == 0 {
		x.to, x.dead = endless, endless
	}
	x.op, x.from = i, op.Return
	x.claims, x.kid = f.read(text)
	x.to, x.dead = min(x.to, f.asked[f.nameOf(op)]+surely), min(x.dead, op.Return+lives)
	f.tokens[text] = &x
}

// ended records every operation that may have ended a session. Such an operation revokes the session, disables its user,
// or reuses one of its credentials.
func (f *facts) ended() {
	note := func(id string, x end) {
		if s := f.sessions[id]; s != nil {
			s.ends = append(s.ends, x)
		}
	}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		x := end{op: i, from: op.Call, done: endless, revokes: true}
		if op.Outcome == history.OK {
			x.done = op.Return
		}
		switch in := op.In.(type) {
		case identity.Revoke:
			if f.refreshes[in.Token] != "" { // a guessed token ends no session
				note(sessionOf(in.Token), x)
			}
		case identity.Disable:
			for _, s := range f.sessions {
				if s.sub == in.Org+"/"+in.User {
					s.ends = append(s.ends, x)
				}
			}
		}
	}
	for what, all := range f.buys {
		for _, p := range all {
			if p.id != all[0].id {
				note(f.cameOf(what), end{op: p.op, from: f.h.Ops[p.op].Call, done: endless})
			}
		}
	}
}

// cameOf returns the session id of a credential. The argument is the credential's key in f.buys. An authorization code
// belongs to the session that was opened when the code was redeemed.
func (f *facts) cameOf(what string) string {
	for _, p := range f.buys[what] {
		if out, ok := f.h.Ops[p.op].Out.(identity.Tokens); ok && out.RefreshToken != "" {
			return sessionOf(out.RefreshToken)
		} else if ok {
			return f.tokens[out.AccessToken].session
		}
	}
	return sessionOf(what)
}

// mayHaveEnded reports whether the session with the given id may have ended by the given time. That is the case once a
// client has sent a request that can end the session. It returns true for an unknown session.
func (f *facts) mayHaveEnded(id string, by time.Duration) bool {
	s := f.sessions[id]
	return s == nil || slices.ContainsFunc(s.ends, func(x end) bool { return x.from <= by })
}

// A said is a decoded token: its claims, and the id of its signing key.
type said struct {
	identity.Claims
	kid string
}

// read returns a JWT's claims and key id, without verifying the signature. It caches the result for each token.
func (f *facts) read(token string) (identity.Claims, string) {
	x, known := f.said[token]
	if !known {
		x.Claims, x.kid = read(token)
		f.said[token] = x
	}
	return x.Claims, x.kid
}

// read returns a JWT's claims and key id, without verifying the signature. It returns zero values for a malformed
// token.
func read(token string) (c identity.Claims, kid string) {
	parts := strings.Split(token, ".")
	if len(parts) != 3 {
		return c, ""
	}
	var header struct{ Kid string }
	head, _ := base64.RawURLEncoding.DecodeString(parts[0])
	payload, _ := base64.RawURLEncoding.DecodeString(parts[1])
	if json.Unmarshal(head, &header) != nil || json.Unmarshal(payload, &c) != nil {
		return identity.Claims{}, ""
	}
	return c, header.Kid
}

// nameOf returns the idempotency key of an operation's request, or "" if the request has no such key.
func (f *facts) nameOf(op *history.Op) string {
	switch in := op.In.(type) {
	case identity.Token:
		return f.named(in.ClientAssertion)
	case identity.Exchange:
		return f.named(in.ClientAssertion)
	case identity.Saml:
		return in.User + " " + in.Request
	}
	return ""
}

// named returns the idempotency key of the request that carries a client assertion. The key consists of the client and
// the assertion's jti, separated by a space.
func (f *facts) named(assertion string) string {
	c, _ := f.read(assertion)
	return c.Issuer + " " + c.ID
}

// sessionOf returns the session id of a refresh token, which has the form "session.number.secret".
func sessionOf(refresh string) string {
	id, _, _ := strings.Cut(refresh, ".")
	return id
}

func numberOf(refresh string) int {
	_, rest, _ := strings.Cut(refresh, ".")
	number, _, _ := strings.Cut(rest, ".")
	n, _ := strconv.Atoi(number)
	return n
}

// plain removes the forger's XML comments from a SAML response. Comments do not change the signed contents.
func plain(response string) string { return strings.ReplaceAll(response, "<!---->", "") }

func within(text, from, to string) string {
	_, text, _ = strings.Cut(text, from)
	text, _, _ = strings.Cut(text, to)
	return text
}

// common returns the intersection of two lists of OAuth scopes. The arguments and the result are space-separated lists.
func common(asked, had string) string {
	all := strings.Fields(had)
	return strings.Join(slices.DeleteFunc(strings.Fields(asked), func(s string) bool { return !slices.Contains(all, s) }), " ")
}

// of returns the sorted ids of a user's sessions.
func (f *facts) of(sub string) (all []string) {
	for id, s := range f.sessions {
		if s.sub == sub {
			all = append(all, id)
		}
	}
	slices.Sort(all)
	return all
}

// describe names an operation in the reason of a verdict, as in "client c3's access to organisation A at 12.345 s".
func describe(op *history.Op) string {
	what := "request"
	switch in := op.In.(type) {
	case identity.Authorize:
		what = fmt.Sprintf("login of user %s/%s", in.Org, in.User)
	case identity.Saml:
		what = fmt.Sprintf("SAML login of user %s/%s", in.Org, in.User)
	case identity.Token:
		what = "token request to organisation " + in.Org
		if in.RefreshToken != "" {
			what = "refresh of session " + sessionOf(in.RefreshToken)
		}
	case identity.Exchange:
		what = "token exchange"
	case identity.Access:
		what = "access to organisation " + in.Org
	case identity.Keys:
		what = "request for the keys of organisation " + in.Org
	case identity.Revoke:
		what = "revocation of session " + sessionOf(in.Token)
	case identity.Disable:
		what = fmt.Sprintf("request to disable user %s/%s", in.Org, in.User)
	}
	return fmt.Sprintf("client %s's %s at %s", op.Client, what, judging.Seconds(op.Call))
}

// whyRefused returns the text of a rejection.
func whyRefused(op *history.Op) string { return op.Out.(replicated.Refused).Why }

func refused(op *history.Op) bool {
	_, no := op.Out.(replicated.Refused)
	return no
}
