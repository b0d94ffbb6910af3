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
	"sync"
)

// A key is one that a group signs with. Its private half is in the group's log, and so on the disks of its members alone.
type key struct {
	_       struct{} `cbor:",toarray"`
	Number  int
	Private []byte // the seed of Ed25519, or PKCS #8
	Public  []byte // the public key of Ed25519, or an X.509 certificate
}

func (k key) kid(org string) string { return fmt.Sprint(org, k.Number) }

// A JWK is a public key as organisations publish it, after RFC 7517.
type JWK struct {
	Kid string   `json:"kid" doc:"The id of the key."`
	Kty string   `json:"kty" doc:"The type of the key."`
	Crv string   `json:"crv,omitempty" doc:"The curve of an OKP key."`
	X   string   `json:"x,omitempty" doc:"The public value of an OKP key."`
	N   string   `json:"n,omitempty" doc:"The modulus of an RSA key."`
	E   string   `json:"e,omitempty" doc:"The exponent of an RSA key."`
	X5c []string `json:"x5c,omitempty" doc:"The certificate of a SAML key."`
}

// newKey makes a key. The dice are 32 bytes that nobody else knows.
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

// okp is the JWK of a key of Ed25519.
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

// name is how what a key has signed names it: by its kid, or, in SAML, by its certificate.
func (j JWK) name() string {
	if len(j.X5c) > 0 {
		return j.X5c[0]
	}
	return j.Kid
}

// public returns the key of a JWK: an ed25519.PublicKey or an *x509.Certificate; nil if it is neither.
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

// Making a key of RSA takes long, and Go makes none from a seed. So these are kept ready, and used again after the last.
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

// Stolen is a key that organisation B has not signed with for long, still publishes, and does not know to be stolen: as one of
// Microsoft's for consumers was in 2023. It is good for B's users, and for nobody else's.
func Stolen() (kid string, private ed25519.PrivateKey) {
	seed := sha256.Sum256([]byte("a key of B that was stolen"))
	return "B-old", ed25519.NewKeyFromSeed(seed[:])
}
