package identity

import (
	"context"
	"crypto"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/crewjam/saml"
	"github.com/go-jose/go-jose/v4"
	dsig "github.com/russellhaering/goxmldsig"
)

// These tests check that third-party libraries accept the published keys and the signed credentials, but only for the
// right recipient and before they expire.

var issued = time.Date(2026, 1, 1, 0, 0, 5, 0, time.UTC)

func answer(org, name string, k key, r reply) any {
	r.At, r.Until = issued.UnixMilli(), issued.UnixMilli()+tokenLives
	return newState(org, "").Lead(nil, nil).(*leader).signed(name, r, k)
}

func TestThirdPartyLibraryAcceptsIDToken(t *testing.T) {
	k := newKey("A", 7, []byte(strings.Repeat("k", 32)))
	tokens := answer("A", "portal 1", k, reply{Session: "A1", Sub: "A/u1", Client: "portal", Audience: "A", Scope: "openid files", Nonce: "n1", Refresh: "A1.1.x"}).(Tokens)
	published, err := json.Marshal(KeysOk{Keys: []JWK{k.jwk("A"), newKey(SAMLOrg, 1, nil).jwk(SAMLOrg)}})
	if err != nil {
		t.Fatal(err)
	}
	var set jose.JSONWebKeySet
	if err := json.Unmarshal(published, &set); err != nil {
		t.Fatal(err)
	}
	if len(set.Key("A7")) != 1 || len(set.Key("C1")) != 1 || !set.Key("C1")[0].Valid() {
		t.Fatalf("got key set %s, want the valid keys A7 and C1", published)
	}
	for _, c := range []struct {
		client string
		after  time.Duration
		takes  bool
	}{{"portal", 0, true}, {"portal", 9 * time.Second, true}, {"portal", 11 * time.Second, false}, {"mail-A", 0, false}} {
		v := oidc.NewVerifier("A", &oidc.StaticKeySet{PublicKeys: []crypto.PublicKey{set.Key("A7")[0].Key}}, &oidc.Config{
			ClientID: c.client, SupportedSigningAlgs: []string{oidc.EdDSA}, Now: func() time.Time { return issued.Add(c.after) },
		})
		id, err := v.Verify(context.Background(), tokens.IDToken)
		if (err == nil) != c.takes {
			t.Errorf("verifying as client %s after %s: got error %v, want an error only for another client or after expiry", c.client, c.after, err)
		}
		if err == nil && (id.Subject != "A/u1" || id.Nonce != "n1") {
			t.Errorf("got ID token %+v, want subject A/u1 and nonce n1", id)
		}
	}
}

func TestThirdPartyLibraryAcceptsSAMLResponse(t *testing.T) {
	k := newKey(SAMLOrg, 3, nil)
	response := answer(SAMLOrg, "q1", k, reply{Assertion: true, Session: "C1", Sub: "C/u1", Client: Authority, Audience: Authority, Scope: "files"}).(SamlOk).Response
	consumer, err := url.Parse(Consumer(Authority))
	if err != nil {
		t.Fatal(err)
	}
	certificate, err := x509.ParseCertificate(k.Public)
	if err != nil {
		t.Fatal(err)
	}
	use := saml.KeyDescriptor{Use: "signing", KeyInfo: saml.KeyInfo{X509Data: saml.X509Data{X509Certificates: []saml.X509Certificate{{Data: base64.StdEncoding.EncodeToString(certificate.Raw)}}}}}
	sp := saml.ServiceProvider{
		EntityID: Authority, AcsURL: *consumer, Clock: dsig.NewFakeClockAt(issued),
		IDPMetadata: &saml.EntityDescriptor{EntityID: SAMLOrg, IDPSSODescriptors: []saml.IDPSSODescriptor{{SSODescriptor: saml.SSODescriptor{RoleDescriptor: saml.RoleDescriptor{KeyDescriptors: []saml.KeyDescriptor{use}}}}}},
	}
	a, err := sp.ParseXMLResponse([]byte(response), []string{"q1"}, *consumer)
	if err != nil {
		t.Fatalf("parsing the SAML response: %v: %v", err, err.(*saml.InvalidResponseError).PrivateErr)
	}
	if a.Subject.NameID.Value != "C/u1" || a.AuthnStatements[0].SessionIndex != "C1" {
		t.Errorf("got assertion %+v, want subject C/u1 and session C1", a)
	}
	if _, err := sp.ParseXMLResponse([]byte(response), []string{"q2"}, *consumer); err == nil {
		t.Error("the library accepted the response to another request")
	}
	for _, from := range []string{"C/u1<", ">files<"} {
		if _, err := sp.ParseXMLResponse([]byte(strings.Replace(response, from, "x"+from, 1)), []string{"q1"}, *consumer); err == nil {
			t.Errorf("the library accepted a response in which %q was changed", from)
		}
	}
}
