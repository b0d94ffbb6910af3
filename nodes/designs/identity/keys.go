package identity

import (
	"crypto"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	_ "embed"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"math/big"
	"strconv"
	"strings"
	"sync"
)

// A key is a group's signing key. Its private half is stored in the group's Raft log, and therefore only on the disks
// of that group's members.
type key struct {
	_       struct{} `cbor:",toarray"`
	Number  int
	Private []byte // an Ed25519 seed, or an RSA key in PKCS #8 form
	Public  []byte // an Ed25519 public key, or an X.509 certificate
}

func (k key) kid(org string) string { return fmt.Sprint(org, k.Number) }

// keyNumber is the inverse of key.kid.
func keyNumber(org, kid string) (number int, ok bool) {
	digits, ok := strings.CutPrefix(kid, org)
	number, err := strconv.Atoi(digits)
	return number, ok && err == nil
}

// A JWK is a JSON Web Key (RFC 7517), the form in which groups publish their public keys.
type JWK struct {
	Kid string   `json:"kid" doc:"The id of the key."`
	Kty string   `json:"kty" doc:"The type of the key."`
	Crv string   `json:"crv,omitempty" doc:"The curve of an OKP key."`
	X   string   `json:"x,omitempty" doc:"The public value of an OKP key."`
	N   string   `json:"n,omitempty" doc:"The modulus of an RSA key."`
	E   string   `json:"e,omitempty" doc:"The exponent of an RSA key."`
	X5c []string `json:"x5c,omitempty" doc:"The certificate of a SAML key."`
}

// newKey returns the signing key with the given number for the group org. dice is the Ed25519 seed, 32 secret random
// bytes. If org is SAMLOrg, newKey ignores dice and returns a pregenerated RSA key.
func newKey(org string, number int, dice []byte) key {
	if org == SAMLOrg {
		k := rsaKeys()[number%len(rsaKeys())]
		k.Number = number
		return k
	}
	return key{Number: number, Private: dice, Public: ed25519.NewKeyFromSeed(dice).Public().(ed25519.PublicKey)}
}

// signer returns the private key.
func (k key) signer() crypto.Signer {
	if len(k.Private) == ed25519.SeedSize {
		return ed25519.NewKeyFromSeed(k.Private)
	}
	signer, err := x509.ParsePKCS8PrivateKey(k.Private)
	if err != nil {
		panic(fmt.Sprintf("identity: invalid signing key: %v", err))
	}
	return signer.(crypto.Signer)
}

// okp returns the JWK of an Ed25519 public key.
func okp(kid string, public []byte) JWK {
	return JWK{Kid: kid, Kty: "OKP", Crv: "Ed25519", X: base64.RawURLEncoding.EncodeToString(public)}
}

func (k key) jwk(org string) JWK {
	if len(k.Public) == ed25519.PublicKeySize {
		return okp(k.kid(org), k.Public)
	}
	certificate, err := x509.ParseCertificate(k.Public)
	if err != nil {
		panic(fmt.Sprintf("identity: invalid certificate: %v", err))
	}
	public := certificate.PublicKey.(*rsa.PublicKey)
	return JWK{
		Kid: k.kid(org), Kty: "RSA", X5c: []string{base64.StdEncoding.EncodeToString(k.Public)},
		N: base64.RawURLEncoding.EncodeToString(public.N.Bytes()), E: base64.RawURLEncoding.EncodeToString(big.NewInt(int64(public.E)).Bytes()),
	}
}

// name returns the string by which a signed credential refers to the key: the certificate for SAML, and the kid
// otherwise.
func (j JWK) name() string {
	if len(j.X5c) > 0 {
		return j.X5c[0]
	}
	return j.Kid
}

// public returns the key as an ed25519.PublicKey or an *x509.Certificate, or nil if the JWK is malformed.
func (j JWK) public() any {
	if len(j.X5c) == 0 {
		if x, _ := base64.RawURLEncoding.DecodeString(j.X); len(x) == ed25519.PublicKeySize {
			return ed25519.PublicKey(x)
		}
		return nil
	}
	der, _ := base64.StdEncoding.DecodeString(j.X5c[0])
	c, err := x509.ParseCertificate(der)
	if err != nil {
		return nil
	}
	return c
}

// readyMade holds pregenerated RSA keys and their certificates, which SAMLOrg uses in a cycle. Generating an RSA key is
// slow, and Go cannot generate one deterministically from a seed.
//
//go:embed keys.pem
var readyMade []byte

var rsaKeys = sync.OnceValue(func() (all []key) {
	for rest := readyMade; ; {
		private, after := pem.Decode(rest)
		if private == nil {
			return all
		}
		public, after := pem.Decode(after)
		all, rest = append(all, key{Private: private.Bytes, Public: public.Bytes}), after
	}
})

// Stolen returns a key that was stolen from organisation B. B stopped signing with the key long ago, but still
// publishes it and is unaware of the theft, as happened to a Microsoft consumer key in 2023. The key is valid only for
// B's users.
func Stolen() (kid string, private ed25519.PrivateKey) {
	seed := sha256.Sum256([]byte("a key of B that was stolen"))
	return "B-old", ed25519.NewKeyFromSeed(seed[:])
}
