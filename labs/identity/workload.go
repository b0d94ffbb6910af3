package identity

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/identity"
	"faultlab/nodes/replicated"
)

// How often in a hundred requests of a person who has logged in.
const (
	leaves    = 1 // a session is ended
	forges    = 8
	repeats   = 30 // of a hundred refreshes
	steals    = 22 // of a hundred refreshes
	sharesOne = 35 // of a hundred codes, which another client has too
	snoops    = 20 // of a hundred codes, which somebody tries first who did not begin the login
	delays    = 8  // of a hundred codes, which are spent too late
	disables  = 5  // of a hundred codes, whose user is disabled before they are spent
	misleads  = 4  // of a hundred requests, which lack something
)

const (
	renewAfter = lives * 2 / 5
	usable     = lives * 4 / 5 // a client presents a token until this age
)

// A workload has each client act for one user after another: it logs in, at home or abroad, goes to what is there and elsewhere,
// keeps its session alive, and ends it. Some codes and tokens are used by two, and some are forged.
type workload struct {
	t      nodes.Topology
	now    time.Duration // when the last operation returned
	people map[nodes.ID]*person
	shared []purchased             // purchases that another client makes
	served map[string]int          // requests of each organisation's service, which numbers them
	public map[string]identity.JWK // a key of each organisation
	left   []identity.Token        // refreshes with what was revoked
	dead   []held                  // tokens of sessions that were ended
	old    []held                  // tokens that will have expired
	forged map[string]int          // how often each kind was tried
	final  map[nodes.ID]int
}

// A person is the user that a client acts for now, with all that it has for that.
type person struct {
	logins    int
	org, user string
	code      string
	verifier  string
	snooped   bool   // the code was tried by somebody else
	response  string // of SAML, not yet exchanged
	entered   any    // the request that it answers, which others may have seen
	tried     int    // forgeries that were made of it
	id        held
	own       held // the access token for home
	refresh   string
	spent     string // the refresh token before it
	abroad    []held // exchanged tokens
	again     any    // a request that is made again
	misled    bool   // nothing comes of the request under way
}

// held is a token that somebody has.
type held struct {
	token, org string // it is for that organisation
	at         time.Duration
}

// purchased is a purchase that is made from some time on.
type purchased struct {
	identity.Token
	from time.Duration
}

func newWorkload(t nodes.Topology, _ *rand.Rand) labs.Workload {
	return &workload{
		t: t, people: map[nodes.ID]*person{}, public: map[string]identity.JWK{}, served: map[string]int{}, forged: map[string]int{}, final: map[nodes.ID]int{},
	}
}

// Roles returns the number of clients that give every region a user.
func (w *workload) Roles() int { return len(w.t.Regions()) }

// Next has a client go on with what its user does.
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
	case len(w.public) < 3 && n < 20 || n == 99:
		return identity.Keys{Org: identity.Orgs[c.Rand.IntN(3)]}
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
	case p.refresh != "" && w.now-p.id.at > renewAfter:
		token := p.refresh
		if p.spent != "" && c.Rand.IntN(100) < steals {
			token = p.spent
		}
		return identity.Token{Org: p.org, GrantType: "refresh_token", RefreshToken: token, ClientAssertion: asserted("portal", p.org, name)}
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

// asserted is the assertion of a client, with a name for its request.
func asserted(client, audience, name string) string {
	return identity.Assertion(client, identity.ClientKey(client), audience, name)
}

// login begins a session of another user, mostly one of the region where the client is.
func (w *workload) login(c *labs.Client, p *person, name string) any {
	p.logins++
	p.org = c.Region
	if n := c.Rand.IntN(6); n < 2 || p.org == identity.SAMLOrg && n < 4 {
		p.org = identity.Orgs[c.Rand.IntN(3)]
	}
	p.user = fmt.Sprintf("u%d%d", c.Place()+1, p.logins)
	return w.enter(c, p, name)
}

// enter has a user show the password, which is wrong now and then. One SAML response of eight is for another service than the
// authority, which is then shown it too.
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

// buy spends a code, mostly at once. Before, somebody else may come with it, who lacks the verifier or is another client.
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

// respond tries forgeries of a SAML response, and then takes it to the authority. Before, somebody else may ask again what it
// answers, without the password, or as another user.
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
	if c.Rand.IntN(4) == 0 { // somebody else has it too
		other := b
		other.ClientAssertion = asserted("portal", identity.Authority, name+"b")
		p.again = other
	}
	return b
}

func (w *workload) elsewhere(c *labs.Client, org string) string {
	return identity.Orgs[(slices.Index(identity.Orgs, org)+1+c.Rand.IntN(2))%3]
}

// exchange asks for a token for another organisation; now and then a service there goes on with what it was given.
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

// leave ends a session, whose tokens are still tried for a while. Who is disabled tries to log in again.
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

// forge makes one of the forgeries that were tried least, if there is what it takes.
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

// forget lets go of tokens that are of no use any more.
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

// near is a request to the nodes of the client's region, each client to another one first.
func (w *workload) near(c *labs.Client, body any) labs.Request {
	all := w.t.In(c.Region)[:3]
	first := c.Place() / 3 % 3
	r := labs.Request{Body: body, To: slices.Concat(all[first:], all[:first]), Wait: 500 * time.Millisecond, Deadline: deadline}
	switch body.(type) {
	case identity.Revoke, identity.Disable:
		r.Wait = time.Second // whoever leaves waits until the node itself gives up
	}
	return r
}

const deadline = 1200 * time.Millisecond

// Done notes what a client was given.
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

// since is when a token was given that is exchanged now: what comes of it lives no longer.
func (w *workload) since(p *person, token string) time.Duration {
	for _, x := range append(p.abroad, p.id) {
		if x.token == token {
			return x.at
		}
	}
	return w.now
}

// got takes the tokens of a login or a refresh. What has no answer is asked again.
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
