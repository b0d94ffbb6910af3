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

// The durations of the phases of a signing key. A leader counts them in its own ticks, and a new leader counts again
// from 0, so a failover may lengthen a phase but never shortens it.
const (
	KeyLeadTime  = 3 * time.Second               // from its proposal to its first use; longer than PollInterval
	KeySignTime  = 15 * time.Second              // used for signing; includes the lead time of the next key
	KeyRetention = TokenLifetime + 2*time.Second // still published after its last use
)

const (
	tick         = 50 * time.Millisecond
	publishTicks = int(KeyLeadTime / tick)
	signTicks    = int(KeySignTime / tick)
	keepTicks    = int(KeyRetention / tick)
)

// A leader validates requests before it proposes them, signs the resulting tokens, and rotates the group's keys.
type leader struct {
	s       *state
	l       *replicated.Lead
	private map[int]crypto.Signer // cache of parsed private keys, by key number

	ticks int
	since map[doing]int // the tick at which this leader first saw a key's phase, or proposed its step
}

// A doing identifies a phase of a signing key, or a rotation step for that key. The phases are "published" and "signs". A
// leader proposes the steps "published" (publish the key), "to sign" (start to sign with it) and "to go" (drop it).
type doing struct {
	does   string
	number int
}

// Lead returns the [replicated.Leader] that runs while this member leads the group.
func (s *state) Lead(_ nodes.Env, l *replicated.Lead) replicated.Leader {
	return &leader{s: s, l: l, private: map[int]crypto.Signer{}, since: map[doing]int{}}
}

// serves reports whether this group supports the type of the request.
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

// Asked starts to process a request. It refuses a request that the group does not support, and replies NotNow until the
// group has its first signing key.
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

// saml logs a user in with SAML. The ID of an AuthnRequest is not secret, so saml checks the password first, and
// deduplicates by both the user and the ID. Otherwise, replaying the ID would return another user's stored response.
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

// revoke ends the session of a refresh token. It also acknowledges the revocation of an invalid token, as RFC 7009
// requires.
func (d *leader) revoke(env nodes.Env, a replicated.Asker, o order, b Revoke) {
	if id, n, _ := d.s.holder(b.Token); n > 0 {
		o.End = id
		d.l.Propose(env, a, o)
	} else {
		d.l.Confirm(env, a, func(nodes.Env) any { return replicated.Done{} })
	}
}

// rotate makes a Rotate request wait for the new key. The request goes through the log, so that a later leader
// recognizes a retry.
func (d *leader) rotate(env nodes.Env, a replicated.Asker, b Rotate) {
	first := d.l.Wait("rotate:"+spaceEscaper.Replace(b.ID), a, b)
	if _, known := d.s.Rotated[b.ID]; first && !known {
		d.l.Propose(env, replicated.Asker{}, order{Rotate: &b})
	}
	d.settle(env)
}

// named authenticates a request by its client assertion, and executes the request at most once through the callback do.
// The callback's argument id is the request's idempotency key, which consists of the client and the assertion's jti.
func (d *leader) named(env nodes.Env, a replicated.Asker, request any, assertion string, do func(client, id string)) {
	if client, id := asserts(assertion, d.s.org, env.Now()); client != "" {
		id = client + " " + id
		d.once(env, a, id, request, func() { do(client, id) })
	} else {
		d.l.Answer(env, a, replicated.Refused{Why: "invalid_client"})
	}
}

// once executes a request at most once per idempotency key, which is id. The first attempt runs the callback do, and
// later attempts wait for the same outcome. If the outcome is already stored, the reply is built from that outcome. A
// request that reuses the key with different parameters is refused.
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

// came returns the signed reply to the request with the idempotency key id. It returns nil if the request has not been
// applied, or if its stored outcome has been deleted.
func (d *leader) came(id string) any {
	if r, e := d.s.reply(id); e != nil {
		return d.signed(id, r, e.Key)
	}
	return nil
}

// reply sends an answer to all waiting attempts of the request with the idempotency key id. It is used for requests that
// fail before they are proposed.
func (d *leader) reply(env nodes.Env, id string, answer any) {
	d.l.Reply(env, id, func(*replicated.Waiter) any { return answer })
}

// exchange validates the subject token at the authority, and proposes to issue an access token for the requested
// organisation. A SAML response can be exchanged only once.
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

// exchanged returns the contents of the token that a token exchange issues. c holds the claims of the subject token. The
// new token expires no later than the subject token. If the exchange is rejected, r is nil, and the second result is an
// OAuth error code.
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

// settle answers the waiting requests that have been applied, and the waiting Rotate requests whose new key now signs.
func (d *leader) settle(env nodes.Env) {
	d.l.Late(env, 0, func(name string, w *replicated.Waiter) any {
		if b, rotates := w.Request.(Rotate); rotates {
			if old, known := d.s.Rotated[b.ID]; known && d.s.now().Key.Number > old {
				return replicated.Done{}
			}
			return nil
		}
		return d.came(name)
	})
}

// signed builds the client's reply from the stored outcome r, and signs the reply's tokens with k. k is the key that was
// current when the request was applied, so every retry gets the same tokens. If the session has ended in the meantime,
// the reply is a rejection.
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

// Told does nothing, because this design sends no messages to leaders.
func (d *leader) Told(nodes.Env, any) {}

// Applied answers the waiting requests after a log entry has been applied.
func (d *leader) Applied(env nodes.Env) { d.settle(env) }

// Tick rotates the signing keys. It proposes each step once the step is due: to publish the next key, to start signing
// with that key, and to drop the oldest key.
func (d *leader) Tick(env nodes.Env) {
	d.ticks++
	s, last, age := d.s, 0, signTicks
	for _, e := range s.Eras { // a new leader starts counting for all keys at once, not one after another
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

// step proposes a step of a key rotation, unless this leader has already proposed it. No retry is needed, because a
// proposal can be lost only if the leader changes.
func (d *leader) step(env nodes.Env, does string, number int, that func() order) {
	what := doing{does, number}
	if _, done := d.since[what]; !done {
		d.since[what] = d.ticks
		d.l.Propose(env, replicated.Asker{}, that())
	}
}

// age returns the number of ticks since this leader first saw a key in the given phase. If this leader proposed to
// publish the key, the phase "published" counts from that proposal.
func (d *leader) age(does string, number int) int {
	what := doing{does, number}
	if _, known := d.since[what]; !known {
		d.since[what] = d.ticks
	}
	return d.ticks - d.since[what]
}

// wanted reports whether the log has a Rotate request for the signing key with the given number.
func (d *leader) wanted(last int) bool {
	for _, number := range d.s.Rotated {
		if number == last {
			return true
		}
	}
	return false
}

// Busy always returns true, because the leader needs every tick to time the phases of keys.
func (d *leader) Busy() bool { return true }

// Resign does nothing, because all of the leader's state is discarded with it.
func (d *leader) Resign(nodes.Env) {}

// dice returns 32 bytes from the node's random source.
func dice(env nodes.Env) (b []byte) {
	for range 4 {
		b = binary.LittleEndian.AppendUint64(b, env.Rand().Uint64())
	}
	return b
}
