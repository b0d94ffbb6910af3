package identity

import (
	"fmt"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/designs/identity"
	"faultlab/nodes/replicated"
)

// This file generates invalid requests, as attackers and careless clients send them, and checks that they are rejected.

// lacks describes a requirement that an operation's request does not meet, such as "a known client". It returns "" if the
// request may be valid. An invalid request must always be rejected, whatever the state of its session.
func (f *facts) lacks(op *history.Op) string {
	switch in := op.In.(type) {
	case identity.Authorize:
		switch {
		case in.Org == identity.SAMLOrg:
			return "an organisation that supports OpenID Connect"
		case !slices.Contains(identity.Clients, in.ClientID):
			return "a known client"
		case in.CodeChallenge == "":
			return "a PKCE challenge"
		case common(in.Scope, "openid files mail") != in.Scope || common("openid", in.Scope) == "":
			return "a known scope"
		case in.Password != identity.Password(in.Org, in.User):
			return "the password of its user"
		}
	case identity.Saml:
		switch {
		case in.Org != identity.SAMLOrg:
			return "an organisation that supports SAML"
		case !strings.Contains(in.Request, ` ID="`) || !strings.Contains(in.Request, "<saml:Issuer>"):
			return "an AuthnRequest"
		case in.Password != identity.Password(in.Org, in.User):
			return "the password of its user"
		}
	case identity.Token:
		client, why := f.shown(in.ClientAssertion, in.Org)
		at, fresh := f.codes[in.Code]
		switch {
		case why != "":
			return why
		// A refresh token that no earlier operation returned was guessed.
		case in.RefreshToken != "" && f.refreshes[in.RefreshToken] == "":
			return "a refresh token that was issued"
		case in.RefreshToken != "" && f.refreshes[in.RefreshToken] != client:
			return "a refresh token that was issued to its client"
		// An intercepted code is useless to another client, and to a caller without the login's PKCE verifier.
		case fresh && f.h.Ops[at].In.(identity.Authorize).ClientID != client:
			return "a code that was issued to its client"
		case fresh && f.h.Ops[at].In.(identity.Authorize).CodeChallenge != identity.Challenge(in.CodeVerifier):
			return "the verifier of its code"
		}
	case identity.Exchange:
		client, why := f.shown(in.ClientAssertion, identity.Authority)
		// A client may exchange a token whose audience is the client itself or its organisation, such as A for mail-A.
		// A SAML response must be addressed to the authority. An unknown subject token is a forgery, which I3 judges.
		_, home, _ := strings.Cut(client, "-")
		whose := []string{client, home}
		if in.SubjectTokenType == "saml2" {
			whose = []string{identity.Authority}
		}
		subject := f.tokens[plain(in.SubjectToken)]
		switch {
		case why != "":
			return why
		case !slices.Contains(identity.Orgs, in.Audience):
			return "a known organisation"
		case common(in.Scope, "openid files mail") == "":
			return "a known scope"
		case subject != nil && !slices.Contains(whose, subject.org):
			return "a subject token that was issued for its client"
		}
	case identity.Access:
		if !slices.Contains(identity.Orgs, in.Org) {
			return "a known organisation"
		}
	}
	return ""
}

// shown returns the client that issued a client assertion. If the assertion is invalid, client is "", and the second
// result describes the unmet requirement. The signature is not verified.
func (f *facts) shown(assertion, audience string) (client, lacks string) {
	c, kid := f.read(assertion)
	switch {
	case strings.HasSuffix(assertion, "."):
		return "", "its client's signature"
	case kid != c.Issuer || !slices.Contains(identity.Clients, kid):
		return "", "a client assertion that a known client signed in its own name"
	case !c.Audience.Contains(audience):
		return "", "a client assertion for the right audience"
	case c.ID == "":
		return "", "a jti in its client assertion"
	}
	return c.Issuer, ""
}

// codes returns the OAuth error codes with which a request may be rejected.
func codes(in any) []string {
	all := []string{"invalid_request"}
	switch in.(type) {
	case identity.Authorize:
		return append(all, "access_denied")
	case identity.Saml:
		return append(all, "access_denied", "invalid_grant")
	case identity.Token:
		return append(all, "invalid_client", "invalid_grant")
	case identity.Exchange:
		return append(all, "invalid_client", "invalid_grant", "invalid_target", "invalid_scope")
	case identity.Access:
		return append(all, "invalid_token")
	}
	return all
}

