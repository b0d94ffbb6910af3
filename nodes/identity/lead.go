package identity

import (
	"crypto"
	"encoding/binary"
	"slices"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4/jwt"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// The phases of a signing key. A leader counts them in its own ticks, and a new leader starts again from 0, so a phase
// may become longer but never shorter.
const (
	KeyLeadTime  = 3 * time.Second               // published before it signs; longer than PollInterval
	KeySignTime  = 15 * time.Second              // signs; includes the lead time of the next key
	KeyRetention = TokenLifetime + 2*time.Second // published after it has signed
)

const (
	tick         = 50 * time.Millisecond
	publishTicks = int(KeyLeadTime / tick)
	signTicks    = int(KeySignTime / tick)
	keepTicks    = int(KeyRetention / tick)
)

// A leader looks at requests before they are put in the log, and signs what comes of them.
type leader struct {
	s       *state
	l       *replicated.Lead
	private map[int]crypto.Signer // keys, by number, as they are needed to sign

	ticks   int
	since   map[doing]int  // when it first saw that
	rotated map[string]int // rotations that were asked for, with the key that was to be replaced
}

// A doing is what a key does, by its number: it is published, signs, or goes.
type doing struct {
	does   string
	number int
}

// Lead implements what package replicated asks of a state whose leader does more than its log says.
func (s *state) Lead(_ nodes.Env, l *replicated.Lead) replicated.Leader {
	return &leader{s: s, l: l, private: map[int]crypto.Signer{}, since: map[doing]int{}, rotated: map[string]int{}}
}

// serves says whether a group does what is asked for at all.
func (s *state) serves(request any) bool {
	switch request.(type) {
	case Exchange:
		return s.org == Authority
	case Saml:
		return s.org == SAMLOrg
	case Authorize, Token, Revoke:
		return s.org != Authority && s.org != SAMLOrg
	case Disable:
		return s.org != Authority
	case Rotate:
		return true
	}
	return false
}

// Asked begins a request, if this group does such a thing.
func (d *leader) Asked(env nodes.Env, a replicated.Asker, request any) {
	switch {
	case !d.s.serves(request):
		d.l.Answer(env, a, replicated.Refused{Why: "invalid_request: " + d.s.org + " does no such thing"})
	case len(d.s.Eras) == 0:
		d.l.Answer(env, a, replicated.NotNow{Why: "temporarily_unavailable: there is no key yet"})
	default:
		d.begin(env, a, request)
	}
}

func (d *leader) begin(env nodes.Env, a replicated.Asker, request any) {
	o := order{At: env.Now().UnixMilli(), Dice: env.Rand().Uint64(), Digest: digest(request)}
	switch b := request.(type) {
	case Authorize:
		d.authorize(env, a, o, b)
	case Token:
		d.named(env, a, b, b.ClientAssertion, func(client, id string) { d.token(env, client, id, o, b) })
	case Saml:
		d.saml(env, a, o, b)
	case Exchange:
		d.named(env, a, b, b.ClientAssertion, func(client, id string) { d.exchange(env, client, id, b) })
	case Revoke:
		d.revoke(env, a, o, b)
	case Disable:
		o.Disable = b.User
		d.l.Propose(env, a, o)
	case Rotate:
		d.rotate(env, a, b)
	}
}

func (d *leader) authorize(env nodes.Env, a replicated.Asker, o order, b Authorize) {
	switch {
	case !slices.Contains(Clients, b.ClientID), b.CodeChallenge == "", within(b.Scope, scopes) != b.Scope, !slices.Contains(strings.Fields(b.Scope), "openid"):
		d.l.Answer(env, a, replicated.Refused{Why: "invalid_request: the client, its challenge or the scope is not known"})
	default:
		o.Authorize = &b
		d.l.Propose(env, a, o)
	}
}

func (d *leader) token(env nodes.Env, client, id string, o order, b Token) {
	if d.s.bug == checkThenSpend && b.Code != "" && d.s.spent(b.Code) {
		d.reply(env, id, replicated.Refused{Why: "invalid_grant: the code was " + spentBefore})
		return
	}
	o.ID, o.Client, o.Token = id, client, &b
	d.l.Propose(env, replicated.Asker{}, o)
}

// saml logs a user in. The ID of an AuthnRequest is no secret: so it names the request of this user alone, with the password.
func (d *leader) saml(env nodes.Env, a replicated.Asker, o order, b Saml) {
	r := readAuthnRequest(b.Request)
	why := d.s.barred(b.User, b.Password)
	switch {
	case r.ID == "", r.Issuer == "":
		why = "invalid_request: it is no AuthnRequest"
	case why == "":
		o.ID, o.Client, o.Login = spaceEscaper.Replace(b.User)+" "+r.ID, r.Issuer, b.User
		d.once(env, a, o.ID, b, func() { d.l.Propose(env, replicated.Asker{}, o) })
	}
	if why != "" {
		d.l.Confirm(env, a, func(nodes.Env) any { return replicated.Refused{Why: why} })
	}
}

// revoke ends a session. Of a token that is not valid anyway RFC 7009 wants the same answer.
func (d *leader) revoke(env nodes.Env, a replicated.Asker, o order, b Revoke) {
	if id, n, _ := d.s.holder(b.Token); n > 0 {
		o.End = id
		d.l.Propose(env, a, o)
	} else {
		d.l.Confirm(env, a, func(nodes.Env) any { return replicated.Done{} })
	}
}

func (d *leader) rotate(env nodes.Env, a replicated.Asker, b Rotate) {
	if _, known := d.rotated[b.ID]; !known {
		d.rotated[b.ID] = d.s.now().Key.Number
	}
	d.l.Wait("rotate:"+spaceEscaper.Replace(b.ID), a, b)
	d.settle(env)
}

// named has a request done that a client has signed.
func (d *leader) named(env nodes.Env, a replicated.Asker, request any, assertion string, do func(client, id string)) {
	if client, id := asserts(assertion, d.s.org, env.Now()); client != "" {
		id = client + " " + id
		d.once(env, a, id, request, func() { do(client, id) })
	} else {
		d.l.Answer(env, a, replicated.Refused{Why: "invalid_client"})
	}
}

// once has a request done, and whoever asks wait for what comes of it. If it was done before, that is all there is to say.
func (d *leader) once(env nodes.Env, a replicated.Asker, id string, request any, do func()) {
	b, _ := request.(Token)
	first, e := d.s.reply(id)
	if waiters := d.l.Waiters(id); e == nil && len(waiters) > 0 {
		first.Digest = digest(waiters[0].Request)
	}
	if first.Digest.Conflicts(digest(request)) {
		d.l.Answer(env, a, replicated.Refused{Why: "invalid_request: another request had this jti or ID"})
		return
	}
	if e != nil && (d.s.bug != retryIsTheft || b.RefreshToken == "") {
		env.Reached("identity: a request was asked again")
		d.l.Confirm(env, a, func(nodes.Env) any { return d.came(id) })
	} else if d.l.Wait(id, a, request) {
		do()
	}
}

// came is the answer to a request that was done; nil if it was not, or long ago.
func (d *leader) came(id string) any {
	if r, e := d.s.reply(id); e != nil {
		return d.signed(id, r, e.Key)
	}
	return nil
}

// reply answers those who wait for what comes of a request that is not put in the log.
func (d *leader) reply(env nodes.Env, id string, answer any) {
	d.l.Reply(env, id, func(*replicated.Waiter) any { return answer })
}

// exchange has the authority look at a token, and then sign what all accept in its place. A SAML response is good for one.
func (d *leader) exchange(env nodes.Env, client, id string, b Exchange) {
	subjectType := strings.TrimPrefix(b.SubjectTokenType, tokenTypeURN)
	then := func(env nodes.Env, c Claims, x Decided) {
		o := order{ID: id, Client: client, Digest: digest(b)}
		if subjectType == "saml2" {
			o.Spend = c.ID
		}
		if x.Refused+x.NotNow == "" {
			o.Act, x.Refused = d.exchanged(env.Now(), client, b, c)
		}
		if x.Refused+x.NotNow == "" {
			d.l.Propose(env, replicated.Asker{}, o)
		} else {
			x.Refused = strings.ReplaceAll(x.Refused, "invalid_token", "invalid_grant")
			d.reply(env, id, x.reply())
		}
	}
	server := d.l.Node.Beside().(*server)
	_, org, _ := strings.Cut(client, "-")
	switch subjectType {
	case "saml2":
		server.consume(env, b.SubjectToken, then)
	case "id_token":
		server.check(env, b.SubjectToken, plainJWT, []string{client, org}, then)
	case "access_token":
		server.check(env, b.SubjectToken, accessJWT, []string{client, org}, then)
	default:
		d.reply(env, id, replicated.Refused{Why: "invalid_request: the subject_token_type is not supported"})
	}
}

// exchanged is what a client gets for a token that says this, or why it gets nothing.
func (d *leader) exchanged(now time.Time, client string, b Exchange, c Claims) (r *reply, why string) {
	scope := within(b.Scope, c.Scope)
	if d.s.bug == scopeAsAsked {
		scope = b.Scope
	}
	act := append(c.Act.Names(), client)
	if d.s.bug == lastActorOnly {
		act = act[len(act)-1:]
	}
	switch {
	case !slices.Contains(Orgs, b.Audience):
		return nil, "invalid_target"
	case scope == "":
		return nil, "invalid_scope"
	}
	at := now.UnixMilli()
	return &reply{
		At: at, Until: min(at+tokenLives, c.Expiry.Time().UnixMilli()), Session: c.Sid, Sub: c.Subject, Client: client, Scope: scope, Audience: b.Audience, Act: act,
	}, ""
}

// settle answers those whose requests were done.
func (d *leader) settle(env nodes.Env) {
	d.l.Late(env, 0, func(name string, w *replicated.Waiter) any {
		if b, rotates := w.Request.(Rotate); rotates {
			if d.s.now().Key.Number > d.rotated[b.ID] {
				return replicated.Done{}
			}
			return nil
		}
		return d.came(name)
	})
}

// signed is an answer, signed by the key of its time: so it is the same whenever it is given.
func (d *leader) signed(name string, r reply, k key) any {
	private := d.private[k.Number]
	if private == nil {
		private = k.signer()
		d.private[k.Number] = private
	}
	switch {
	case r.Why != "":
		return replicated.Refused{Why: r.Why}
	case d.s.ended(r.Session):
		return replicated.Refused{Why: "invalid_grant: the session has ended"}
	case r.Assertion:
		return SamlOk{respond(assertion{
			ID: "a" + r.Session, Request: name[strings.Index(name, " ")+1:], Issuer: d.s.org, Subject: r.Sub, Audience: r.Audience, Session: r.Session, Scope: r.Scope,
			At: time.UnixMilli(r.At).UTC(), Until: time.UnixMilli(r.Until).UTC(),
		}, private, k.Public)}
	}
	kid := k.kid(d.s.org)
	access := Claims{
		Claims: jwt.Claims{
			Issuer: d.s.org, Subject: r.Sub, Audience: jwt.Audience{r.Audience}, ID: name,
			IssuedAt: jwt.NewNumericDate(time.UnixMilli(r.At)), Expiry: jwt.NewNumericDate(time.UnixMilli(r.Until)),
		},
		Scope: r.Scope, Sid: r.Session, Client: r.Client, Act: actor(r.Act),
	}
	t := Tokens{
		AccessToken: SignAccessToken(kid, private, access), TokenType: "Bearer",
		RefreshToken: r.Refresh, ExpiresIn: int(r.Until/1000 - r.At/1000),
	}
	if d.s.org == Authority { // the authority issues tokens only in exchanges
		t.IssuedTokenType = tokenTypeURN + "access_token"
	}
	if r.Refresh != "" {
		id := access
		id.Audience, id.ID, id.Nonce = jwt.Audience{r.Client}, "id of "+name, r.Nonce
		t.IDToken = Sign(kid, private, id)
	}
	return t
}

// Told hears nothing: nobody tells it anything.
func (d *leader) Told(nodes.Env, any) {}

// Applied answers those who wait for what was in an entry.
func (d *leader) Applied(env nodes.Env) { d.settle(env) }

// Tick has keys take turns.
func (d *leader) Tick(env nodes.Env) {
	d.ticks++
	s, last, age := d.s, 0, signTicks
	for _, e := range s.Eras { // it counts from its beginning for all that it finds, and not for one after another
		last = e.Key.Number
		age = d.age("signs", last)
	}
	switch {
	case s.Next == nil && (age >= signTicks-publishTicks || d.wanted(last)):
		d.step(env, "published", last+1, func() order {
			k := newKey(s.org, last+1, dice(env))
			return order{Key: &k}
		})
	case s.Next != nil && (last == 0 || d.age("published", last+1) >= publishTicks):
		d.step(env, "to sign", last+1, func() order { return order{Turn: last + 1} })
	}
	if len(s.Eras) > 1 && d.age("signs", s.Eras[1].Key.Number) >= keepTicks {
		first := s.Eras[0].Key.Number
		d.step(env, "to go", first, func() order { return order{Drop: first, KeepCodes: true} })
	}
}

// step puts what becomes of a key in the log, once: nothing is lost that a leader proposes while it leads.
func (d *leader) step(env nodes.Env, does string, number int, that func() order) {
	what := doing{does, number}
	if _, done := d.since[what]; !done {
		d.since[what] = d.ticks
		d.l.Propose(env, replicated.Asker{}, that())
	}
}

// age is for how many ticks this leader has known that a key does something.
func (d *leader) age(does string, number int) int {
	what := doing{does, number}
	if _, known := d.since[what]; !known {
		d.since[what] = d.ticks
	}
	return d.ticks - d.since[what]
}

// wanted says whether somebody has asked for a key after the last one.
func (d *leader) wanted(last int) bool {
	for _, number := range d.rotated {
		if number == last {
			return true
		}
	}
	return false
}

// Busy has the leader count ticks.
func (d *leader) Busy() bool { return true }

// Resign forgets what it knew.
func (d *leader) Resign(nodes.Env) {}

// dice are 32 bytes of this node's own chance.
func dice(env nodes.Env) (b []byte) {
	for range 4 {
		b = binary.LittleEndian.AppendUint64(b, env.Rand().Uint64())
	}
	return b
}
