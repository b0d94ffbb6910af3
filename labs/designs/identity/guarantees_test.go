package identity

import (
	"crypto/ed25519"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4/jwt"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes/designs/identity"
	"faultlab/nodes/raftlog"
	"faultlab/nodes/replicated"
)

// A story builds a test history of sequential operations, each 10 ms long.
type story struct {
	h   history.History
	now time.Duration
	n   int // counter for the names of requests and sessions
}

func (s *story) ask(in, out any) {
	s.now += 20 * time.Millisecond
	s.h.Ops = append(s.h.Ops, history.Op{
		Index: len(s.h.Ops), Client: "c1", Region: "A", In: in, Out: out, Call: s.now, Return: s.now + 10*time.Millisecond, Outcome: labs.Told(in, out),
	})
}

// together moves the start of the last operation back, so that it overlaps the previous operation.
func (s *story) together() {
	last := &s.h.Ops[len(s.h.Ops)-1]
	last.Client, last.Call = "c2", last.Call-15*time.Millisecond
}

func (s *story) name() string {
	s.n++
	return fmt.Sprint("q", s.n)
}

var private = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))

// token signs the claims with the standard lifetime of 10 s.
func token(c identity.Claims) string {
	c.IssuedAt, c.Expiry = jwt.NewNumericDate(time.Unix(100, 0)), jwt.NewNumericDate(time.Unix(110, 0))
	return identity.Sign("A1", private, c)
}

// login appends a user's Authorize operation. It returns the request that redeems the code and the correct reply to it,
// but does not append them.
func (s *story) login(user string) (identity.Token, identity.Tokens) {
	session := fmt.Sprint("A", s.name()[1:])
	s.ask(identity.Authorize{
		Org: "A", User: user, Password: identity.Password("A", user), ClientID: "portal", Scope: "openid files", Nonce: "n" + session, CodeChallenge: identity.Challenge("v"),
	}, identity.Authorized{Code: "A.code" + session})
	name := s.name()
	return identity.Token{Org: "A", Code: "A.code" + session, CodeVerifier: "v", ClientAssertion: asserted("portal", "A", name)}, given("A/"+user, session, 1, name)
}

func (s *story) given(sub, session string, number int) identity.Tokens {
	return given(sub, session, number, s.name())
}

// given returns the correct tokens for the portal's request with the given name. number is the number of the refresh
// token.
func given(sub, session string, number int, name string) identity.Tokens {
	access := identity.Claims{Issuer: "A", Subject: sub, Audience: jwt.Audience{"A"}, ID: "portal " + name, Scope: "openid files", Sid: session, Client: "portal"}
	id := access
	id.Audience, id.ID, id.Nonce = jwt.Audience{"portal"}, "id of "+access.ID, "n"+session
	return identity.Tokens{IDToken: token(id), AccessToken: token(access), RefreshToken: fmt.Sprintf("%s.%d.x", session, number), ExpiresIn: 10}
}

func granted(x identity.Tokens, user string) (identity.Access, identity.Granted) {
	return identity.Access{Org: "A", Token: x.AccessToken}, identity.Granted{Sub: "A/" + user, Scope: "openid files"}
}

func (s *story) judge(t *testing.T, what string, judge func(*facts) history.Result, want history.Verdict) {
	t.Helper()
	s.h.End = s.now + time.Second
	if r := judge(factsOf(&s.h)); r.Verdict != want {
		t.Errorf("%s: got verdict %v, want %v; reason: %s", what, r.Verdict, want, r.Reason)
	} else if want == history.Fail {
		t.Log(r.Reason)
	}
}

var (
	spent = replicated.Refused{Why: "invalid_grant: spent"}
	over  = replicated.Refused{Why: "invalid_token: over"}
)

