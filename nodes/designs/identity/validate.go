package identity

import (
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/internal/intake"
	"faultlab/nodes/replicated"
)

// limits has the maximum sizes of the long fields, in bytes. A token repeats fields of the request that obtained it, so
// its limit is much higher than theirs.
var limits = intake.Limits{
	"client_assertion": 16 << 10, "request": 16 << 10, "token": 256 << 10, "subject_token": 256 << 10,
}

// validate refuses a request with an invalid user name or an oversized field. It implements
// [replicated.Design.Validate].
func validate(_ *replicated.Node, _ nodes.Topology, request any) (refusal any) {
	switch b := request.(type) {
	case Authorize:
		if b.User == "" {
			return replicated.Refused{Why: unknownUser}
		}
	case Saml:
		if b.User == "" || strings.ContainsFunc(b.User, lostInXML) {
			return replicated.Refused{Why: unknownUser}
		}
	case Disable:
		if b.User == "" {
			return intake.Malformed("the field user is empty")
		}
	case Token, Exchange, Access, Keys, Revoke, Rotate:
	default:
		return nil
	}
	return limits.Check(request)
}

// lostInXML reports whether r is a character that may not survive encoding as XML. A SAML assertion for a user name
// with such a character could name another user.
func lostInXML(r rune) bool { return r < ' ' && r != '\t' && r != '\n' || r == 0xfffe || r == 0xffff }

// digest returns a hash of the fields that a retry must repeat. It omits the client assertion, which a client may sign
// again.
func digest(request any) intake.Digest {
	switch b := request.(type) {
	case Token:
		return intake.DigestOf(b.Code, b.CodeVerifier, b.RefreshToken)
	case Exchange:
		return intake.DigestOf(b.SubjectToken, b.Audience, b.Scope)
	case Saml:
		return intake.DigestOf(readAuthnRequest(b.Request).Issuer)
	}
	return 0
}

// spaceEscaper escapes the spaces in a part of a request's deduplication name. The first space of that name separates
// the sender from the request's id.
var spaceEscaper = strings.NewReplacer("%", "%25", " ", "%20")
