package identity

import (
	"encoding/base64"
	"encoding/json"
	"slices"
	"strings"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes/identity"
)

// The type of an access token in a JWT header (RFC 9068) and in the reply to an exchange (RFC 8693).
const (
	accessTyp = "at+jwt"
	accessURN = "urn:ietf:params:oauth:token-type:access_token"
)

// withTokenTypes inserts I12 before the availability guarantees.
func withTokenTypes(all []labs.Guarantee) []labs.Guarantee {
	at := slices.IndexFunc(all, func(g labs.Guarantee) bool { return g.ID == "A1" })
	return slices.Insert(all, at, labs.Guarantee{
		ID: "I12", Name: "token-types", Since: 2, Under: labs.SafetyFaults, Checker: checker.Func(tokenTypes),
		Statement: "Every access token has the typ at+jwt, and no ID token has it. " +
			"Every token reply has the token_type Bearer, and the reply to an exchange has an issued_token_type.",
	})
}

// tokenTypes checks I12.
func tokenTypes(h *history.History) history.Result {
	replies := 0
	for i := range h.Ops {
		out, ok := h.Ops[i].Out.(identity.Tokens)
		if !ok {
			continue
		}
		replies++
		_, exchange := h.Ops[i].In.(identity.Exchange)
		switch {
		case !isAccessToken(out.AccessToken):
			return history.Refuted([]int{i}, "an access token does not have the typ %s", accessTyp)
		case isAccessToken(out.IDToken):
			return history.Refuted([]int{i}, "an ID token has the typ %s", accessTyp)
		case !strings.EqualFold(out.TokenType, "Bearer"):
			return history.Refuted([]int{i}, "a reply has the token_type %q, not Bearer", out.TokenType)
		case exchange && out.IssuedTokenType != accessURN:
			return history.Refuted([]int{i}, "an exchange has the issued_token_type %q, not %s", out.IssuedTokenType, accessURN)
		}
	}
	if replies == 0 {
		return history.Scarce("no token was issued")
	}
	return history.Passed("all %d token replies have the right types", replies)
}

// isAccessToken reports whether the header of a JWT has the media type of an access token.
func isAccessToken(token string) bool {
	encoded, _, _ := strings.Cut(token, ".")
	text, _ := base64.RawURLEncoding.DecodeString(encoded)
	var header struct{ Typ string }
	return json.Unmarshal(text, &header) == nil && strings.TrimPrefix(strings.ToLower(header.Typ), "application/") == accessTyp
}

// mistyped returns an exchange that declares an ID token as an access token, or the reverse. The client is the token's
// audience, so only the token's typ can stop the exchange.
func (w *workload) mistyped(c *labs.Client, p *person, name string) identity.Exchange {
	token, declared, client := p.id.token, "access_token", "portal"
	if c.Rand.IntN(2) == 0 {
		token, declared, client = p.own.token, "id_token", "mail-"+p.org
	}
	return identity.Exchange{
		SubjectToken: token, SubjectTokenType: declared, Audience: w.elsewhere(c, p.org), Scope: "files",
		ClientAssertion: asserted(client, identity.Authority, name),
	}
}

// lacksType is like lacks, for an exchange whose token was issued as another type than it declares.
func (f *facts) lacksType(op *history.Op) string {
	in, _ := op.In.(identity.Exchange)
	subject := f.tokens[in.SubjectToken]
	if subject == nil {
		return ""
	}
	issued, _ := f.h.Ops[subject.op].Out.(identity.Tokens)
	if in.SubjectTokenType == "access_token" && in.SubjectToken == issued.IDToken ||
		in.SubjectTokenType == "id_token" && in.SubjectToken == issued.AccessToken {
		return "a token of the declared type"
	}
	return ""
}
