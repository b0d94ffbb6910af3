package identity

import (
	"strings"
	"testing"
	"time"

	"faultlab/labs/internal/requesttest"
	"faultlab/nodes"
	"faultlab/nodes/designs/identity"
	"faultlab/nodes/replicated"
	"faultlab/nodes/wire"
)

func authorizeRequest(org, user string) identity.Authorize {
	return identity.Authorize{
		Org: org, User: user, Password: identity.Password(org, user),
		ClientID: "portal", Scope: "openid files", CodeChallenge: identity.Challenge(""),
	}
}

func samlRequest(user, id string) identity.Saml {
	request := identity.AuthnRequest(identity.Authority, id)
	return identity.Saml{Org: "C", User: user, Password: identity.Password("C", user), Request: request}
}

// tokenRequest logs a user in at B, and returns the request that redeems the code.
func tokenRequest(c *requesttest.Cluster, id string) identity.Token {
	code := requesttest.Want[identity.Authorized](c, authorizeRequest("B", "u1")).Code
	return identity.Token{Org: "B", Code: code, ClientAssertion: asserted("portal", "B", id)}
}

func TestInvalidUserIsRefused(t *testing.T) {
	c := requesttest.Start(t, Lab())
	requesttest.Want[wire.Error](c, identity.Disable{Org: "A"})
	requesttest.Want[wire.Error](c, authorizeRequest("A", strings.Repeat("x", 1025)))
	requesttest.Want[replicated.Refused](c, authorizeRequest("A", ""))
	requesttest.Want[replicated.Refused](c, samlRequest("", "1"))
	requesttest.Want[replicated.Refused](c, samlRequest("u\x00", "1"))
}

func TestReusedJTIIsRefused(t *testing.T) {
	c := requesttest.Start(t, Lab())
	first, second := tokenRequest(c, "1"), tokenRequest(c, "1")
	issued := requesttest.Want[identity.Tokens](c, first, second)
	if issued != requesttest.Want[identity.Tokens](c, first, second) {
		t.Error("the retry got different tokens than the first attempt")
	}
}

func TestRefreshIgnoresCode(t *testing.T) {
	c := requesttest.Start(t, Lab())
	both := tokenRequest(c, "2")
	both.RefreshToken = requesttest.Want[identity.Tokens](c, tokenRequest(c, "1")).RefreshToken
	requesttest.Want[identity.Tokens](c, both)
}

func TestExchangeRefusesTokenWithoutSession(t *testing.T) {
	c := requesttest.Start(t, Lab())
	claims, _ := read(requesttest.Want[identity.Tokens](c, tokenRequest(c, "1")).IDToken)
	claims.Sid = ""
	kid, key := identity.Stolen()
	requesttest.Want[replicated.Refused](c, identity.Exchange{
		SubjectToken: identity.Sign(kid, key, claims), SubjectTokenType: "id_token", Audience: "A", Scope: "files",
		ClientAssertion: asserted("portal", identity.Authority, "2"),
	})
}

func TestRequestNamesDoNotCollide(t *testing.T) {
	c := requesttest.Start(t, Lab())
	first := requesttest.Want[identity.SamlOk](c, samlRequest("a b", "c"))
	if requesttest.Want[identity.SamlOk](c, samlRequest("a", "b c")) == first {
		t.Error("a user got the assertion of another user")
	}
	requesttest.Want[identity.SamlOk](c, identity.Rotate{Org: "C", ID: "1"}, samlRequest("rotate", "1"))
}

func TestLateReuseOfCodeEndsSessionButLateRetryDoesNot(t *testing.T) {
	const untilKeyIsDropped = 2*identity.KeySignTime + identity.KeyRetention
	c := requesttest.Start(t, Lab())
	refresh := func(id string, last identity.Tokens) identity.Token {
		return identity.Token{Org: "B", RefreshToken: last.RefreshToken, ClientAssertion: asserted("portal", "B", id)}
	}
	redeem := tokenRequest(c, "1")
	issued := requesttest.Want[identity.Tokens](c, redeem)
	c.Wait(untilKeyIsDropped)
	if requesttest.Want[identity.Tokens](c, redeem).RefreshToken != issued.RefreshToken {
		t.Error("the retry got a different refresh token than the first attempt")
	}
	issued = requesttest.Want[identity.Tokens](c, refresh("2", issued))
	c.Wait(untilKeyIsDropped)
	requesttest.Want[replicated.Refused](c, redeem) // the refresh has replaced its tokens
	issued = requesttest.Want[identity.Tokens](c, refresh("3", issued))

	redeem.ClientAssertion = asserted("portal", "B", "reuse")
	requesttest.Want[replicated.Refused](c, redeem)
	requesttest.Want[replicated.Refused](c, refresh("4", issued))
}

func TestRetryOfRotateAtNewLeaderKeepsTheKey(t *testing.T) {
	c := requesttest.Start(t, Lab())
	newestKey := func() string {
		keys := requesttest.Want[identity.KeysOk](c, identity.Keys{Org: "A"}).Keys
		return keys[len(keys)-1].Kid
	}
	for _, leader := range []nodes.ID{"a1", "a2"} {
		handOver := replicated.HandOver{Group: "A", Node: leader}
		c.Send(handOver)
		c.Wait(time.Second)
		requesttest.Want[replicated.Done](c, handOver)
		requesttest.Want[replicated.Done](c, identity.Rotate{Org: "A", ID: "first"})
		if got := newestKey(); got != "A2" {
			t.Fatalf("after the request reached leader %s: got key %s, want A2", leader, got)
		}
	}
	requesttest.Want[replicated.Done](c, identity.Rotate{Org: "A", ID: "second"})
	if got := newestKey(); got != "A3" {
		t.Errorf("after a request with another id: got key %s, want A3", got)
	}
}
