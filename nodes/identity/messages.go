package identity

// tokenTypeURN is the prefix of the token type identifiers of RFC 8693, section 3.
const tokenTypeURN = "urn:ietf:params:oauth:token-type:"

// What clients ask, with the parameters and the names of the standards. A reply that says no is a replicated.Refused whose Why
// begins with OAuth's code for it; one that speaks of this try alone is a replicated.NotNow.
type (
	// Authorize logs a user in, in a browser, at an organisation that speaks OpenID Connect.
	Authorize struct {
		Org           string `json:"org" doc:"The organisation."`
		User          string `json:"user" doc:"The user."`
		Password      string `json:"password" doc:"The user's password."`
		ClientID      string `json:"client_id" doc:"The client application."`
		Nonce         string `json:"nonce,omitempty" doc:"A value that the ID token repeats."`
		Scope         string `json:"scope" doc:"The requested scopes, separated by spaces."`
		CodeChallenge string `json:"code_challenge" doc:"The PKCE challenge, with the method S256."`
	}
	// Authorized answers it.
	Authorized struct {
		Code string `json:"code" doc:"The authorization code."`
	}

	// Token buys tokens for a code, or new ones for a refresh token. The jti of the assertion names the request: whoever
	// asks again under it gets the same tokens.
	Token struct {
		Org             string `json:"org" doc:"The organisation."`
		GrantType       string `json:"grant_type" doc:"authorization_code or refresh_token."`
		Code            string `json:"code,omitempty" doc:"The authorization code."`
		CodeVerifier    string `json:"code_verifier,omitempty" doc:"The PKCE verifier."`
		RefreshToken    string `json:"refresh_token,omitempty" doc:"The refresh token."`
		ClientAssertion string `json:"client_assertion" doc:"A JWT that authenticates the client. Its jti identifies the request."`
	}
	// Tokens answers Token and Exchange.
	Tokens struct {
		IDToken      string `json:"id_token,omitempty" doc:"The ID token."`
		AccessToken  string `json:"access_token" doc:"The access token."`
		RefreshToken string `json:"refresh_token,omitempty" doc:"The refresh token."`
		ExpiresIn    int    `json:"expires_in" doc:"The lifetime of the access token in seconds."`

		TokenType       string `json:"token_type,omitempty" doc:"Bearer (RFC 6749, section 5.1)."`
		IssuedTokenType string `json:"issued_token_type,omitempty" doc:"In an exchange, the URN of the token's type (RFC 8693, section 2.2.1)."`
	}

	// Saml logs a user in at the organisation that speaks SAML. The ID of the AuthnRequest names the request.
	Saml struct {
		Org      string `json:"org" doc:"The organisation."`
		User     string `json:"user" doc:"The user."`
		Password string `json:"password" doc:"The user's password."`
		Request  string `json:"request" doc:"An AuthnRequest. Its ID identifies the request."`
	}
	// SamlOk answers it.
	SamlOk struct {
		Response string `json:"response" doc:"A SAML response with one signed assertion."`
	}

	// Exchange asks the authority for a token that another organisation accepts, by which a client acts for the subject.
	Exchange struct {
		SubjectToken     string `json:"subject_token" doc:"The token or assertion of the user."`
		SubjectTokenType string `json:"subject_token_type" doc:"id_token, access_token or saml2, or the URN of one of those."`
		Audience         string `json:"audience" doc:"The organisation that is to accept the new token."`
		Scope            string `json:"scope" doc:"The requested scopes, separated by spaces."`
		ClientAssertion  string `json:"client_assertion" doc:"A JWT that authenticates the client. Its jti identifies the request."`
	}

	// Access asks an organisation for what is its own.
	Access struct {
		Org   string `json:"org" doc:"The organisation."`
		Token string `json:"token" doc:"The access token."`
	}
	// Granted answers it.
	Granted struct {
		Sub   string   `json:"sub" doc:"The user."`
		Act   []string `json:"act,omitempty" doc:"The clients that act for the user, in the order of delegation."`
		Scope string   `json:"scope" doc:"The granted scopes."`
	}

	// Keys asks with which keys an organisation signs, and what of that counts no more.
	Keys struct {
		Org string `json:"org" doc:"The organisation."`
	}
	// KeysOk answers it.
	KeysOk struct {
		Keys    []JWK    `json:"keys" doc:"The public keys (RFC 7517)."`
		Ended   []string `json:"ended,omitempty" doc:"The ended sessions whose tokens may not have expired."`
		Version int      `json:"version" doc:"Rises with each change."`
	}

	// Revoke ends the session of a refresh token.
	Revoke struct {
		Org   string `json:"org" doc:"The organisation."`
		Token string `json:"token" doc:"A refresh token of the session."`
	}
	// Disable ends all sessions of a user, who can begin no other.
	Disable struct {
		Org  string `json:"org" doc:"The organisation."`
		User string `json:"user" doc:"The user."`
	}
	// Rotate has an organisation, or the authority, sign with a new key. A leader does it once for each ID.
	Rotate struct {
		Org string `json:"org" doc:"The organisation."`
		ID  string `json:"id" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
	}
)

// What nodes send each other beside what package replicated does.
type (
	// Forward brings an access to a node of the organisation that it is for.
	Forward struct {
		Number uint64 `json:"number"`
		Token  string `json:"token"`
	}
	// Decided answers it.
	Decided struct {
		Number  uint64  `json:"number"`
		Granted Granted `json:"granted,omitzero"`
		Refused string  `json:"refused,omitempty"`
		NotNow  string  `json:"not_now,omitempty"`
	}
)

// What nodes tell of themselves.
type (
	// Signs says that a group signs with a new key from now on.
	Signs struct {
		Org string `json:"org"`
		Kid string `json:"kid"`
		X   []byte `json:"x,omitempty"` // the public key, where it is one of Ed25519
	}
)
