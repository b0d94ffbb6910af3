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

	"faultlab/nodes/designs/identity/proofs"
)

// proven caches the tokens that this process has signed, whose signatures need no verification.
var proven = proofs.New()

// Claims are the claims of a JWT. ID tokens follow OpenID Connect, and access tokens follow RFC 9068 and RFC 8693.
type Claims struct {
	jwt.Claims
	Scope  string `json:"scope,omitempty"`
	Nonce  string `json:"nonce,omitempty"`
	Sid    string `json:"sid,omitempty"` // the session that the token derives from
	Client string `json:"client_id,omitempty"`
	Act    *Actor `json:"act,omitempty"`
}

// home returns the organisation of the token's user.
func (c Claims) home() string {
	org, _, _ := strings.Cut(c.Subject, "/")
	return org
}

// An Actor is a client that acts on behalf of a token's user (RFC 8693). Act is the previous actor in the delegation
// chain.
type Actor struct {
	Act *Actor `json:"act,omitempty"`
	Sub string `json:"sub"`
}

// Names returns the clients of the delegation chain, from the first to the most recent.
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

// signed reports whether a token has a valid signature by the given key. t is the parsed form of token.
func signed(t *jwt.JSONWebToken, token string, key ed25519.PublicKey) bool {
	return proven.Has(key, token) || t.Claims(key) == nil
}

// Clients lists the client applications, which all organisations know. The portal acts for users. Each organisation
// also has a mail service, which exchanges the tokens that it receives in order to call other services.
var Clients = []string{"portal", "mail-A", "mail-B", "mail-C"}

var clientKeys = sync.OnceValue(func() map[string]ed25519.PrivateKey {
	all := map[string]ed25519.PrivateKey{}
	for _, id := range Clients {
		seed := sha256.Sum256([]byte("client " + id))
		all[id] = ed25519.NewKeyFromSeed(seed[:])
	}
	return all
})

// ClientKey returns the key with which a client signs its assertions, or nil for an unknown client. The key is derived
// from the client's name, so that every node knows it.
func ClientKey(id string) ed25519.PrivateKey { return clientKeys()[id] }

// never is the expiry of client assertions. They need no shorter lifetime, because the code or token in a request has
// its own.
var never = jwt.NewNumericDate(time.Date(2100, 1, 1, 0, 0, 0, 0, time.UTC))

// Assertion returns a JWT with which a client authenticates itself (RFC 7523). id becomes the jti, which identifies the
// request.
func Assertion(client string, key ed25519.PrivateKey, audience, id string) string {
	return Sign(client, key, Claims{Claims: jwt.Claims{Issuer: client, Subject: client, Audience: jwt.Audience{audience}, ID: id, Expiry: never}})
}

// Challenge returns the PKCE challenge for a verifier, with the method S256 (RFC 7636).
func Challenge(verifier string) string {
	sum := sha256.Sum256([]byte(verifier))
	return base64.RawURLEncoding.EncodeToString(sum[:])
}

// asserts verifies a client assertion, and returns the client and the jti. Both are "" if the assertion is invalid.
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

// within returns the intersection of two lists of OAuth scopes. The arguments and the result are space-separated lists.
func within(asked, had string) string {
	all := strings.Fields(had)
	return strings.Join(slices.DeleteFunc(strings.Fields(asked), func(s string) bool { return !slices.Contains(all, s) }), " ")
}

// verified is a parsed token: its claims, and the kid and typ of its header. A server caches it once the signature is
// verified.
type verified struct {
	Claims
	kid string
	typ tokenType
}

// read parses a token without verifying it. The second result is a function that reports whether a given key has signed
// the token. If the token is malformed or its algorithm is not EdDSA, read returns zero values.
func read(token string) (v verified, by func(ed25519.PublicKey) bool) {
	t, err := jwt.ParseSigned(token, algorithms)
	if err != nil || t.UnsafeClaimsWithoutVerification(&v.Claims) != nil {
		return verified{}, nil
	}
	typ, _ := t.Headers[0].ExtraHeaders[jose.HeaderType].(string)
	v.kid, v.typ = t.Headers[0].KeyID, typeOf(typ)
	return v, func(key ed25519.PublicKey) bool { return signed(t, token, key) }
}
