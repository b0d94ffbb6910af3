package identity

import (
	"cmp"
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4/jwt"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/designs/identity"
)

// tokenContents checks I13: every issued token and SAML response has exactly the claims that follow from its request.
func tokenContents(f *facts) history.Result {
	for i := range f.h.Ops {
		if what := f.misprint(&f.h.Ops[i]); what != "" {
			return history.Refuted([]int{i}, "%s returned %s", describe(&f.h.Ops[i]), what)
		}
	}
	r := history.Passed("%s had exactly the expected claims", plural.Count(len(f.tokens), "token"))
	return judging.Enough(r, len(f.tokens), 1, "tokens were issued")
}

// misprint checks the tokens or the SAML response in the reply to op against the request. It returns a description of the
// first mismatch, or "" if there is no mismatch.
func (f *facts) misprint(op *history.Op) string {
	switch in := op.In.(type) {
	case identity.Saml:
		if out, ok := op.Out.(identity.SamlOk); ok {
			return misprinted(in, out.Response)
		}
	case identity.Token:
		out, ok := op.Out.(identity.Tokens)
		if x := f.tokens[out.AccessToken]; ok && x != nil {
			s, client := f.sessions[x.session], f.clientOf(in.ClientAssertion)
			want := identity.Claims{
				Claims: jwt.Claims{Issuer: in.Org, Subject: s.sub, Audience: jwt.Audience{in.Org}, ID: f.named(in.ClientAssertion)},
				Scope:  s.scope, Sid: x.session, Client: client,
			}
			id := want
			id.Audience, id.ID, id.Nonce = jwt.Audience{client}, "id of "+want.ID, s.nonce
			c, _ := f.read(out.IDToken)
			return cmp.Or(differs("an ID token", c, id, nil, out.ExpiresIn), differs("an access token", x.claims, want, nil, out.ExpiresIn))
		}
	case identity.Exchange:
		out, ok := op.Out.(identity.Tokens)
		if x, subject := f.tokens[out.AccessToken], f.tokens[plain(in.SubjectToken)]; ok && x != nil && subject != nil {
			if out.IDToken+out.RefreshToken != "" {
				return "an ID token or a refresh token"
			}
			c := subject.claims // empty if the subject token is a SAML response
			return differs("an access token", x.claims, identity.Claims{
				Claims: jwt.Claims{Issuer: identity.Authority, Subject: x.sub, Audience: jwt.Audience{in.Audience}, ID: f.named(in.ClientAssertion)},
				Scope:  x.scope, Sid: x.session, Client: f.clientOf(in.ClientAssertion), Act: x.claims.Act, // I6 judges Act
			}, c.Expiry, out.ExpiresIn)
		}
	}
	return ""
}

// differs checks a token's claims and lifetime. It describes the first mismatch, or returns "" if there is no mismatch.
// The description starts with the string token. The claims c must equal the expected claims, and the lifetime must be
// expiresIn seconds. For a token from an exchange, the parameter until is the expiry of the subject token. Such a token
// may have a shortened lifetime if it expires at that time.
func differs(token string, c, want identity.Claims, until *jwt.NumericDate, expiresIn int) string {
	want.IssuedAt, want.Expiry = c.IssuedAt, c.Expiry
	if !reflect.DeepEqual(c, want) {
		got, _ := json.Marshal(c) // cannot fail: the claims were read from JSON
		right, _ := json.Marshal(want)
		return fmt.Sprintf("%s with the claims %s instead of %s", token, got, right)
	}
	if c.IssuedAt == nil || c.Expiry == nil {
		return token + " without iat or exp"
	}
	life, full := int(*c.Expiry-*c.IssuedAt), int(lives/time.Second)
	tooShort := life < full-1 && c.Issuer != identity.Authority
	if until != nil {
		tooShort = life < full && *until != *c.Expiry
	}
	if life != expiresIn || life > full || tooShort {
		return fmt.Sprintf("%s that lives for %d s, with expires_in %d s; the full lifetime is %d s", token, life, expiresIn, full)
	}
	return ""
}

func (f *facts) clientOf(assertion string) string {
	c, _ := f.read(assertion)
	return c.Issuer
}

// asker returns the issuer of an AuthnRequest, which is the requesting service.
func asker(request string) string { return within(request, "<saml:Issuer>", "<") }

// misprinted checks a SAML response against the login request. It describes the first mismatch, or returns "" if there is
// no mismatch. It checks the ids, the user, the audience, the scope and the lifetime, but not the signature.
func misprinted(in identity.Saml, response string) string {
	const instant = "2006-01-02T15:04:05.000Z"
	id, session := within(in.Request, ` ID="`, `"`), within(response, `SessionIndex="`, `"`)
	from, to := within(response, `NotBefore="`, `"`), within(response, `NotOnOrAfter="`, `"`)
	audience := asker(in.Request)
	consumer := identity.Consumer(audience)
	for _, want := range []string{
		fmt.Sprintf(`ID="ra%s" Version="2.0" IssueInstant="%s" Destination="%s" InResponseTo="%s"><saml:Issuer>C</saml:Issuer><samlp:Status>`, session, from, consumer, id),
		fmt.Sprintf(`ID="a%s" IssueInstant="%s" Version="2.0"><saml:Issuer>C</saml:Issuer><ds:Signature`, session, from),
		fmt.Sprintf(`InResponseTo="%s" NotOnOrAfter="%s" Recipient="%s"/>`, id, to, consumer),
		fmt.Sprintf(`>C/%s</saml:NameID>`, in.User),
		fmt.Sprintf(`<saml:Conditions NotBefore="%s" NotOnOrAfter="%s"><saml:AudienceRestriction><saml:Audience>%s</saml:Audience>`, from, to, audience),
		fmt.Sprintf(`<saml:AuthnStatement AuthnInstant="%s" SessionIndex="%s">`, from, session),
		`<saml:AttributeValue>files</saml:AttributeValue>`, `<ds:CanonicalizationMethod Algorithm="http://www.w3.org/2001/10/xml-exc-c14n#"/>`,
	} {
		if !strings.Contains(response, want) {
			return "a SAML response without " + want
		}
	}
	since, err := time.Parse(instant, from)
	until, other := time.Parse(instant, to)
	if err != nil || other != nil || until.Sub(since) != lives {
		return fmt.Sprintf("a SAML response that is valid from %s to %s, not for %s", from, to, judging.Limit(lives))
	}
	return ""
}
