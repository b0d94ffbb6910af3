package identity

import (
	"faultlab/labs"
	"faultlab/nodes/identity"
	"faultlab/nodes/replicated"
)

// messages are what clients exchange with organisations and the authority, by example.
func messages() []labs.Exchange {
	s := identity.System()
	return []labs.Exchange{
		labs.Exchanged(s, "a user logs in at home, in a browser",
			identity.Authorize{Org: "A", User: "u1", Password: "p", ClientID: "portal", Nonce: "n1", Scope: "openid files", CodeChallenge: "E9Mel"}, identity.Authorized{Code: "A.7f"}),
		labs.Exchanged(s, "a client buys tokens for the code, or new ones for a refresh_token; the jti of its assertion names the request",
			identity.Token{Org: "A", GrantType: "authorization_code", Code: "A.7f", CodeVerifier: "dBjft", ClientAssertion: "eyJ"},
			identity.Tokens{IDToken: "eyJ", AccessToken: "eyJ", RefreshToken: "A17.1.c3", ExpiresIn: 10, TokenType: "Bearer"}),
		labs.Exchanged(s, "a user logs in at the organisation that speaks SAML",
			identity.Saml{Org: "C", User: "u9", Password: "p", Request: "<samlp:AuthnRequest>"}, identity.SamlOk{Response: "<samlp:Response>"}),
		labs.Exchanged(s, "the authority gives a token for another organisation; a subject_token_type is id_token, access_token or saml2",
			identity.Exchange{SubjectToken: "eyJ", SubjectTokenType: "id_token", Audience: "B", Scope: "files", ClientAssertion: "eyJ"},
			identity.Tokens{AccessToken: "eyJ", ExpiresIn: 10, TokenType: "Bearer", IssuedTokenType: accessURN}),
		labs.Exchanged(s, "an organisation lets a user in, and says who acts",
			identity.Access{Org: "B", Token: "eyJ"}, identity.Granted{Sub: "A/u1", Act: []string{"portal"}, Scope: "files"}),
		labs.Exchanged(s, "an organisation says with which keys it signs, and which sessions have ended",
			identity.Keys{Org: "A"}, identity.KeysOk{Keys: []identity.JWK{{Kid: "A7", Kty: "OKP", Crv: "Ed25519", X: "11qY"}}, Ended: []string{"A17"}, Version: 31}),
		labs.Exchanged(s, "a session ends, with all tokens that came of it", identity.Revoke{Org: "A", Token: "A17.1.c3"}, replicated.Done{}),
		labs.Exchanged(s, "a user has no sessions any more, and begins none", identity.Disable{Org: "A", User: "u1"}, replicated.Done{}),
	}
}
