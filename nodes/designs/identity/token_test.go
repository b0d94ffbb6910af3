package identity

import (
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
)

func TestTokenEncodingMatchesLibrary(t *testing.T) {
	key := ClientKey("portal")
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.EdDSA, Key: jose.JSONWebKey{KeyID: "A7", Key: key}}, (&jose.SignerOptions{}).WithType("JWT"))
	if err != nil {
		t.Fatal(err)
	}
	at := jwt.NewNumericDate(time.Unix(1_767_225_615, 0))
	for _, c := range []Claims{
		{},
		{Claims: jwt.Claims{Issuer: "portal", Subject: "portal", Audience: jwt.Audience{"A"}, ID: "c1-5", Expiry: never}},
		{
			Claims: jwt.Claims{Issuer: "A", Subject: "A/u1", Audience: jwt.Audience{"B"}, ID: "portal c1-5", IssuedAt: at, Expiry: at},
			Scope:  "openid files", Nonce: "n1", Sid: "A17", Client: "portal", Act: actor([]string{"portal", "mail-B"}),
		},
	} {
		want, err := jwt.Signed(signer).Claims(c).Serialize()
		if err != nil {
			t.Fatal(err)
		}
		if got := Sign("A7", key, c); got != want {
			t.Errorf("signing the claims %+v: got %s, want %s", c, got, want)
		}
	}
}
