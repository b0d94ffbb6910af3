package identity

import (
	"testing"

	"faultlab/checker/history"
	"faultlab/nodes/designs/identity"
)

func TestTokensAndRepliesStateTheirTypes(t *testing.T) {
	access, id := identity.SignAccessToken("A1", private, identity.Claims{}), identity.Sign("A1", private, identity.Claims{})
	for name, c := range map[string]struct {
		in   any
		out  identity.Tokens
		want history.Verdict
	}{
		"a login":                  {identity.Token{}, identity.Tokens{AccessToken: access, IDToken: id, TokenType: "Bearer"}, history.Pass},
		"an exchange":              {identity.Exchange{}, identity.Tokens{AccessToken: access, TokenType: "bearer", IssuedTokenType: accessURN}, history.Pass},
		"a plain JWT for access":   {identity.Token{}, identity.Tokens{AccessToken: id, TokenType: "Bearer"}, history.Fail},
		"an ID token typed at+jwt": {identity.Token{}, identity.Tokens{AccessToken: access, IDToken: access, TokenType: "Bearer"}, history.Fail},
		"no token_type":            {identity.Token{}, identity.Tokens{AccessToken: access}, history.Fail},
		"no issued_token_type":     {identity.Exchange{}, identity.Tokens{AccessToken: access, TokenType: "Bearer"}, history.Fail},
	} {
		var s story
		s.ask(c.in, c.out)
		if r := tokenTypes(&s.h); r.Verdict != c.want {
			t.Errorf("%s: got verdict %s (%s), want %s", name, r.Verdict, r.Reason, c.want)
		}
	}
}

func TestAnIDTokenIsNotExchangedAsAnAccessToken(t *testing.T) {
	for declared, fails := range map[string]bool{"id_token": false, "access_token": true} {
		var s story
		buy, got := s.login("u1")
		s.ask(buy, got)
		s.ask(identity.Exchange{
			SubjectToken: got.IDToken, SubjectTokenType: declared, Audience: "B", Scope: "files",
			ClientAssertion: asserted("portal", identity.Authority, s.name()),
		}, identity.Tokens{AccessToken: got.AccessToken})
		if r := invalidRequestsRejected(factsOf(&s.h)); (r.Verdict == history.Fail) != fails {
			t.Errorf("ID token declared as %s: got verdict %s (%s), want a failure only for access_token", declared, r.Verdict, r.Reason)
		}
	}
}
