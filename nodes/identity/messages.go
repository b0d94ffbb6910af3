package identity

// tokenTypeURN is the prefix of the token type identifiers of RFC 8693, section 3.
const tokenTypeURN = "urn:ietf:params:oauth:token-type:"

// What clients ask, with the parameters and the names of the standards. A reply that says no is a replicated.Refused whose Why
// begins with OAuth's code for it; one that speaks of this try alone is a replicated.NotNow.
type (
	// Authorize logs a user in, in a browser, at an organisation that speaks OpenID Connect.
	Authorize struct {
		Org           string `json:"org"`
		User          string `json:"user"`
		Password      string `json:"password"`
		ClientID      string `json:"client_id"`
		Nonce         string `json:"nonce,omitempty"`
		Scope         string `json:"scope"`
		CodeChallenge string `json:"code_challenge"` // of PKCE, with S256
	}
	// Authorized answers it.
	Authorized struct {
		Code string `json:"code"`
	}

	// Token buys tokens for a code, or new ones for a refresh token. The jti of the assertion names the request: whoever
	// asks again under it gets the same tokens.
	Token struct {
		Org             string `json:"org"`
		GrantType       string `json:"grant_type"` // authorization_code or refresh_token
		Code            string `json:"code,omitempty"`
		CodeVerifier    string `json:"code_verifier,omitempty"`
		RefreshToken    string `json:"refresh_token,omitempty"`
		ClientAssertion string `json:"client_assertion"`
	}
	// Tokens answers Token and Exchange.
	Tokens struct {
		IDToken      string `json:"id_token,omitempty"`
		AccessToken  string `json:"access_token"`
		RefreshToken string `json:"refresh_token,omitempty"`
		ExpiresIn    int    `json:"expires_in"`

		TokenType       string `json:"token_type,omitempty"`        // Bearer (RFC 6749, section 5.1)
		IssuedTokenType string `json:"issued_token_type,omitempty"` // only in an exchange (RFC 8693, section 2.2.1)
	}

	// Saml logs a user in at the organisation that speaks SAML. The ID of the AuthnRequest names the request.
	Saml struct {
		Org      string `json:"org"`
		User     string `json:"user"`
		Password string `json:"password"`
		Request  string `json:"request"` // an AuthnRequest
	}
	// SamlOk answers it.
	SamlOk struct {
		Response string `json:"response"` // with one assertion, which is signed
	}

	// Exchange asks the authority for a token that another organisation accepts, by which a client acts for the subject.
	Exchange struct {
		SubjectToken     string `json:"subject_token"`
		SubjectTokenType string `json:"subject_token_type"` // id_token, access_token or saml2, or the URN of one
		Audience         string `json:"audience"`
		Scope            string `json:"scope"`
		ClientAssertion  string `json:"client_assertion"`
	}

	// Access asks an organisation for what is its own.
	Access struct {
		Org   string `json:"org"`
		Token string `json:"token"`
	}
	// Granted answers it.
	Granted struct {
		Sub   string   `json:"sub"`
		Act   []string `json:"act,omitempty"` // who acts for the user, in the order in which they came to
		Scope string   `json:"scope"`
	}

	// Keys asks with which keys an organisation signs, and what of that counts no more.
	Keys struct {
		Org string `json:"org"`
	}
	// KeysOk answers it.
	KeysOk struct {
		Keys    []JWK    `json:"keys"`
		Ended   []string `json:"ended,omitempty"` // sessions whose tokens may not have expired
		Version int      `json:"version"`         // it rises with each change
	}

	// Revoke ends the session of a refresh token.
	Revoke struct {
		Org   string `json:"org"`
		Token string `json:"token"`
	}
	// Disable ends all sessions of a user, who can begin no other.
	Disable struct {
		Org  string `json:"org"`
		User string `json:"user"`
	}
	// Rotate has an organisation, or the authority, sign with a new key. A leader does it once for each ID.
	Rotate struct {
		Org string `json:"org"`
		ID  string `json:"id"`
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
