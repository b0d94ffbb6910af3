package identity

import (
	"faultlab/labs"
	"faultlab/labs/internal/standard"
	"faultlab/nodes/designs/identity"
)

const protocolIntro = "## Overview\n\n" +
	"Fields have the names that the standards give them. HTTP and browser redirects are left out, and links between nodes count as\n" +
	"authenticated. The field `why` of `refused` starts with the OAuth error code."

// protocol returns the requests that an external implementation of a node must serve.
func protocol() []labs.Endpoint {
	return append([]labs.Endpoint{
		standard.Endpoint("Logs a user in at an OpenID Connect organisation.",
			identity.Authorize{Org: "A", User: "u1", Password: "p", ClientID: "portal", Nonce: "n1", Scope: "openid files", CodeChallenge: "E9Mel"},
			identity.Authorized{Code: "A.7f"}),
		standard.Endpoint("Redeems a code or a refresh token. A retry gets the same tokens.",
			identity.Token{Org: "A", GrantType: "authorization_code", Code: "A.7f", CodeVerifier: "dBjft", ClientAssertion: "eyJ"},
			identity.Tokens{IDToken: "eyJ", AccessToken: "eyJ", RefreshToken: "A17.1.c3", ExpiresIn: 10, TokenType: "Bearer"}),
		standard.Endpoint("Logs a user in at the SAML organisation.",
			identity.Saml{Org: "C", User: "u9", Password: "p", Request: "<samlp:AuthnRequest>"}, identity.SamlOk{Response: "<samlp:Response>"}),
		standard.Endpoint("Exchanges a token at the authority for one that another organisation accepts (RFC 8693).",
			identity.Exchange{SubjectToken: "eyJ", SubjectTokenType: "id_token", Audience: "B", Scope: "files", ClientAssertion: "eyJ"},
			identity.Tokens{AccessToken: "eyJ", ExpiresIn: 10, TokenType: "Bearer", IssuedTokenType: accessURN}),
		standard.Endpoint("Uses an access token at an organisation's resource.",
			identity.Access{Org: "B", Token: "eyJ"}, identity.Granted{Sub: "A/u1", Act: []string{"portal"}, Scope: "files"}),
		standard.Endpoint("Returns an organisation's signing keys and its ended sessions.",
			identity.Keys{Org: "A"},
			identity.KeysOk{Keys: []identity.JWK{{Kid: "A7", Kty: "OKP", Crv: "Ed25519", X: "11qY"}}, Ended: []string{"A17"}, Version: 31}),
		standard.Operation("Ends a session, and revokes all tokens that derive from it.",
			identity.Revoke{Org: "A", Token: "A17.1.c3"}),
		standard.Operation("Ends all sessions of a user, and prevents new ones.",
			identity.Disable{Org: "A", User: "u1"}),
		standard.Operation("Makes an organisation or the authority sign with a new key (`--nemesis ops:rotate`).",
			identity.Rotate{Org: "A", ID: "r1"}),
	}, standard.GroupOperations()...)
}