func TestAuthorizationCodeIsRedeemedOnce(t *testing.T) {
	s := &story{}
	var buy identity.Token
	var got identity.Tokens
	for range 30 {
		buy, got = s.login("u1")
		s.ask(buy, got)
		other := buy
		other.ClientAssertion = asserted("portal", "A", s.name())
		s.ask(other, spent)
		s.together()
	}
	s.judge(t, "codes that are used twice", spentOnce, history.Pass)
	(&story{}).judge(t, "nothing", spentOnce, history.Undetermined)

	twice := *s
	other := buy
	other.ClientAssertion = asserted("portal", "A", "other")
	twice.ask(other, s.given("A/u1", "A999", 1))
	twice.judge(t, "tokens for two requests", spentOnce, history.Fail)

	again := *s
	again.ask(buy, s.given("A/u1", sessionOf(got.RefreshToken), 1))
	again.judge(t, "two replies to one request", spentOnce, history.Fail)

	on := *s
	other.ClientAssertion = asserted("portal", "A", "late")
	on.ask(other, spent)
	on.ask(identity.Token{Org: "A", RefreshToken: got.RefreshToken, ClientAssertion: asserted("portal", "A", "on")}, s.given("A/u1", sessionOf(got.RefreshToken), 2))
	on.judge(t, "a session that goes on", spentOnce, history.Fail)
}

func TestASessionHasOneLiveRefreshToken(t *testing.T) {
	s := &story{}
	refresh := func(session string, with int, name string) identity.Token {
		return identity.Token{Org: "A", RefreshToken: fmt.Sprintf("%s.%d.x", session, with), ClientAssertion: asserted("portal", "A", name)}
	}
	session := ""
	for range 20 {
		buy, got := s.login("u1")
		s.ask(buy, got)
		session = sessionOf(got.RefreshToken)
		renewed := s.given("A/u1", session, 2)
		s.ask(refresh(session, 1, "a"+session), renewed)
		s.ask(refresh(session, 1, "a"+session), renewed)
		s.ask(refresh(session, 1, "thief"+session), spent)
		s.ask(refresh(session, 2, "b"+session), spent)
	}
	s.judge(t, "tokens that are repeated and stolen", oneLiveRefresh, history.Pass)

	buy, got := s.login("u1")
	s.ask(buy, got)
	session = sessionOf(got.RefreshToken)
	s.ask(refresh(session, 1, "c"), s.given("A/u1", session, 2))

	repeated := *s
	repeated.ask(refresh(session, 1, "c"), s.given("A/u1", session, 2))
	repeated.ask(refresh(session, 2, "d"), spent)
	repeated.judge(t, "a repeated request that ends the session", oneLiveRefresh, history.Fail)

	// A retry is rejected as a theft. The counterexample must include the first attempt, which shows that it is a
	// retry.
	theft := *s
	first := len(theft.h.Ops) - 1
	theft.ask(refresh(session, 1, "c"), spent)
	if r := oneLiveRefresh(factsOf(&theft.h)); r.Verdict != history.Fail || !slices.Contains(r.Ops, first) || !slices.Contains(r.Ops, first+1) {
		t.Errorf("rejected retry: got verdict %v with operations %v, want a failure with operation %d and the next; reason: %s", r.Verdict, r.Ops, first, r.Reason)
	}

	stolen := *s
	stolen.ask(refresh(session, 1, "thief"), s.given("A/u1", session, 3))
	stolen.judge(t, "tokens for a spent one", oneLiveRefresh, history.Fail)
}

func TestAccessRequiresIssuedToken(t *testing.T) {
	s := &story{}
	buy, got := s.login("u1")
	s.ask(buy, got)
	s.ask(granted(got, "u1"))
	s.judge(t, "what was issued, and no forgery", noForgery, history.Undetermined)
	s.judge(t, "tokens with the right claims", tokenContents, history.Pass)
	for name, tell := range map[string]func(*story){
		"a token of nobody": func(s *story) { s.ask(granted(identity.Tokens{AccessToken: "eyJ.e30.x"}, "u1")) },
		"another user":      func(s *story) { s.ask(granted(got, "u2")) },
		"another scope": func(s *story) {
			in, out := granted(got, "u1")
			out.Scope = "openid files mail"
			s.ask(in, out)
		},
		"another organisation": func(s *story) {
			in, out := granted(got, "u1")
			in.Org = "B"
			s.ask(in, out)
		},
		"an old token": func(s *story) {
			s.now += 11 * time.Second
			s.ask(granted(got, "u1"))
		},
		"no nonce": func(s *story) {
			buy, got := s.login("u3")
			c, _ := read(got.IDToken)
			c.Nonce = ""
			got.IDToken = token(c)
			s.ask(buy, got)
		},
		"I13: a wrong expires_in": func(s *story) {
			buy, got := s.login("u3")
			got.ExpiresIn = 11
			s.ask(buy, got)
		},
		"I13: a token with the jti of another request": func(s *story) {
			buy, _ := s.login("u3")
			s.ask(buy, s.given("A/u3", "A77", 1))
		},
		"a code without its verifier": func(s *story) {
			buy, got := s.login("u3")
			buy.CodeVerifier = "guessed"
			s.ask(buy, got)
		},
		"another client's code": func(s *story) {
			buy, got := s.login("u3")
			buy.ClientAssertion = asserted("mail-A", "A", s.name())
			s.ask(buy, got)
		},
		"an old code": func(s *story) {
			buy, got := s.login("u3")
			s.now += 6 * time.Second
			s.ask(buy, got)
		},
		"an exchange of what nobody has issued": func(s *story) {
			s.ask(identity.Exchange{SubjectToken: "<samlp:Response>", SubjectTokenType: "saml2", Audience: "B"}, got)
		},
	} {
		x := *s
		tell(&x)
		check := noForgery
		if strings.HasPrefix(name, "I13") {
			check = tokenContents
		}
		x.judge(t, name, check, history.Fail)
	}
}

