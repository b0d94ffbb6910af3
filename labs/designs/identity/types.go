package identity

import (
	"encoding/base64"
	"encoding/json"
	"strings"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/nodes/designs/identity"
)

// The type of an access token in a JWT header (RFC 9068) and in the reply to an exchange (RFC 8693).
const (
	accessTyp = "at+jwt"
	accessURN = "urn:ietf:params:oauth:token-type:access_token"
)

// tokenTypes checks I12: every reply with tokens declares their types correctly, in its fields and in the JWT headers.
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
			return history.Refuted([]int{i}, "%s returned an access token without the JWT header typ: %s", describe(&h.Ops[i]), accessTyp)
		case isAccessToken(out.IDToken):
			return history.Refuted([]int{i}, "%s returned an ID token with the JWT header typ: %s", describe(&h.Ops[i]), accessTyp)
		case !strings.EqualFold(out.TokenType, "Bearer"):
			return history.Refuted([]int{i}, "%s returned the token_type %q, not Bearer", describe(&h.Ops[i]), out.TokenType)
		case exchange && out.IssuedTokenType != accessURN:
			return history.Refuted([]int{i}, "%s returned the issued_token_type %q, not %s", describe(&h.Ops[i]), out.IssuedTokenType, accessURN)
		}
	}
	if replies == 0 {
		return history.Scarce("no token was issued")
	}
	return history.Passed("%s declared the correct token types", plural.Count(replies, "token reply"))
}

// isAccessToken reports whether the header of a JWT has the media type of an access token.
func isAccessToken(token string) bool {
	encoded, _, _ := strings.Cut(token, ".")
	text, _ := base64.RawURLEncoding.DecodeString(encoded)
	var header struct{ Typ string }
	return json.Unmarshal(text, &header) == nil && strings.TrimPrefix(strings.ToLower(header.Typ), "application/") == accessTyp
}

// mistyped returns a token exchange request that declares an ID token as an access token, or the reverse. The requesting
// client matches the token's audience, so the token's typ header is the only reason to reject the request.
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

// lacksType detects a token exchange that declares an ID token as an access token, or the reverse. It returns a
// description of the unmet requirement, or "" for any other operation.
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
