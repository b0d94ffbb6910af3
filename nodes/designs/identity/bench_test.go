package identity

import (
	"strings"
	"testing"
)

// BenchmarkLogin measures the signatures that a leader verifies and creates for one login.
func BenchmarkLogin(b *testing.B) {
	b.Run("openid", func(b *testing.B) {
		k := newKey("A", 7, []byte(strings.Repeat("k", 32)))
		shown := Assertion("portal", ClientKey("portal"), "A", "1")
		for b.Loop() {
			if client, _ := asserts(shown, "A", issued); client == "" {
				b.Fatal("a valid client assertion was rejected")
			}
			answer("A", "portal 1", k, reply{Session: "A1", Sub: "A/u1", Client: "portal", Audience: "A", Scope: "openid files", Nonce: "n1", Refresh: "A1.1.x"})
		}
	})
	b.Run("saml", func(b *testing.B) {
		k := newKey(SAMLOrg, 3, nil)
		for b.Loop() {
			answer(SAMLOrg, "q1", k, reply{Assertion: true, Session: "C1", Sub: "C/u1", Client: Authority, Audience: Authority, Scope: "files"})
		}
	})
}