// invalidRequestsRejected checks I9: no invalid request is accepted, and every rejection has an OAuth error code that
// fits the request.
func invalidRequestsRejected(f *facts) history.Result {
	sorts := map[string]bool{}
	for i := range f.h.Ops {
		if out, no := f.h.Ops[i].Out.(replicated.Refused); no {
			if code, _, _ := strings.Cut(out.Why, ":"); !slices.Contains(codes(f.h.Ops[i].In), code) {
				return history.Refuted([]int{i}, "%s was rejected with %q, which is not an OAuth error code for that request",
					describe(&f.h.Ops[i]), code)
			}
		}
		why := f.missing[i]
		if why == "" {
			continue
		}
		if f.h.Ops[i].Outcome == history.OK {
			return history.Refuted([]int{i}, "%s was accepted, although it lacks %s", describe(&f.h.Ops[i]), why)
		}
		sorts[why] = true
	}
	r := history.Passed("no invalid request was accepted (%s of invalid request tried)",
		plural.Count(len(sorts), "kind"))
	return judging.Enough(r, len(sorts), 5, "kinds of invalid request were sent")
}

// poses returns a client assertion with one random defect: another client's signature, no signature, the wrong
// audience, an unknown client, or no jti.
func poses(c *labs.Client, client, audience, name string) string {
	key := identity.ClientKey(client)
	switch c.Rand.IntN(5) {
	case 0:
		c, _ := read(identity.Assertion(client, key, audience, name))
		return identity.Sign("mail-B", identity.ClientKey("mail-B"), c)
	case 1:
		a := identity.Assertion(client, key, audience, name)
		return a[:strings.LastIndex(a, ".")+1]
	case 2:
		return identity.Assertion(client, key, "D", name)
	case 3:
		return identity.Assertion("mallory", key, audience, name)
	}
	return identity.Assertion(client, key, audience, "")
}

// mislead returns a random invalid request, which must be rejected or have no effect.
func (w *workload) mislead(c *labs.Client, p *person, name string) any {
	org := identity.Orgs[c.Rand.IntN(2)]
	login := identity.Authorize{Org: org, User: "guest", Password: identity.Password(org, "guest"), ClientID: "portal", Nonce: name, Scope: "openid files", CodeChallenge: identity.Challenge("v")}
	saml := identity.Saml{Org: identity.SAMLOrg, User: "guest", Password: identity.Password(identity.SAMLOrg, "guest"), Request: identity.AuthnRequest(identity.Authority, name)}
	refresh := func(token, assertion string) any {
		return identity.Token{Org: p.org, GrantType: "refresh_token", RefreshToken: token, ClientAssertion: assertion}
	}
	exchange := func(audience, scope, assertion string) any {
		return identity.Exchange{SubjectToken: p.id.token, SubjectTokenType: "id_token", Audience: audience, Scope: scope, ClientAssertion: assertion}
	}
	what := c.Rand.IntN(17)
	if p.refresh == "" {
		what %= 9
	}
	switch what {
	case 0:
		login.Org, login.Password = identity.SAMLOrg, saml.Password
	case 1:
		login.ClientID = "mallory"
	case 2:
		login.CodeChallenge = ""
	case 3:
		login.Scope = "openid admin"
	case 4:
		login.Scope = "files"
	case 5:
		saml.Org, saml.Password = org, login.Password
		return saml
	case 6:
		saml.Request = strings.Replace(saml.Request, ` ID="`, ` Id="`, 1)
		return saml
	case 7:
		saml.Request = strings.ReplaceAll(saml.Request, "saml:Issuer", "saml:Other")
		return saml
	case 8:
		return identity.Access{Org: "D", Token: p.own.token}
	case 9:
		return identity.Revoke{Org: p.org, Token: guessed(c, p.refresh)}
	case 10:
		return refresh(guessed(c, p.refresh), asserted("portal", p.org, name))
	case 11:
		return refresh(p.refresh, asserted("mail-"+p.org, p.org, name))
	case 12:
		return refresh(p.refresh, poses(c, "portal", p.org, name))
	case 13:
		return exchange(org, "files", poses(c, "portal", identity.Authority, name))
	case 14:
		return exchange("D", "files", asserted("portal", identity.Authority, name))
	case 15:
		return exchange(org, "admin", asserted("portal", identity.Authority, name))
	case 16:
		return exchange(org, "files", asserted("mail-"+org, identity.Authority, name))
	}
	return login
}

// guessed returns a refresh token that was never issued. It changes either the number or the secret of a real token.
func guessed(c *labs.Client, token string) string {
	if c.Rand.IntN(2) == 0 {
		return strings.Replace(token, fmt.Sprintf(".%d.", numberOf(token)), fmt.Sprintf(".%d.", numberOf(token)+1), 1)
	}
	return token[:len(token)-1] + "x"
}
