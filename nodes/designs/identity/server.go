package identity

import (
	"crypto/ed25519"
	"crypto/x509"
	"slices"
	"time"

	"github.com/go-jose/go-jose/v4/jwt"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A server makes access decisions. It caches the keys and ended sessions of all groups, and fetches them again every
// PollInterval. If an access is for another organisation, the server forwards it there (see forward.go).
type server struct {
	bug    string
	n      *replicated.Node
	org    string // the group that this node belongs to
	trusts map[string]*trust
	seen   map[string]verified // cache of the tokens whose signature has been verified
	passing
}

// PollInterval is the time between two requests of a server for a group's keys and revocations.
const PollInterval = time.Second

const unknownKey = "invalid_token: its key is not known"

var everybody = append(slices.Clone(Orgs), Authority)

// A trust is a server's cached copy of one group's public keys and ended sessions.
type trust struct {
	version int            // 0 until the first successful fetch
	keys    map[string]any // public keys, by JWK.name
	ended   map[string]bool
}

func newServer(bug string, n *replicated.Node) *server {
	s := &server{bug: bug, n: n, trusts: map[string]*trust{}, seen: map[string]verified{}, passing: passing{passed: map[string]*pass{}}}
	for _, org := range everybody {
		s.trusts[org] = &trust{}
	}
	return s
}

// Start schedules the first poll of all groups. The delay is random, so that the nodes do not poll at the same time.
func (s *server) Start(env nodes.Env) {
	s.org, s.next = OrgOf(env.Topology(), env.ID()), env.Rand().Uint64()>>16
	env.After(time.Duration(env.Rand().Int64N(int64(PollInterval))), "follow")
}

// Wake handles the timeout of a forwarded access, or the poll timer.
func (s *server) Wake(env nodes.Env, timer string) {
	if p := s.passed[timer]; p != nil {
		s.silent(env, p)
	} else {
		s.follow(env, timer)
	}
}

// follow polls every group for its keys and ended sessions, and removes expired tokens from the cache.
func (s *server) follow(env nodes.Env, timer string) {
	env.After(PollInterval, timer)
	for _, org := range everybody {
		s.fetch(env, org, func(nodes.Env, bool) {})
	}
	for token, v := range s.seen {
		if !v.Expiry.Time().After(env.Now()) {
			delete(s.seen, token)
		}
	}
}

// fetch requests and caches a group's keys and ended sessions, and then runs the callback. The callback's argument heard
// is false if the request failed. Concurrent calls do not share a request, because an earlier request may have been sent
// while the group was unreachable.
func (s *server) fetch(env nodes.Env, org string, then func(env nodes.Env, heard bool)) {
	s.n.Ask(env, org, Keys{org}, func(env nodes.Env, answer any) {
		b, heard := answer.(KeysOk)
		if heard {
			s.trusts[org].learn(b, s.bug)
		}
		then(env, heard)
	})
}

// learn replaces the cached keys and ended sessions with those in b, unless the cached version is at least as recent.
func (t *trust) learn(b KeysOk, bug string) {
	if b.Version <= t.version {
		return
	}
	keys := map[string]any{}
	if bug == keysForEver && t.version > 0 {
		keys, b.Keys = t.keys, nil
	}
	for _, j := range b.Keys {
		if keys[j.name()] = t.keys[j.name()]; keys[j.name()] == nil { // a name never changes its key, so parse it once
			keys[j.name()] = j.public()
		}
	}
	t.version, t.keys, t.ended = b.Version, keys, make(map[string]bool, len(b.Ended))
	for _, id := range b.Ended {
		t.ended[id] = true
	}
}

// hasLater reports whether the cache has a later key of org than kid. If the cache lacks kid, org has then retired that key.
func (t *trust) hasLater(org, kid string) bool {
	number, ok := keyNumber(org, kid)
	for name := range t.keys {
		if other, _ := keyNumber(org, name); ok && other > number {
			return true
		}
	}
	return false
}

// Receive decides or forwards access requests, and relays Revoke and Disable requests to their organisation.
func (s *server) Receive(env nodes.Env, m nodes.Message) {
	switch b := m.Body.(type) {
	case Access:
		switch {
		case !slices.Contains(Orgs, b.Org):
			env.Send(m.From, replicated.Refused{Why: "invalid_request: there is no organisation " + b.Org})
		case b.Org == s.org:
			s.admit(env, b.Token, func(env nodes.Env, d Decided) { env.Send(m.From, d.reply()) })
		default:
			s.pass(env, m.From, b)
		}
	case Revoke:
		s.end(env, m.From, b.Org, b)
	case Disable:
		s.end(env, m.From, b.Org, b)
	case Forward:
		s.admit(env, b.Token, func(env nodes.Env, d Decided) {
			d.Number = b.Number
			env.Send(m.From, d)
		})
	case Decided:
		s.decided(env, m.From, b)
	default:
		env.Send(m.From, replicated.Refused{Why: "invalid_request"})
	}
}

// end sends a Revoke or Disable request to an organisation's group, and relays the reply to the client. If the outcome
// is unknown after a timeout, the client gets no reply.
func (s *server) end(env nodes.Env, client nodes.ID, org string, request any) {
	s.n.Ask(env, org, request, func(env nodes.Env, answer any) {
		if _, failed := answer.(replicated.NotNow); s.bug == revokeSaysDone && (failed || answer == nil) {
			answer = replicated.Done{}
		}
		if answer != nil {
			env.Send(client, answer)
		}
	})
}

// admit decides whether a token grants access to this node's organisation, and passes the decision to tell.
func (s *server) admit(env nodes.Env, token string, tell func(nodes.Env, Decided)) {
	s.check(env, token, accessJWT, []string{s.org}, func(env nodes.Env, c Claims, d Decided) {
		if d.Refused+d.NotNow == "" {
			d.Granted = Granted{c.Subject, c.Act.Names(), c.Scope}
		}
		tell(env, d)
	})
}

// check validates a JWT, which must have the given type and one of the given audiences. It passes the token's claims and
// the decision to the callback. The decision is the zero value if the token is valid.
func (s *server) check(env nodes.Env, token string, typ tokenType, audience []string, then func(nodes.Env, Claims, Decided)) {
	s.decide(env, nil, func(now time.Time) (Claims, string, string) { return s.verify(now, token, typ, audience) }, then)
}

// consume is like check, but validates a SAML response, whose audience must be the authority. It does not mark the
// response as redeemed.
func (s *server) consume(env nodes.Env, response string, then func(nodes.Env, Claims, Decided)) {
	s.decide(env, nil, func(now time.Time) (Claims, string, string) { return s.verifySAML(now, response) }, then)
}

// decide runs the function verify, and passes the result to the callback. If verify needs a group's keys, decide fetches
// them and runs verify again. The parameter asked lists the groups whose keys have already been fetched. If the token's
// key is still unknown after the fetch, the token is invalid. If the fetch fails, the result is NotNow.
func (s *server) decide(env nodes.Env, asked []string, verify func(now time.Time) (c Claims, lacks, why string), then func(nodes.Env, Claims, Decided)) {
	c, lacks, why := verify(env.Now())
	switch {
	case lacks == "":
		then(env, c, Decided{Refused: why})
	case slices.Contains(asked, lacks):
		then(env, c, Decided{Refused: unknownKey})
	default:
		s.fetch(env, lacks, func(env nodes.Env, heard bool) {
			if heard {
				s.decide(env, append(asked, lacks), verify, then)
			} else {
				env.Reached("identity: a key was not known, and could not be asked for")
				then(env, c, Decided{NotNow: "temporarily_unavailable: " + lacks + " does not say which keys are its own"})
			}
		})
	}
}

// verify returns a JWT's claims and the reason to reject it, or "" if it is valid. If the cache does not suffice for a
// decision, lacks names the group whose keys and ended sessions must be fetched first.
func (s *server) verify(now time.Time, token string, typ tokenType, audience []string) (c Claims, lacks, why string) {
	v, seen := s.seen[token]
	signed := func(ed25519.PublicKey) bool { return true }
	if !seen {
		v, signed = read(token)
	}
	home := s.trusts[v.home()]
	switch {
	case home == nil, v.Issuer != Authority && v.Issuer != v.home():
		return v.Claims, "", "invalid_token: its issuer does not speak for its subject"
	case v.typ != typ:
		return v.Claims, "", "invalid_token: its typ is not " + string(typ)
	case home.version == 0:
		return v.Claims, v.home(), ""
	}
	if why := s.valid(now, v.Claims, audience); why != "" {
		return v.Claims, "", why
	}
	key, _ := s.trusts[v.Issuer].keys[v.kid].(ed25519.PublicKey)
	if s.bug == anyTrustedKey && key == nil {
		for _, other := range s.trusts {
			if k, ok := other.keys[v.kid].(ed25519.PublicKey); ok {
				key = k
			}
		}
	}
	switch {
	case key == nil && s.trusts[v.Issuer].hasLater(v.Issuer, v.kid):
		return v.Claims, "", unknownKey
	case key == nil:
		return v.Claims, v.Issuer, ""
	case !signed(key):
		return v.Claims, "", "invalid_token: its signature is wrong"
	}
	s.seen[token] = v
	return v.Claims, "", ""
}

// verifySAML is like verify, for a SAML response whose audience must be the authority.
func (s *server) verifySAML(now time.Time, response string) (c Claims, lacks, why string) {
	certificate, known := s.trusts[SAMLOrg].keys[certifiedBy(response)].(*x509.Certificate)
	if !known {
		return c, SAMLOrg, ""
	}
	a, err := readResponse(response, certificate, now, s.bug)
	c = Claims{
		Claims: jwt.Claims{Issuer: a.Issuer, Subject: a.Subject, Audience: jwt.Audience{a.Audience}, ID: a.ID, Expiry: jwt.NewNumericDate(a.Until)},
		Scope:  a.Scope, Sid: a.Session,
	}
	switch {
	case err != nil:
		return c, "", "invalid_token: " + err.Error()
	case c.Issuer != SAMLOrg, c.home() != SAMLOrg:
		return c, "", "invalid_token: its issuer does not speak for its subject"
	}
	return c, "", s.valid(now, c, []string{Authority})
}

// valid checks a token's audience, expiry and session, but not its signature. It returns the reason to reject the
// token, or "" if these checks pass.
func (s *server) valid(now time.Time, c Claims, audience []string) string {
	s.checkHeard(c)
	switch {
	case !slices.ContainsFunc(audience, c.Audience.Contains):
		return "invalid_token: it is for somebody else"
	case !now.Before(c.Expiry.Time()):
		return "invalid_token: it has expired"
	case s.trusts[c.home()].ended[c.Sid], s.trusts[Authority].ended[c.Sid]:
		return "invalid_token: its session has ended"
	}
	return ""
}
