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
	"faultlab/nodes/identity"
	"faultlab/nodes/replicated"
)

const (
	lives   = identity.TokenLifetime
	surely  = lives - time.Second // because a token's dates are in whole seconds
	endless = time.Duration(math.MaxInt64)
)

// Facts are what the promises need to know of a history: who was given what, and when it ended.
type facts struct {
	h         *history.History
	t         nodes.Topology    // for the knobs
	tokens    map[string]*issue // by their text
	sessions  map[string]*login
	codes     map[string]int           // the operations that they were given in
	refreshes map[string]string        // refresh tokens that somebody was given, with the client
	missing   map[int]string           // what operations lack, so that they are refused and change nothing
	buys      map[string][]purchase    // by code, or by the ID of an assertion
	asked     map[string]time.Duration // when a request was asked for first, by its name
	signs     []signing
	said      map[string]said // tokens that were read
	clocks    bool            // a clock was wrong, so that nothing is known of dates
}

// An issue is a token or a SAML response that somebody was given, and what it must say.
type issue struct {
	op       int
	session  string
	sub, org string // whose it is, and for whom
	scope    string
	act      []string
	kid      string
	claims   identity.Claims
	from, to time.Duration // it surely lives from when it was told to then
	dead     time.Duration // and surely does not from then on
}

// A login is a session, and what may have ended it.
type login struct {
	sub, scope, nonce string
	ends              []end
}

type end struct {
	op         int
	from, done time.Duration // when it was asked for, and when its client was told; endless if it was not
	revokes    bool          // and is no punishment for a theft
}

// A purchase is a request that something was spent for.
type purchase struct {
	op int
	id string // its name
}

type signing struct {
	identity.Signs
	at time.Duration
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
			f.signs = append(f.signs, signing{b, h.Events[i].At})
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

// token notes what a login or a refresh has given.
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

// exchanged notes what the authority has given for something that was issued. For anything else there is nothing to note.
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

// issue notes a token, once.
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

// ended notes all that may have ended sessions: clients that leave, users that are disabled, and whatever was spent twice.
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
			if f.refreshes[in.Token] != "" { // whoever guesses one ends nothing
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

// cameOf is the session that came of what was bought, or that it is of.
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

// mayHaveEnded says whether something may have ended a session by a time.
func (f *facts) mayHaveEnded(id string, by time.Duration) bool {
	s := f.sessions[id]
	return s == nil || slices.ContainsFunc(s.ends, func(x end) bool { return x.from <= by })
}

// A said is what a token says, and which key has signed it.
type said struct {
	identity.Claims
	kid string
}

// read is the function of that name, which reads each token once.
func (f *facts) read(token string) (identity.Claims, string) {
	x, known := f.said[token]
	if !known {
		x.Claims, x.kid = read(token)
		f.said[token] = x
	}
	return x.Claims, x.kid
}

// read returns what a token says, and which key has signed it.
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

// nameOf is the name of a request, under which it is done once.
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

// named is the name that a client has given its request.
func (f *facts) named(assertion string) string {
	c, _ := f.read(assertion)
	return c.Issuer + " " + c.ID
}

// sessionOf is the session of a refresh token, and numberOf which of its tokens it is.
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

// plain is a Response without comments, which change nothing of what it says.
func plain(response string) string { return strings.ReplaceAll(response, "<!---->", "") }

func within(text, from, to string) string {
	_, text, _ = strings.Cut(text, from)
	text, _, _ = strings.Cut(text, to)
	return text
}

// common are those scopes of the first that are among the second.
func common(asked, had string) string {
	all := strings.Fields(had)
	return strings.Join(slices.DeleteFunc(strings.Fields(asked), func(s string) bool { return !slices.Contains(all, s) }), " ")
}

// of are the sessions of a user, in the order of their names.
func (f *facts) of(sub string) (all []string) {
	for id, s := range f.sessions {
		if s.sub == sub {
			all = append(all, id)
		}
	}
	slices.Sort(all)
	return all
}

// describe names an operation for a reason: "c3's access to A at 12.345 s".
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

// minimum returns a sample minimum. Before edition 3 the workload had fewer thefts and forgeries, and half as many sufficed.
func (f *facts) minimum(n int) int {
	if f.h.Edition < 3 {
		return n / 2
	}
	return n
}

// whyRefused returns the text of a rejection.
func whyRefused(op *history.Op) string { return op.Out.(replicated.Refused).Why }

func refused(op *history.Op) bool {
	_, no := op.Out.(replicated.Refused)
	return no
}
