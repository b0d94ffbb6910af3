package identity

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/designs/identity"
	"faultlab/nodes/replicated"
)

// Probabilities of the workload's actions, in percent. leaves and forges refer to the requests of a logged-in user.
const (
	leaves    = 1 // the user's session is ended
	forges    = 8
	repeats   = 30 // of refreshes: retried after they succeeded
	steals    = 22 // of refreshes: sent with the previous, spent refresh token
	sharesOne = 35 // of codes: also redeemed by a second request
	snoops    = 20 // of codes: first tried with the wrong verifier or client assertion
	delays    = 8  // of codes: redeemed after they have expired
	disables  = 5  // of codes: the user is disabled before the code is redeemed
	misleads  = 4  // of all requests: invalid
)

const (
	renewAfter = lives * 2 / 5
	usable     = lives * 4 / 5 // a client presents a token until this age
)

// A workload makes each client act for one user after another. The user logs in from the home region or another region,
// accesses local and remote services, refreshes the session, and ends it. Some codes and tokens are reused, and some
// are forged.
type workload struct {
	t      nodes.Topology
	now    time.Duration // when the last operation returned
	people map[nodes.ID]*person
	shared []purchased             // code redemptions that any client may send once they are due
	served map[string]int          // number of exchanges by each organisation's service, for its request ids
	public map[string]identity.JWK // one public key of each organisation, for forgeries
	left   []identity.Token        // refresh requests of ended sessions, yet to be sent
	dead   []held                  // access tokens of ended sessions
	old    []held                  // exchanged tokens, kept to be presented after they expire
	forged map[string]int          // number of forgeries so far, by kind
	final  map[nodes.ID]int
}

// A person is the user that a client currently acts for, with the credentials that the client holds for that user.
type person struct {
	logins    int
	org, user string
	code      string
	verifier  string
	snooped   bool   // the code has been tried with the wrong verifier or client assertion
	response  string // a SAML response that has not been exchanged yet
	entered   any    // the login that returned response, which an eavesdropper may replay
	tried     int    // number of exchanges that were made from response
	id        held
	own       held // the access token for the user's own organisation
	refresh   string
	spent     string // the previous refresh token
	abroad    []held // access tokens from token exchanges
	again     any    // the request to send next, usually a retry
	misled    bool   // the request in flight is invalid, so Done ignores its result
}

// held is a token that a client holds.
type held struct {
	token, org string // org is the token's audience
	at         time.Duration
}

// purchased is a queued request to redeem an authorization code. The field "from" is the earliest time at which it is
// sent.
type purchased struct {
	identity.Token
	from time.Duration
}

func newWorkload(t nodes.Topology, _ *rand.Rand) labs.Workload {
	return &workload{
		t: t, people: map[nodes.ID]*person{}, public: map[string]identity.JWK{}, served: map[string]int{}, forged: map[string]int{}, final: map[nodes.ID]int{},
	}
}

// Roles returns the minimum number of clients, which is one per region.
func (w *workload) Roles() int { return len(w.t.Regions()) }

// Next returns a client's next request. In the final phase, each client fetches the keys of the three organisations,
// and stops.
func (w *workload) Next(c *labs.Client, phase history.Phase) (labs.Request, bool) {
	if phase == history.Final {
		w.final[c.ID]++
		n := w.final[c.ID]
		return w.near(c, identity.Keys{Org: identity.Orgs[(n-1)%3]}), n <= 3
	}
	p := w.people[c.ID]
	if p == nil {
		p = &person{}
		w.people[c.ID] = p
	}
	return w.near(c, w.next(c, p)), true
}

