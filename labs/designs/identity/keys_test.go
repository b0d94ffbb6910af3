package identity

import (
	"crypto/ed25519"
	"encoding/base64"
	"testing"

	"faultlab/checker/history"
	"faultlab/nodes/designs/identity"
	"faultlab/nodes/replicated"
)

func TestPublishedKeysMatchTokensAndSessions(t *testing.T) {
	key := func(kid string, public []byte) identity.JWK {
		return identity.JWK{Kid: kid, Kty: "OKP", Crv: "Ed25519", X: base64.RawURLEncoding.EncodeToString(public)}
	}
	signing := key("A1", private.Public().(ed25519.PublicKey))
	other := key("A1", make([]byte, ed25519.PublicKeySize))
	reply := func(version int, k identity.JWK, ended ...string) identity.KeysOk {
		return identity.KeysOk{Keys: []identity.JWK{k}, Ended: ended, Version: version}
	}
	// The session A1 is revoked, and the session A3 is live.
	for what, c := range map[string]struct {
		judge func(*facts) history.Result
		wrong identity.KeysOk
	}{
		"a malformed key":           {keysAreGenuine, reply(6, key("A2", nil), "A1")},
		"a changed key":             {keysAreGenuine, reply(6, other, "A1")},
		"an older version":          {keysAreGenuine, reply(4, signing, "A1")},
		"a version that is reused":  {keysAreGenuine, reply(5, signing)},
		"a missing key":             {keysAdmitValidTokens, identity.KeysOk{Version: 6}},
		"a key that did not sign":   {keysAdmitValidTokens, reply(6, other, "A1")},
		"a live session":            {keysAdmitValidTokens, reply(6, signing, "A1", "A3")},
		"a missing revoked session": {keysListRevoked, reply(6, signing)},
	} {
		s := &story{h: history.History{Events: []history.Event{{Node: "a1"}}}}
		buy, got := s.login("u1")
		s.ask(buy, got)
		s.ask(s.login("u2"))
		s.ask(identity.Revoke{Org: "A", Token: got.RefreshToken}, replicated.Done{})
		s.ask(identity.Keys{Org: "A"}, reply(5, signing, "A1"))
		s.judge(t, "before "+what, c.judge, history.Pass)
		s.ask(identity.Keys{Org: "A"}, c.wrong)
		s.judge(t, what, c.judge, history.Fail)
		s.h.Events = nil
		s.judge(t, what+" from a third-party node", c.judge, history.Pass)
	}
}
