package identity

import (
	"cmp"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"maps"
	"math/big"
	"reflect"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/designs/identity"
)

// This file checks the replies to Keys, with which a resource server verifies tokens by itself.

// A keySet is a reply to Keys.
type keySet struct {
	identity.KeysOk
	org string
	op  *history.Op
}

// keySets returns the replies of built-in nodes. The protocol lets other nodes omit fields, and reply from a cache.
func (f *facts) keySets() (all []keySet) {
	if len(f.h.Events) == 0 {
		return nil
	}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		in, requests := op.In.(identity.Keys)
		if out, ok := op.Out.(identity.KeysOk); ok && requests {
			all = append(all, keySet{out, in.Org, op})
		}
	}
	return all
}

// keysAreGenuine checks the part of I3 that concerns published keys. Each key is well formed, and its id always names
// that key. The version identifies the contents of a reply, and never decreases.
func keysAreGenuine(f *facts) history.Result {
	sets := f.keySets()
	first := map[string]keySet{} // by key id
	for i, s := range sets {
		for n, k := range s.Keys {
			before, seen := first[k.Kid]
			switch {
			case s.find(k.Kid) < n:
				return history.Refuted([]int{s.op.Index}, "%s returned key %s twice", describe(s.op), k.Kid)
			case !seen && !wellFormed(k, s.org):
				return history.Refuted([]int{s.op.Index}, "%s returned the malformed key %s", describe(s.op), k.Kid)
			case !seen:
				first[k.Kid] = s
			case before.org != s.org || !reflect.DeepEqual(k, before.Keys[before.find(k.Kid)]):
				return history.Refuted([]int{before.op.Index, s.op.Index}, "%s and %s disagree about key %s",
					describe(before.op), describe(s.op), k.Kid)
			}
		}
		for _, before := range sets[:i] {
			ops := []int{before.op.Index, s.op.Index}
			switch {
			case before.org != s.org:
			case before.Version == s.Version && !s.equal(before):
				return history.Refuted(ops, "%s and %s returned different contents for version %d",
					describe(before.op), describe(s.op), s.Version)
			case before.Version > s.Version && before.op.Before(s.op):
				return history.Refuted(ops, "%s returned version %d, after %s had returned version %d",
					describe(s.op), s.Version, describe(before.op), before.Version)
			}
		}
	}
	return history.Passed("the published keys were consistent")
}

// find returns the index of the key with the given id, or -1.
func (s keySet) find(kid string) int {
	return slices.IndexFunc(s.Keys, func(k identity.JWK) bool { return k.Kid == kid })
}

// equal reports whether two replies have the same key ids and ended sessions, in any order.
func (s keySet) equal(other keySet) bool {
	contents := func(s keySet) []string {
		all := slices.Clone(s.Ended)
		for _, k := range s.Keys {
			all = append(all, "key "+k.Kid)
		}
		slices.Sort(all)
		return all
	}
	return slices.Equal(contents(s), contents(other))
}

// wellFormed reports whether k is a key of the type that the organisation uses. The numbers of an RSA key must be
// those of its certificate.
func wellFormed(k identity.JWK, org string) bool {
	encode := base64.RawURLEncoding.EncodeToString
	if org != identity.SAMLOrg {
		x, _ := base64.RawURLEncoding.DecodeString(k.X)
		want := identity.JWK{Kid: k.Kid, Kty: "OKP", Crv: "Ed25519", X: encode(x)}
		return len(x) == ed25519.PublicKeySize && reflect.DeepEqual(k, want)
	}
	if len(k.X5c) != 1 {
		return false
	}
	der, _ := base64.StdEncoding.DecodeString(k.X5c[0])
	certificate, err := x509.ParseCertificate(der)
	if err != nil {
		return false
	}
	public, is := certificate.PublicKey.(*rsa.PublicKey)
	return is && reflect.DeepEqual(k, identity.JWK{
		Kid: k.Kid, Kty: "RSA", X5c: k.X5c, N: encode(public.N.Bytes()), E: encode(big.NewInt(int64(public.E)).Bytes()),
	})
}

// keysAdmitValidTokens checks the part of I4 that concerns published keys. A reply has the key of each unexpired token,
// and lists no live session as ended. To save time, only one signature is verified for each key.
func keysAdmitValidTokens(f *facts) history.Result {
	texts := slices.SortedFunc(maps.Keys(f.tokens), func(a, b string) int {
		return cmp.Or(f.tokens[a].op-f.tokens[b].op, strings.Compare(a, b))
	})
	signed := map[string][]string{} // tokens, by organisation
	signer := map[string]string{}   // by token: the key id, or the certificate of a SAML response
	for _, text := range texts {
		x, org := f.tokens[text], identity.SAMLOrg
		signer[text] = within(text, "<ds:X509Certificate>", "<")
		if x.kid != "" {
			org, signer[text] = x.claims.Issuer, x.kid
		}
		signed[org] = append(signed[org], text)
	}
	verified := map[string]bool{} // by key id and public key
	for _, s := range f.keySets() {
		for _, id := range s.Ended {
			if !f.mayHaveEnded(id, s.op.Return) {
				return history.Refuted([]int{s.op.Index}, "%s listed the live session %s as ended", describe(s.op), id)
			}
		}
		for _, text := range signed[s.org] {
			x := f.tokens[text]
			if x.from >= s.op.Call || x.to <= s.op.Return {
				continue
			}
			name := signer[text]
			n := slices.IndexFunc(s.Keys, func(k identity.JWK) bool { return k.Kid == name || slices.Contains(k.X5c, name) })
			if n < 0 || x.kid != "" && !verified[name+s.Keys[n].X] && !verifies(s.Keys[n], text) {
				return history.Refuted([]int{x.op, s.op.Index}, "%s returned no key for the unexpired token that was issued at %s",
					describe(s.op), judging.Seconds(x.from))
			}
			verified[name+s.Keys[n].X] = true
		}
	}
	return history.Passed("the published keys admitted all valid tokens")
}

// verifies reports whether a JWT was signed with an Ed25519 key.
func verifies(k identity.JWK, token string) bool {
	signed, encoded, _ := strings.CutLast(token, ".")
	public, _ := base64.RawURLEncoding.DecodeString(k.X)
	signature, _ := base64.RawURLEncoding.DecodeString(encoded)
	return len(public) == ed25519.PublicKeySize && ed25519.Verify(public, []byte(signed), signature)
}

// keysListRevoked checks the part of I5 that concerns published keys. A reply lists each revoked session of its
// organisation that has an unexpired token.
func keysListRevoked(f *facts) history.Result {
	revoked, valid := f.revocations(), map[string]*issue{} // by session, the token that is valid longest
	for _, x := range f.tokens {
		if last := valid[x.session]; last == nil || x.to > last.to {
			valid[x.session] = x
		}
	}
	ids := slices.Sorted(maps.Keys(revoked))
	for _, s := range f.keySets() {
		for _, id := range ids {
			due := revoked[id].done < s.op.Call && valid[id] != nil && s.op.Return < valid[id].to
			if due && strings.HasPrefix(f.sessions[id].sub, s.org+"/") && !slices.Contains(s.Ended, id) {
				return history.Refuted([]int{revoked[id].op, s.op.Index},
					"%s did not list session %s as ended, although its revocation had been acknowledged at %s",
					describe(s.op), id, judging.Seconds(revoked[id].done))
			}
		}
	}
	return history.Passed("the published keys listed all revoked sessions")
}
