package identity

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/internal/describe"
)

// description describes a value for a trace. It implements [replicated.Design.Describe].
func description(v any) (d nodes.Description) {
	switch v := v.(type) {
	case Keys:
		d.Routine = true
	case KeysOk:
		ids := describe.Keys(v, "kid")
		d.Text, d.Routine = fmt.Sprintf("version %d, signing keys %v, ended sessions %s",
			v.Version, ids, describe.List(v.Ended)), true
	case order:
		v.At, v.Dice = 0, 0 // omitted from the text; the full body still has them
		d.Text = describe.Fields(v)
	case Access:
		d.Text, d.Keys = tokenText(v.Token)+", at "+v.Org, tokenKeys(v.Token)
		return d
	case Forward:
		d.Text, d.Keys = tokenText(v.Token), tokenKeys(v.Token)
		return d
	case Exchange:
		d.Text = fmt.Sprintf("%s for a token with audience %s and scope %q", tokenText(v.SubjectToken), v.Audience, v.Scope)
		d.Keys = tokenKeys(v.SubjectToken)
		return d
	case Tokens:
		d.Text = "access " + tokenText(v.AccessToken) + describe.If(v.RefreshToken != "", ", refresh token "+v.RefreshToken)
		d.Keys = tokenKeys(v.AccessToken)
		return d
	}
	d.Keys = describe.Keys(v, "user", "sub")
	return d
}

// unverifiedClaims decodes the claims of a JWT without checking its signature.
func unverifiedClaims(token string) (c Claims, ok bool) {
	parts := strings.Split(token, ".")
	if len(parts) != 3 {
		return c, false
	}
	payload, err := base64.RawURLEncoding.DecodeString(parts[1])
	return c, err == nil && json.Unmarshal(payload, &c) == nil
}

func tokenKeys(token string) []string {
	c, _ := unverifiedClaims(token)
	return describe.AddKeys(nil, c.Subject)
}

func tokenText(token string) string {
	c, ok := unverifiedClaims(token)
	if !ok {
		return "token " + describe.Short(token)
	}
	text := fmt.Sprintf("token of %s (issuer %s, audience %v, scope %q, session %s",
		c.Subject, c.Issuer, c.Audience, c.Scope, c.Sid)
	if c.Expiry != nil {
		text += ", expires at " + c.Expiry.Time().UTC().Format("15:04:05")
	}
	return text + ")"
}