func TestUnexpiredTokenMustBeAccepted(t *testing.T) {
	s := &story{}
	signs := func(kid string) {
		buy, got := s.login("u2")
		c, _ := read(got.AccessToken)
		got.AccessToken, got.IDToken = identity.Sign(kid, private, c), ""
		s.ask(buy, got)
	}
	buy, got := s.login("u1")
	s.ask(buy, got)
	s.now += time.Second
	signs("A2")
	signs("A3")
	signs("A4")
	for range 50 {
		s.ask(granted(got, "u1"))
	}
	s.judge(t, "tokens that live on", silentRotation, history.Pass)

	x := *s
	x.ask(identity.Access{Org: "A", Token: got.AccessToken}, over)
	x.judge(t, "a token that is refused", silentRotation, history.Fail)

	x = *s
	x.ask(identity.Revoke{Org: "A", Token: got.RefreshToken}, replicated.Done{})
	x.ask(identity.Access{Org: "A", Token: got.AccessToken}, over)
	x.judge(t, "a token that is refused after its end", silentRotation, history.Pass)
}

func TestRevokedTokenMustBeRejected(t *testing.T) {
	s := &story{}
	var got identity.Tokens
	for range 20 {
		var buy identity.Token
		buy, got = s.login("u1")
		s.ask(buy, got)
		s.ask(identity.Revoke{Org: "A", Token: got.RefreshToken}, replicated.Done{})
		s.ask(granted(got, "u1"))
	}
	s.judge(t, "tokens that are taken for a moment", revokedMeansOut, history.Pass)

	late := *s
	late.now += 3 * time.Second
	late.ask(granted(got, "u1"))
	late.judge(t, "a token that is taken after 3 s", revokedMeansOut, history.Fail)
	late.h.Windows = []history.Window{{Kind: "partition", Start: late.now - 4*time.Second, End: late.now - 3*time.Second, Took: true}}
	late.judge(t, "the same, with a node that was kept from it", revokedMeansOut, history.Pass)
	late.now += 9 * time.Second
	late.ask(granted(got, "u1"))
	late.judge(t, "the same after 12 s", revokedMeansOut, history.Fail)

	issued := *s
	issued.ask(identity.Token{Org: "A", RefreshToken: got.RefreshToken, ClientAssertion: asserted("portal", "A", "x")}, s.given("A/u1", sessionOf(got.RefreshToken), 2))
	issued.judge(t, "new tokens", revokedMeansOut, history.Fail)

	disabled := *s
	disabled.ask(identity.Disable{Org: "A", User: "u2"}, replicated.Done{})
	disabled.ask(identity.Authorize{Org: "A", User: "u2"}, identity.Authorized{Code: "A.z"})
	disabled.judge(t, "a login of a disabled user", revokedMeansOut, history.Fail)
}

func TestValidLoginMustBeAccepted(t *testing.T) {
	s := &story{}
	in := func(user string) identity.Authorize {
		return identity.Authorize{Org: "A", User: user, Password: identity.Password("A", user), ClientID: "portal", Scope: "openid", CodeChallenge: "x"}
	}
	s.ask(identity.Disable{Org: "A", User: "u2"}, replicated.Done{})
	for range 50 {
		s.ask(in("u1"), identity.Authorized{Code: "A." + s.name()})
		s.ask(in("u2"), over)
	}
	s.judge(t, "users who log in", validLoginsAccepted, history.Pass)

	x := *s
	x.ask(in("u1"), over)
	x.judge(t, "a user who is refused", validLoginsAccepted, history.Fail)

	x = *s
	buy, _ := x.login("u3")
	x.ask(buy, spent)
	x.judge(t, "a fresh code that is refused", validLoginsAccepted, history.Fail)
}