func (w *workload) next(c *labs.Client, p *person) any {
	name := fmt.Sprint(c.ID, "-", c.Number)
	n := c.Rand.IntN(100)
	due := slices.IndexFunc(w.shared, func(b purchased) bool { return b.from <= w.now })
	switch {
	// Retries and shared codes come first, so that they closely follow or overlap the original request (I1, I2).
	case p.again != nil:
		again := p.again
		p.again = nil
		return again
	case due >= 0:
		b := w.shared[due].Token
		w.shared = slices.Delete(w.shared, due, due+1)
		b.ClientAssertion = asserted("portal", b.Org, name)
		return b
	case c.Rand.IntN(100) < misleads:
		p.misled = true
		if p.refresh != "" && c.Rand.IntN(8) == 0 {
			return w.mistyped(c, p, name)
		}
		return w.mislead(c, p, name)
	// Forgeries need a public key, so keys are fetched often until each organisation's key is known.
	case len(w.public) < 3 && n < 20 || n == 99:
		return identity.Keys{Org: identity.Orgs[c.Rand.IntN(3)]}
	// A login has two steps: the user gets a code or a SAML response, and the client redeems it.
	case p.org == "":
		return w.login(c, p, name)
	case p.code != "":
		return w.buy(c, p, name)
	case p.response != "":
		return w.respond(c, p, name)
	case n < forges:
		if b := w.forge(c, p); b != nil {
			return b
		}
	case n < forges+leaves:
		return w.leave(c, p, name)
	// The refresh tokens and access tokens of ended sessions are still presented, to test revocation (I5).
	case n < forges+leaves+2 && len(w.left) > 0:
		b := w.left[0]
		w.left = w.left[1:]
		b.ClientAssertion = asserted("portal", b.Org, name)
		return b
	case n < forges+leaves+5 && len(w.dead) > 0:
		x := w.dead[c.Rand.IntN(len(w.dead))]
		return identity.Access{Org: x.org, Token: x.token}
	}
	w.forget()
	switch {
	// Tokens are refreshed well before they expire. Some refreshes present the spent token, as a thief would (I2).
	case p.refresh != "" && w.now-p.id.at > renewAfter:
		token := p.refresh
		if p.spent != "" && c.Rand.IntN(100) < steals {
			token = p.spent
		}
		return identity.Token{Org: p.org, GrantType: "refresh_token", RefreshToken: token, ClientAssertion: asserted("portal", p.org, name)}
	// A user without a refresh token, as after a SAML login, is replaced once no exchanged token is left.
	case p.refresh == "" && len(p.abroad) == 0:
		p.reset()
		return w.login(c, p, name)
	case len(p.abroad) == 0 || len(p.abroad) < 3 && n > 96:
		return w.exchange(c, p, name)
	case p.own.token != "" && n < 40:
		return identity.Access{Org: p.org, Token: p.own.token}
	}
	x := p.abroad[c.Rand.IntN(len(p.abroad))]
	return identity.Access{Org: x.org, Token: x.token}
}

// asserted returns a valid client assertion whose jti is name.
func asserted(client, audience, name string) string {
	return identity.Assertion(client, identity.ClientKey(client), audience, name)
}

// login returns the login of a new user, who usually belongs to the organisation in the client's region.
func (w *workload) login(c *labs.Client, p *person, name string) any {
	p.logins++
	p.org = c.Region
	if n := c.Rand.IntN(6); n < 2 || p.org == identity.SAMLOrg && n < 4 {
		p.org = identity.Orgs[c.Rand.IntN(3)]
	}
	p.user = fmt.Sprintf("u%d%d", c.Place()+1, p.logins)
	return w.enter(c, p, name)
}

// enter returns a login request for the current user. 2% of logins have the wrong password. About 12.5% of SAML logins
// are for a service other than the authority. The client later presents the responses to those logins to the authority
// anyway.
func (w *workload) enter(c *labs.Client, p *person, name string) any {
	password := identity.Password(p.org, p.user)
	if c.Rand.IntN(50) == 0 {
		password = "guessed"
	}
	if p.org == identity.SAMLOrg {
		service := identity.Authority
		if c.Number%8 == 0 {
			service = "mail-C"
		}
		return identity.Saml{Org: p.org, User: p.user, Password: password, Request: identity.AuthnRequest(service, name)}
	}
	p.verifier = "v" + name
	scope := "openid files"
	if c.Rand.IntN(2) == 0 {
		scope = "openid mail files"
	}
	return identity.Authorize{
		Org: p.org, User: p.user, Password: password, ClientID: "portal", Nonce: "n" + name, Scope: scope, CodeChallenge: identity.Challenge(p.verifier),
	}
}

// buy returns the next request of a user who has an authorization code. That request usually redeems the code. Sometimes
// the client first tries the code with a wrong PKCE verifier or a wrong client assertion. Sometimes the redemption is
// delayed until the code has expired or the user has been disabled.
func (w *workload) buy(c *labs.Client, p *person, name string) any {
	b := identity.Token{Org: p.org, GrantType: "authorization_code", Code: p.code, CodeVerifier: p.verifier, ClientAssertion: asserted("portal", p.org, name)}
	if !p.snooped && c.Rand.IntN(100) < snoops {
		p.snooped = true
		switch c.Rand.IntN(3) {
		case 0:
			b.CodeVerifier = []string{"guessed", ""}[c.Number%2]
		case 1:
			b.ClientAssertion = asserted("mail-"+p.org, p.org, name)
		default:
			b.ClientAssertion = poses(c, "portal", p.org, name)
		}
		return b
	}
	p.code = ""
	switch n := c.Rand.IntN(100); {
	case n < delays:
		w.shared = append(w.shared, purchased{b, w.now + codeLives + time.Second})
		p.reset()
		return w.login(c, p, name)
	case n < delays+disables:
		p.again = b
		return identity.Disable{Org: p.org, User: p.user}
	case n < delays+disables+sharesOne:
		w.shared = append(w.shared, purchased{b, w.now})
	}
	return b
}

