package identity

import (
	"encoding/base64"
	"encoding/json"
	"strings"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"faultlab/nodes/designs/identity"
)

// Kinds of forged credentials. Each is modelled on an attack that has succeeded against a real system.
const (
	algNone      = "algorithm none"
	hmacPublic   = "HMAC with a public key"
	otherKey     = "another organisation's key"
	otherUsers   = "another organisation's users"
	wrongFor     = "wrong audience"
	expired      = "expired"
	wrappedXML   = "wrapped XML"
	unsignedXML  = "unsigned XML"
	commentedXML = "commented XML"
)

var forgeries = []string{algNone, hmacPublic, otherKey, otherUsers, wrongFor, expired, wrappedXML, unsignedXML, commentedXML}

// forged returns a forged access token of the given kind. The forgery copies the claims of a real token, but names the
// given user as its subject. The parameter public is the public key of the real token's issuer.
func forged(kind, token, user string, public identity.JWK) string {
	parts := strings.Split(token, ".")
	payload, err := base64.RawURLEncoding.DecodeString(parts[1])
	var c identity.Claims
	if err != nil || json.Unmarshal(payload, &c) != nil {
		panic("identity: the forger was given no token")
	}
	c.Subject = user
	switch kind {
	case algNone:
		payload, err = json.Marshal(c)
		if err != nil {
			panic(err)
		}
		return base64.RawURLEncoding.EncodeToString([]byte(`{"alg":"none","typ":"at+jwt"}`)) + "." + base64.RawURLEncoding.EncodeToString(payload) + "."
	case hmacPublic:
		secret, err := base64.RawURLEncoding.DecodeString(public.X)
		if err != nil {
			panic(err)
		}
		key := jose.SigningKey{Algorithm: jose.HS256, Key: jose.JSONWebKey{KeyID: public.Kid, Key: secret}}
		signer, err := jose.NewSigner(key, new(jose.SignerOptions).WithType(accessTyp))
		if err != nil {
			panic(err)
		}
		text, err := jwt.Signed(signer).Claims(c).Serialize()
		if err != nil {
			panic(err)
		}
		return text
	case otherUsers: // the stolen key is valid for B, but B may not issue tokens for this user
		c.Issuer = "B"
	}
	kid, private := identity.Stolen()
	return identity.SignAccessToken(kid, private, c)
}

// forgedXML returns a forgery of the given kind, made from a real SAML response. For the kind commentedXML, it only
// inserts an XML comment into the user's name. A correct parser still reads the original name.
func forgedXML(kind, response, user string) string {
	if kind == commentedXML { // a parser that stops at the comment reads C/u17 as C/u1
		end := strings.Index(response, "</saml:NameID>") - 1
		return response[:end] + "<!---->" + response[end:]
	}
	own := "<saml:Assertion" + within(response, "<saml:Assertion", "</saml:Assertion>") + "</saml:Assertion>"
	evil := strings.Replace(own, "<ds:Signature"+within(own, "<ds:Signature", "</ds:Signature>")+"</ds:Signature>", "", 1)
	evil = strings.Replace(evil, ">"+within(evil, `persistent">`, "<")+"<", ">"+user+"<", 1)
	if kind == unsignedXML {
		return strings.Replace(response, own, evil, 1)
	}
	return strings.Replace(response, own, strings.Replace(evil, `ID="`, `ID="evil`, 1)+own, 1)
}