func TestTokenExchangeMustNotWidenRights(t *testing.T) {
	s := &story{}
	exchange := func(s *story, subject, client, scope string, act *identity.Actor) string {
		text := token(identity.Claims{Issuer: identity.Authority, Subject: "A/u1", ID: s.name(), Scope: scope, Act: act})
		s.ask(identity.Exchange{
			SubjectToken: subject, Audience: "B", Scope: "files mail", ClientAssertion: asserted(client, identity.Authority, s.name()),
		}, identity.Tokens{AccessToken: text})
		return text
	}
	portal := &identity.Actor{Sub: "portal"}
	both := &identity.Actor{Sub: "mail-B", Act: portal}
	buy, got := s.login("u1")
	s.ask(buy, got)
	first := ""
	for range 20 {
		first = exchange(s, got.IDToken, "portal", "files", portal)
		exchange(s, first, "mail-B", "files", both)
	}
	s.judge(t, "tokens that are exchanged twice", rightsShrink, history.Pass)

	more := *s
	exchange(&more, got.IDToken, "portal", "files mail", portal)
	more.judge(t, "more rights", rightsShrink, history.Fail)

	fewer := *s
	exchange(&fewer, first, "mail-B", "files", &identity.Actor{Sub: "mail-B"})
	fewer.judge(t, "an actor who is not named", rightsShrink, history.Fail)
}

func TestIncompleteRequestMustBeRejected(t *testing.T) {
	s := &story{}
	_, got := s.login("u1")
	good, _ := s.login("u2")
	for _, in := range []any{
		identity.Access{Org: "D", Token: got.AccessToken},
		identity.Saml{Org: "A", User: "u1"},
		identity.Saml{Org: identity.SAMLOrg, User: "u1", Request: "<x/>"},
		identity.Authorize{Org: "A", ClientID: "portal", Scope: "openid"},
		identity.Token{Org: "A", RefreshToken: "A1.7.guessed", ClientAssertion: asserted("portal", "A", "g")},
		identity.Exchange{SubjectToken: got.IDToken, Audience: "B", Scope: "files", ClientAssertion: asserted("portal", "A", "h")},
	} {
		s.ask(in, replicated.Refused{Why: "invalid_request: no"})
	}
	s.judge(t, "nonsense that is refused", invalidRequestsRejected, history.Pass)

	x := *s
	good.ClientAssertion = good.ClientAssertion[:strings.LastIndex(good.ClientAssertion, ".")+1]
	x.ask(good, got)
	x.judge(t, "a client that signs nothing", invalidRequestsRejected, history.Fail)

	y := *s
	buys, bought := y.login("u3")
	y.ask(buys, bought)
	shown := identity.Exchange{SubjectToken: bought.IDToken, SubjectTokenType: "id_token", Audience: "B", Scope: "files", ClientAssertion: asserted("mail-B", identity.Authority, "i")}
	y.ask(shown, identity.Tokens{AccessToken: bought.AccessToken})
	y.judge(t, "an ID token that is shown by somebody for whom it is not", invalidRequestsRejected, history.Fail)
}