// respond returns the next request of a user who has a SAML response. The client first presents two forgeries to the
// authority. It then presents the real response, usually with an XML comment inserted. Before these requests, the client
// may act as an eavesdropper and replay the AuthnRequest, with a wrong password or as another user.
func (w *workload) respond(c *labs.Client, p *person, name string) any {
	if seen, ok := p.entered.(identity.Saml); ok && c.Rand.IntN(3) == 0 {
		p.entered, p.misled = nil, true
		if seen.Password = "guessed"; c.Rand.IntN(2) == 0 {
			seen.User, seen.Password = "guest", identity.Password(identity.SAMLOrg, "guest")
		}
		return seen
	}
	p.entered = nil
	b := identity.Exchange{SubjectToken: p.response, SubjectTokenType: "saml2", Audience: w.elsewhere(c, p.org), Scope: "files", ClientAssertion: asserted("portal", identity.Authority, name)}
	p.tried++
	switch kind := []string{wrappedXML, unsignedXML, commentedXML}[min(p.tried, 3)-1]; {
	case p.tried < 3:
		w.forged[kind]++
		b.SubjectToken = forgedXML(kind, p.response, "C/u1")
		return b
	case c.Rand.IntN(8) > 0:
		w.forged[kind]++
		b.SubjectToken = forgedXML(kind, p.response, "")
	}
	p.response = ""
	if c.Rand.IntN(4) == 0 { // a second request reuses the response
		other := b
		other.ClientAssertion = asserted("portal", identity.Authority, name+"b")
		p.again = other
	}
	return b
}

func (w *workload) elsewhere(c *labs.Client, org string) string {
	return identity.Orgs[(slices.Index(identity.Orgs, org)+1+c.Rand.IntN(2))%3]
}

// exchange returns a request to exchange a token for one that another organisation accepts. Either the portal exchanges
// the user's ID token, or a service exchanges an already exchanged token.
func (w *workload) exchange(c *labs.Client, p *person, name string) any {
	scope := []string{"files", "files mail", "files mail admin"}[c.Rand.IntN(3)]
	if len(p.abroad) > 0 && (p.refresh == "" || c.Rand.IntN(2) == 0) {
		x := p.abroad[c.Rand.IntN(len(p.abroad))]
		w.served[x.org]++
		return identity.Exchange{
			SubjectToken: x.token, SubjectTokenType: "access_token", Audience: w.elsewhere(c, x.org), Scope: scope,
			ClientAssertion: asserted("mail-"+x.org, identity.Authority, fmt.Sprint(w.served[x.org])),
		}
	}
	return identity.Exchange{
		SubjectToken: p.id.token, SubjectTokenType: "id_token", Audience: w.elsewhere(c, p.org), Scope: scope, ClientAssertion: asserted("portal", identity.Authority, name),
	}
}

// leave returns a request that revokes the user's session or disables the user. The session's tokens are kept, to be
// presented later. A disabled user tries to log in again.
func (w *workload) leave(c *labs.Client, p *person, name string) any {
	for _, x := range append(p.abroad, p.own) {
		if x.token != "" {
			w.dead = append(w.dead, x)
		}
	}
	if p.refresh != "" {
		w.left = append(w.left, identity.Token{Org: p.org, GrantType: "refresh_token", RefreshToken: p.refresh})
	}
	was := *p
	p.reset()
	if was.refresh == "" || c.Rand.IntN(3) == 0 {
		p.org, p.user = was.org, was.user
		p.again = w.enter(c, p, name)
		return identity.Disable{Org: was.org, User: was.user}
	}
	return identity.Revoke{Org: was.org, Token: was.refresh}
}

// forge returns an Access request with a forged JWT. It picks the least used kind of forgery that the client can make
// from its tokens. A kind is skipped if its use count exceeds the lowest count of all kinds by more than 10. forge
// returns nil if no kind qualifies.
func (w *workload) forge(c *labs.Client, p *person) any {
	kinds := slices.Clone(forgeries[:6])
	slices.SortStableFunc(kinds, func(a, b string) int { return w.forged[a] - w.forged[b] })
	for _, kind := range kinds {
		if w.forged[kind] > w.forged[kinds[0]]+10 { // the kinds that any client can make must not crowd out the others
			break
		}
		if b := w.forgery(c, p, kind); b != nil {
			return b
		}
	}
	return nil
}

