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

// A server decides who is let in. It has copies of what all organisations publish, and asks for them again every second. What is
// for another organisation it passes on: see forward.go.
type server struct {
	bug    string
	n      *replicated.Node
	org    string // it is of that group
	trusts map[string]*trust
	seen   map[string]verified // tokens whose signature was checked
	passing
}

// PollInterval is the time between two requests of a server for a group's keys and revocations.
const PollInterval = time.Second

var everybody = append(slices.Clone(Orgs), Authority)

// A trust is a copy of what a group publishes.
type trust struct {
	version int            // 0: there is none yet
	keys    map[string]any // by what tokens name them with: see JWK
	ended   map[string]bool
}

func newServer(bug string, n *replicated.Node) *server {
	s := &server{bug: bug, n: n, trusts: map[string]*trust{}, seen: map[string]verified{}, passing: passing{passed: map[string]*pass{}}}
	for _, org := range everybody {
		s.trusts[org] = &trust{}
	}
	return s
}

// Start begins to follow what is published, at a moment of this node's own.
func (s *server) Start(env nodes.Env) {
	s.org, s.next = OrgOf(env.Topology(), env.ID()), env.Rand().Uint64()>>16
	env.After(time.Duration(env.Rand().Int64N(int64(PollInterval))), "follow")
}

// Wake handles a timer: that of an access which nobody has decided, or the one by which this server follows.
func (s *server) Wake(env nodes.Env, timer string) {
	if p := s.passed[timer]; p != nil {
		s.silent(env, p)
	} else {
		s.follow(env, timer)
	}
}

// follow asks for all that is published, and forgets tokens that have expired.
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

// fetch asks for what a group publishes, and calls then once that has been heard, or could not be. Nobody waits for what another
// has asked: that may have begun when the group was out of reach.
func (s *server) fetch(env nodes.Env, org string, then func(env nodes.Env, heard bool)) {
	s.n.Ask(env, org, Keys{org}, func(env nodes.Env, answer any) {
		b, heard := answer.(KeysOk)
		if heard {
			s.trusts[org].learn(b, s.bug)
		}
		then(env, heard)
	})
}

// learn takes what is published, unless something newer came before it.
func (t *trust) learn(b KeysOk, bug string) {
	if b.Version <= t.version {
		return
	}
	keys := map[string]any{}
	if bug == keysForEver && t.version > 0 {
		keys, b.Keys = t.keys, nil
	}
	for _, j := range b.Keys {
		if keys[j.name()] = t.keys[j.name()]; keys[j.name()] == nil { // a name is that of one key for ever
			keys[j.name()] = j.public()
		}
	}
	t.version, t.keys, t.ended = b.Version, keys, make(map[string]bool, len(b.Ended))
	for _, id := range b.Ended {
		t.ended[id] = true
	}
}

// Receive decides an access, or has it decided.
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

// end has an organisation end sessions. Where it does not say that it has, there is nothing to tell.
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

// admit decides whether a token lets somebody in here.
func (s *server) admit(env nodes.Env, token string, tell func(nodes.Env, Decided)) {
	s.check(env, token, accessJWT, []string{s.org}, func(env nodes.Env, c Claims, d Decided) {
		if d.Refused+d.NotNow == "" {
			d.Granted = Granted{c.Subject, c.Act.Names(), c.Scope}
		}
		tell(env, d)
	})
}

// check calls then with what a token says, or with why it is not taken by somebody for whom it may be.
func (s *server) check(env nodes.Env, token string, typ tokenType, audience []string, then func(nodes.Env, Claims, Decided)) {
	s.decide(env, nil, func(now time.Time) (Claims, string, string) { return s.verify(now, token, typ, audience) }, then)
}

// consume is check for a SAML response that is for the authority.
func (s *server) consume(env nodes.Env, response string, then func(nodes.Env, Claims, Decided)) {
	s.decide(env, nil, func(now time.Time) (Claims, string, string) { return s.verifySAML(now, response) }, then)
}

// decide calls then with what verify says. Groups are asked once for what is lacking to decide.
func (s *server) decide(env nodes.Env, asked []string, verify func(now time.Time) (c Claims, lacks, why string), then func(nodes.Env, Claims, Decided)) {
	c, lacks, why := verify(env.Now())
	switch {
	case lacks == "":
		then(env, c, Decided{Refused: why})
	case slices.Contains(asked, lacks):
		then(env, c, Decided{Refused: "invalid_token: its key is not known"})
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

// verify says why a token is not taken. If that cannot be said yet, lacks names the group that has to be asked for what it
// publishes.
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
	case key == nil:
		return v.Claims, v.Issuer, ""
	case !signed(key):
		return v.Claims, "", "invalid_token: its signature is wrong"
	}
	s.seen[token] = v
	return v.Claims, "", ""
}

// verifySAML is verify for a SAML response that is for the authority.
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

// valid says why a token that is what it seems to be is not taken now, or not here.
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