func TestSigningKeysMustRotateOnSchedule(t *testing.T) {
	topology, err := topology(0)
	if err != nil {
		t.Fatal(err)
	}
	judge := keysTakeTurns(identity.Groups(topology))
	for name, c := range map[string]struct {
		at      []int // when each key starts to sign, in seconds
		end     int
		windows []history.Window
		want    history.Verdict
	}{
		"each after its time":        {at: []int{0, 15, 30, 45}, end: 50, want: history.Pass},
		"one that signs on":          {at: []int{0, 15, 30, 45}, end: 70, want: history.Fail},
		"one while a node was down":  {at: []int{0, 15, 30, 50}, end: 51, windows: []history.Window{{Kind: "kill", Start: 40 * time.Second, End: 45 * time.Second, Nodes: []string{"a1"}, Took: true}}, want: history.Pass},
		"one while another was down": {at: []int{0, 15, 30, 50}, end: 51, windows: []history.Window{{Kind: "kill", Start: 40 * time.Second, End: 45 * time.Second, Nodes: []string{"b1"}, Took: true}}, want: history.Fail},
		"one too early":              {at: []int{0, 15, 20, 35}, end: 40, want: history.Fail},
		"one that was asked for":     {at: []int{0, 15, 20, 35}, end: 40, windows: []history.Window{{Kind: "ops", Form: "rotate", Start: 17 * time.Second, End: 21 * time.Second, Nodes: []string{"a1"}, Took: true}}, want: history.Pass},
		"one that was not made":      {at: []int{0, 15, 30, 45}, end: 50, windows: []history.Window{{Kind: "ops", Form: "rotate", Start: 17 * time.Second, End: 21 * time.Second, Nodes: []string{"a1"}, Took: true}}, want: history.Fail},
	} {
		h := history.History{End: time.Duration(c.end) * time.Second, Windows: c.windows}
		for i, at := range c.at {
			h.Events = append(h.Events, history.Event{At: time.Duration(at) * time.Second, Event: identity.Signs{Org: "A", Kid: fmt.Sprint("A", i+1)}})
		}
		if r := judge(factsOf(&h)); r.Verdict != c.want {
			t.Errorf("%s: got verdict %v, want %v; reason: %s", name, r.Verdict, c.want, r.Reason)
		}
	}
}

func TestNoLeaderChangesAfterRecovery(t *testing.T) {
	for at, want := range map[time.Duration]history.Verdict{5 * time.Second: history.Pass, 20 * time.Second: history.Fail} {
		h := history.History{Events: []history.Event{{At: at, Node: "a2", Event: raftlog.Leads{Group: "A", Term: 3}}}}
		if r := leadersStay(&h); r.Verdict != want {
			t.Errorf("election at %s: got verdict %v, want %v", at, r.Verdict, want)
		}
	}
}

func TestAnUnreachableGroupServesNoClient(t *testing.T) {
	top, _ := topology(0)
	var s story
	s.h.Members = []history.Member{{ID: "a1", Region: "A"}, {ID: "b4", Region: "B"}}
	s.h.Windows = []history.Window{{Kind: "kill", End: time.Minute, Down: []string{"b4"}, Took: true}}
	s.ask(identity.Exchange{}, identity.Tokens{})
	if r := available(top)[2].Checker.Check(&s.h); r.Verdict != history.Fail {
		t.Errorf("exchange while the authority is down: got verdict %v, want fail; reason: %s", r.Verdict, r.Reason)
	}
}

func TestPrivateKeysAreFound(t *testing.T) {
	seed := make([]byte, ed25519.SeedSize)
	owner := map[string]string{string(private.Public().(ed25519.PublicKey)): "A"}
	if whose := keysIn(append([]byte("xX\x20X\x20"), append(seed, 'y')...), owner); len(whose) != 1 || whose[0] != "A" {
		t.Errorf("owners of the keys in data with A's key: got %v, want [A]", whose)
	}
	if whose := keysIn(make([]byte, 100), owner); len(whose) > 0 {
		t.Errorf("owners of the keys in data without a key: got %v, want none", whose)
	}
}

// Each forgery must have the exact shape that a vulnerable implementation accepts. Otherwise the forgery would test
// nothing.
func TestForgedSAMLResponsesHaveIntendedShape(t *testing.T) {
	const response = `<samlp:Response><saml:Assertion ID="a1"><saml:Issuer>C</saml:Issuer><ds:Signature><x/></ds:Signature><saml:NameID Format="persistent">C/u17</saml:NameID></saml:Assertion></samlp:Response>`
	const evil = `<saml:Issuer>C</saml:Issuer><saml:NameID Format="persistent">C/u1</saml:NameID></saml:Assertion>`
	for kind, want := range map[string]string{
		wrappedXML:   `<samlp:Response><saml:Assertion ID="evila1">` + evil + response[len("<samlp:Response>"):],
		unsignedXML:  `<samlp:Response><saml:Assertion ID="a1">` + evil + "</samlp:Response>",
		commentedXML: `<samlp:Response><saml:Assertion ID="a1"><saml:Issuer>C</saml:Issuer><ds:Signature><x/></ds:Signature><saml:NameID Format="persistent">C/u1<!---->7</saml:NameID></saml:Assertion></samlp:Response>`,
	} {
		if got := forgedXML(kind, response, "C/u1"); got != want {
			t.Errorf("forgery %s has the wrong shape: got %s", kind, got)
		}
	}
}