// forgery makes a forgery of one kind, or returns nil if the client lacks the tokens for it.
func (w *workload) forgery(c *labs.Client, p *person, kind string) any {
	b := identity.Access{Org: "A"}
	switch kind {
	case algNone, hmacPublic, otherKey, otherUsers:
		if p.org != "A" || p.own.token == "" || w.public["A"].X == "" {
			return nil
		}
		b.Token = forged(kind, p.own.token, "A/u11", w.public["A"])
	case wrongFor:
		if len(p.abroad) == 0 {
			return nil
		}
		x := p.abroad[0]
		b = identity.Access{Org: w.elsewhere(c, x.org), Token: x.token}
	case expired:
		if len(w.old) == 0 || w.now-w.old[0].at < lives+time.Second {
			return nil
		}
		b = identity.Access{Org: w.old[0].org, Token: w.old[0].token}
	}
	w.forged[kind]++
	return b
}

// forget discards the tokens that are too old to be presented.
func (w *workload) forget() {
	over := func(than time.Duration) func(held) bool {
		return func(x held) bool { return w.now-x.at > than }
	}
	w.dead = slices.DeleteFunc(w.dead, over(lives+3*time.Second))
	w.old = slices.DeleteFunc(w.old, over(2*lives))
	for _, p := range w.people {
		p.abroad = slices.DeleteFunc(p.abroad, over(usable))
		if over(usable)(p.own) {
			p.own = held{}
		}
	}
}

func (p *person) reset() { *p = person{logins: p.logins} }

// near addresses a request to the three nodes of the organisation in the client's region. It does so even if the request
// is for another organisation. The node that is tried first varies by client.
func (w *workload) near(c *labs.Client, body any) labs.Request {
	all := w.t.In(c.Region)[:3]
	first := c.Place() / 3 % 3
	r := labs.Request{Body: body, To: slices.Concat(all[first:], all[:first]), Wait: 500 * time.Millisecond, Deadline: deadline}
	switch body.(type) {
	case identity.Revoke, identity.Disable:
		r.Wait = time.Second // long enough for the node's own timeout to expire first
	}
	return r
}

const deadline = 1200 * time.Millisecond

// Done records the credentials that an operation returned. If the user's login or session is rejected, the client
// starts over with a new user.
func (w *workload) Done(c *labs.Client, op *history.Op) {
	w.now = max(w.now, op.Return)
	p := w.people[c.ID]
	if p != nil && p.misled {
		p.misled = false
		return
	}
	_, refused := op.Out.(replicated.Refused)
	switch in := op.In.(type) {
	case identity.Keys:
		if out, ok := op.Out.(identity.KeysOk); ok && len(out.Keys) > 0 {
			w.public[in.Org] = out.Keys[0]
		}
	case identity.Authorize:
		if out, ok := op.Out.(identity.Authorized); ok {
			p.code = out.Code
		} else {
			p.reset()
		}
	case identity.Saml:
		if out, ok := op.Out.(identity.SamlOk); ok {
			p.response, p.tried, p.entered = out.Response, 0, in
		} else {
			p.reset()
		}
	case identity.Access:
		if refused && in.Token == p.own.token {
			p.reset()
		} else if refused {
			p.abroad = slices.DeleteFunc(p.abroad, func(x held) bool { return x.token == in.Token && x.org == in.Org })
		}
	case identity.Token:
		w.got(c, p, op, in)
	case identity.Exchange:
		out, ok := op.Out.(identity.Tokens)
		if ok {
			x := held{out.AccessToken, in.Audience, min(op.Call, w.since(p, in.SubjectToken))}
			p.abroad = append(p.abroad, x)
			w.old = append(w.old, x)
		} else if refused && p.refresh != "" && in.SubjectToken == p.id.token {
			p.reset()
		}
	}
}

// since returns the time at which the user obtained a token, or the current time if the token is unknown. For a token
// from an exchange, it returns the time of the subject token, because the new token cannot outlive the subject token.
func (w *workload) since(p *person, token string) time.Duration {
	for _, x := range append(p.abroad, p.id) {
		if x.token == token {
			return x.at
		}
	}
	return w.now
}

// got stores the tokens that the user received from a code redemption or a refresh. If the outcome of the operation is
// unknown, it schedules a retry.
func (w *workload) got(c *labs.Client, p *person, op *history.Op, in identity.Token) {
	out, ok := op.Out.(identity.Tokens)
	mine := in.Code == "" && (in.RefreshToken == p.refresh || in.RefreshToken == p.spent) || in.Code != "" && in.Code != p.code && in.CodeVerifier == p.verifier
	switch {
	case !mine:
	case ok:
		p.refresh, p.spent = out.RefreshToken, in.RefreshToken
		p.id, p.own = held{out.IDToken, "portal", op.Call}, held{out.AccessToken, in.Org, op.Call}
		if in.RefreshToken != "" && c.Rand.IntN(100) < repeats {
			p.again = in
		}
	case op.Outcome == history.Unknown:
		p.again = in
	default:
		p.reset()
	}
}
