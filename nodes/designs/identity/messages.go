package identity

// tokenTypeURN is the prefix of the token type identifiers of RFC 8693, section 3.
const tokenTypeURN = "urn:ietf:params:oauth:token-type:"

// Client requests and their replies. Fields have the names that the standards give them. A final rejection is a
// replicated.Refused whose Why starts with the OAuth error code. A replicated.NotNow rejects only the current attempt.
type (
	// Authorize is a user's browser login at an organisation that supports OpenID Connect.
	Authorize struct {
		Org           string `json:"org" doc:"The organisation."`
		User          string `json:"user" doc:"The user."`
		Password      string `json:"password" doc:"The user's password."`
		ClientID      string `json:"client_id" doc:"The client application."`
		Nonce         string `json:"nonce,omitempty" doc:"A value that the ID token repeats."`
		Scope         string `json:"scope" doc:"The requested scopes, separated by spaces."`
		CodeChallenge string `json:"code_challenge" doc:"The PKCE challenge, with the method S256."`
	}
	// Authorized is the reply to Authorize.
	Authorized struct {
		Code string `json:"code" doc:"The authorization code."`
	}

	// Token redeems an authorization code or a refresh token for new tokens. The jti of the client assertion identifies
	// the request, and a retry with the same jti gets the same tokens.
	Token struct {
		Org             string `json:"org" doc:"The organisation."`
		GrantType       string `json:"grant_type" doc:"authorization_code or refresh_token."`
		Code            string `json:"code,omitempty" doc:"The authorization code."`
		CodeVerifier    string `json:"code_verifier,omitempty" doc:"The PKCE verifier."`
		RefreshToken    string `json:"refresh_token,omitempty" doc:"The refresh token."`
		ClientAssertion string `json:"client_assertion" doc:"A JWT that authenticates the client. Its jti identifies the request."`
	}
	// Tokens is the reply to Token and to Exchange.
	Tokens struct {
		IDToken      string `json:"id_token,omitempty" doc:"The ID token."`
		AccessToken  string `json:"access_token" doc:"The access token."`
		RefreshToken string `json:"refresh_token,omitempty" doc:"The refresh token."`
		ExpiresIn    int    `json:"expires_in" doc:"The lifetime of the access token in seconds."`

		TokenType       string `json:"token_type,omitempty" doc:"Bearer (RFC 6749, section 5.1)."`
		IssuedTokenType string `json:"issued_token_type,omitempty" doc:"In an exchange, the URN of the token's type (RFC 8693, section 2.2.1)."`
	}

	// Saml logs a user in at the organisation that supports SAML. The user and the ID of the AuthnRequest identify the
	// request.
	Saml struct {
		Org      string `json:"org" doc:"The organisation."`
		User     string `json:"user" doc:"The user."`
		Password string `json:"password" doc:"The user's password."`
		Request  string `json:"request" doc:"An AuthnRequest. Its ID identifies the request."`
	}
	// SamlOk is the reply to Saml.
	SamlOk struct {
		Response string `json:"response" doc:"A SAML response with one signed assertion."`
	}

	// Exchange requests an access token for another organisation from the authority (RFC 8693). With that token, the
	// client acts on behalf of the subject token's user.
	Exchange struct {
		SubjectToken     string `json:"subject_token" doc:"The token or assertion of the user."`
		SubjectTokenType string `json:"subject_token_type" doc:"id_token, access_token or saml2, or the URN of one of those."`
		Audience         string `json:"audience" doc:"The organisation that is to accept the new token."`
		Scope            string `json:"scope" doc:"The requested scopes, separated by spaces."`
		ClientAssertion  string `json:"client_assertion" doc:"A JWT that authenticates the client. Its jti identifies the request."`
	}

	// Access presents an access token to an organisation in order to use one of its resources.
	Access struct {
		Org   string `json:"org" doc:"The organisation."`
		Token string `json:"token" doc:"The access token."`
	}
	// Granted is the reply to a successful Access.
	Granted struct {
		Sub   string   `json:"sub" doc:"The user."`
		Act   []string `json:"act,omitempty" doc:"The clients that act for the user, in the order of delegation."`
		Scope string   `json:"scope" doc:"The granted scopes."`
	}

	// Keys requests a group's public signing keys and its recently ended sessions.
	Keys struct {
		Org string `json:"org" doc:"The organisation."`
	}
	// KeysOk is the reply to Keys.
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
	// Disable ends all sessions of a user, and prevents new ones.
	Disable struct {
		Org  string `json:"org" doc:"The organisation."`
		User string `json:"user" doc:"The user."`
	}
	// Rotate makes an organisation or the authority switch to a new signing key. A group rotates at most once per ID.
	Rotate struct {
		Org string `json:"org" doc:"The organisation."`
		ID  string `json:"id" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
	}
)

// Messages between nodes, in addition to those of package replicated.
type (
	// Forward carries an access request to a node of the target organisation.
	Forward struct {
		Number uint64 `json:"number"`
		Token  string `json:"token"`
	}
	// Decided is the reply to Forward.
	Decided struct {
		Number  uint64  `json:"number"`
		Granted Granted `json:"granted,omitzero"`
		Refused string  `json:"refused,omitempty"`
		NotNow  string  `json:"not_now,omitempty"`
	}
)

// Events that nodes emit.
type (
	// Signs reports that a group has started to sign with a new key.
	Signs struct {
		Org string `json:"org"`
		Kid string `json:"kid"`
		X   []byte `json:"x,omitempty"` // the public key, if it is an Ed25519 key
	}
)
