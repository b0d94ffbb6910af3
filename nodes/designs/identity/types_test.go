package identity

import (
	"strings"
	"testing"

	"github.com/go-jose/go-jose/v4"
)

func TestAServerAcceptsATokenOnlyAsItsOwnType(t *testing.T) {
	k := newKey("A", 7, []byte(strings.Repeat("k", 32)))
	// The client is named like the organisation, so that both tokens have the same audience.
	tokens := answer("A", "A 1", k, reply{Session: "A1", Sub: "A/u1", Client: "A", Audience: "A", Refresh: "A1.1.x"}).(Tokens)
	s := newServer("", nil)
	s.trusts["A"].learn(KeysOk{Keys: []JWK{k.jwk("A")}, Version: 1}, "")
	for range 2 { // the second round finds the tokens in the cache
		for token, own := range map[string]tokenType{tokens.AccessToken: accessJWT, tokens.IDToken: plainJWT} {
			for _, typ := range []tokenType{accessJWT, plainJWT} {
				if _, lacks, why := s.verify(issued, token, typ, []string{"A"}); lacks != "" || (why == "") != (typ == own) {
					t.Errorf("token of type %s presented as %s: got lacks %q and refusal %q, want a refusal only if the types differ", own, typ, lacks, why)
				}
			}
		}
	}
	parsed, err := jose.ParseSignedCompact(tokens.AccessToken, algorithms)
	if err != nil {
		t.Fatal(err)
	}
	if typ := parsed.Signatures[0].Protected.ExtraHeaders[jose.HeaderType]; typ != "at+jwt" {
		t.Errorf("typ of an access token: got %v, want at+jwt", typ)
	}
	if tokens.TokenType != "Bearer" || tokens.IssuedTokenType != "" {
		t.Errorf("login: got token_type %q and issued_token_type %q, want Bearer and none", tokens.TokenType, tokens.IssuedTokenType)
	}
}

func TestAServerFetchesKeysOnlyForAKeyThatMayBeNew(t *testing.T) {
	seed := []byte(strings.Repeat("k", 32))
	s := newServer("", nil)
	s.trusts["A"].learn(KeysOk{Keys: []JWK{newKey("A", 9, seed).jwk("A")}, Version: 1}, "")
	for number, want := range map[int][2]string{8: {"", unknownKey}, 10: {"A", ""}} {
		tokens := answer("A", "A 1", newKey("A", number, seed), reply{Session: "A1", Sub: "A/u1", Client: "A", Audience: "A"}).(Tokens)
		if _, lacks, why := s.verify(issued, tokens.AccessToken, accessJWT, []string{"A"}); [2]string{lacks, why} != want {
			t.Errorf("key %d: got lacks %q and refusal %q, want %q", number, lacks, why, want)
		}
	}
}
