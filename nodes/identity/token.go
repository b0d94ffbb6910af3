package identity

import (
	"crypto"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"faultlab/nodes/identity/proofs"
)

// proven are the signatures that need not be looked at again.
var proven = proofs.New()

// Claims are what a token says. Those of an ID token are of OpenID Connect, and all others of RFC 9068 and RFC 8693.
type Claims struct {
	jwt.Claims
	Scope  string `json:"scope,omitempty"`
	Nonce  string `json:"nonce,omitempty"`
	Sid    string `json:"sid,omitempty"` // the session at home that it came of
	Client string `json:"client_id,omitempty"`
	Act    *Actor `json:"act,omitempty"`
}

// home is the organisation of the subject.
func (c Claims) home() string {
	org, _, _ := strings.Cut(c.Subject, "/")
	return org
}

// An Actor acts for the subject, and before it did whoever it had the token from.
type Actor struct {
	Act *Actor `json:"act,omitempty"`
	Sub string `json:"sub"`
}

// Names are all that act, in the order in which they came to.
func (a *Actor) Names() (all []string) {
	for ; a != nil; a = a.Act {
		all = append(all, a.Sub)
	}
	slices.Reverse(all)
	return all
}

func actor(names []string) (a *Actor) {
	for _, name := range names {
		a = &Actor{a, name}
	}
	return a
}

var algorithms = []jose.SignatureAlgorithm{jose.EdDSA}

// A tokenType is the typ header of a token.
type tokenType string

const (
	plainJWT  tokenType = "JWT"    // ID tokens and client assertions
	accessJWT tokenType = "at+jwt" // access tokens (RFC 9068, section 2.1)
)

// typeOf returns accessJWT if typ is that media type, with or without its prefix, and plainJWT otherwise.
func typeOf(typ string) tokenType {
	if tokenType(strings.TrimPrefix(strings.ToLower(typ), "application/")) == accessJWT {
		return accessJWT
	}
	return plainJWT
}

// Sign returns an ID token or a client assertion: a JSON Web Signature with the typ JWT.
func Sign(kid string, private crypto.Signer, c Claims) string { return sign(plainJWT, kid, private, c) }

// SignAccessToken is like [Sign], but sets the typ at+jwt, without which no server accepts an access token.
func SignAccessToken(kid string, private crypto.Signer, c Claims) string {
	return sign(accessJWT, kid, private, c)
}

// sign serializes the claims in alphabetical order and signs them.
func sign(typ tokenType, kid string, private crypto.Signer, c Claims) string {
	claims, err := json.Marshal(struct {
		Act      *Actor           `json:"act,omitempty"`
		Audience jwt.Audience     `json:"aud,omitempty"`
		Client   string           `json:"client_id,omitempty"`
		Expiry   *jwt.NumericDate `json:"exp,omitempty"`
		IssuedAt *jwt.NumericDate `json:"iat,omitempty"`
		Issuer   string           `json:"iss,omitempty"`
		ID       string           `json:"jti,omitempty"`
		Nonce    string           `json:"nonce,omitempty"`
		Scope    string           `json:"scope,omitempty"`
		Sid      string           `json:"sid,omitempty"`
		Subject  string           `json:"sub,omitempty"`
	}{c.Act, c.Audience, c.Client, c.Expiry, c.IssuedAt, c.Issuer, c.ID, c.Nonce, c.Scope, c.Sid, c.Subject})
	if err != nil {
		panic(err)
	}
	header := fmt.Appendf(nil, `{"alg":"EdDSA","kid":%q,"typ":%q}`, kid, typ)
	token := base64.RawURLEncoding.EncodeToString(header) + "." + base64.RawURLEncoding.EncodeToString(claims)
	signature, err := private.Sign(nil, []byte(token), crypto.Hash(0))
	if err != nil {
		panic(err)
	}
	token += "." + base64.RawURLEncoding.EncodeToString(signature)
	proven.Note(private.Public().(ed25519.PublicKey), token)
	return token
}

// signed says whether the owner of a key has signed a token.
func signed(t *jwt.JSONWebToken, token string, key ed25519.PublicKey) bool {
	return proven.Has(key, token) || t.Claims(key) == nil
}

// Clients are the programs that are known to all organisations. The portal acts for users; each organisation has a service of
// its own that goes on with what it was given.
var Clients = []string{"portal", "mail-A", "mail-B", "mail-C"}

var clientKeys = sync.OnceValue(func() map[string]ed25519.PrivateKey {
	all := map[string]ed25519.PrivateKey{}
	for _, id := range Clients {
		seed := sha256.Sum256([]byte("client " + id))
		all[id] = ed25519.NewKeyFromSeed(seed[:])
	}
	return all
})

// ClientKey is what a client signs its assertions with; nil: there is no such client. Here it follows from the name, so that each
// node knows it.
func ClientKey(id string) ed25519.PrivateKey { return clientKeys()[id] }

// An assertion of a client does not expire: a request is old by what it asks for.
var never = jwt.NewNumericDate(time.Date(2100, 1, 1, 0, 0, 0, 0, time.UTC))

// Assertion is by what a client shows who it is, after RFC 7523. The id names the request that it is in.
func Assertion(client string, key ed25519.PrivateKey, audience, id string) string {
	return Sign(client, key, Claims{Claims: jwt.Claims{Issuer: client, Subject: client, Audience: jwt.Audience{audience}, ID: id, Expiry: never}})
}

// Challenge is what a client shows of its verifier before it uses it, after RFC 7636.
func Challenge(verifier string) string {
	sum := sha256.Sum256([]byte(verifier))
	return base64.RawURLEncoding.EncodeToString(sum[:])
}

// asserts returns the client whose assertion this is, and the name that it gives its request; "" if it is none.
func asserts(assertion, audience string, now time.Time) (client, id string) {
	t, err := jwt.ParseSigned(assertion, algorithms)
	if err != nil {
		return "", ""
	}
	client = t.Headers[0].KeyID
	key := ClientKey(client)
	var c jwt.Claims
	switch {
	case key == nil, !signed(t, assertion, key.Public().(ed25519.PublicKey)), t.UnsafeClaimsWithoutVerification(&c) != nil, c.Issuer != client, c.Subject != client, c.ID == "", !c.Audience.Contains(audience), !now.Before(c.Expiry.Time()):
		return "", ""
	}
	return client, c.ID
}

// within returns those scopes of asked that are among had.
func within(asked, had string) string {
	all := strings.Fields(had)
	return strings.Join(slices.DeleteFunc(strings.Fields(asked), func(s string) bool { return !slices.Contains(all, s) }), " ")
}

// A verified token is what a server keeps of one: what it says, and the key that it names.
type verified struct {
	Claims
	kid string
	typ tokenType
}

// read returns what a token says of itself, and a proof that a key has signed it, which nobody has asked for yet. What is no token,
// or not signed as tokens are, says nothing.
func read(token string) (v verified, by func(ed25519.PublicKey) bool) {
	t, err := jwt.ParseSigned(token, algorithms)
	if err != nil || t.UnsafeClaimsWithoutVerification(&v.Claims) != nil {
		return verified{}, nil
	}
	typ, _ := t.Headers[0].ExtraHeaders[jose.HeaderType].(string)
	v.kid, v.typ = t.Headers[0].KeyID, typeOf(typ)
	return v, func(key ed25519.PublicKey) bool { return signed(t, token, key) }
}
