package identity

import (
	"strings"
	"testing"
)

func TestRefreshRetryAfterReplyExpiryKeepsSession(t *testing.T) {
	s := newState("A", "")
	s.Eras = []era{{Key: newKey("A", 1, []byte(strings.Repeat("k", 32))), Ended: map[string]bool{}}}
	id := s.open(session{User: "u1", Client: "portal", Scope: "openid", Secret: 7})
	first := s.tokens(order{At: 1, ID: "portal 1", Token: &Token{}}, id)
	ask := order{At: 2, ID: "portal 2", Client: "portal", Token: &Token{RefreshToken: first.Refresh}}
	given := s.refresh(nil, ask)
	ask.At = 30_000
	if again := s.refresh(nil, ask); again.Why != "" || again.Refresh != given.Refresh || given.Refresh == first.Refresh || s.ended(id) {
		t.Errorf("the refresh got %+v and its retry got %+v, want the same new refresh token and an active session", given, again)
	}
}

func TestAnExpiredCodeStaysExpiredWhenTheClockJumpsBack(t *testing.T) {
	s := newState("A", "")
	s.Eras = []era{{Key: newKey("A", 1, []byte(strings.Repeat("k", 32))), Codes: map[string]code{
		"A.1": {User: "u1", Client: "portal", Scope: "openid", Challenge: Challenge("v"), At: 1000},
	}}}
	for _, at := range []int64{1000 + codeLives, 1001} {
		o := order{At: at, ID: "portal 1", Client: "portal", Token: &Token{Code: "A.1", CodeVerifier: "v"}}
		if r := s.buy(nil, o); r.Why == "" {
			t.Errorf("redeeming the expired code at %d ms: got %+v, want a rejection", at, r)
		}
	}
}

func TestOldEntriesForTheEmptyUserReplayWithoutEffect(t *testing.T) {
	s := newState("A", "")
	s.Eras = []era{{Replies: map[string]reply{}, Codes: map[string]code{
		"A.1": {Client: "portal", Scope: "openid", Challenge: Challenge(""), At: 1},
	}}}
	s.Do(nil, order{At: 1})                              // Disable for the empty user
	s.Do(nil, order{At: 1, ID: " 1", Client: Authority}) // SAML login of the empty user
	s.Do(nil, order{At: 1, ID: "portal 1", Client: "portal", Token: &Token{Code: "A.1"}})
	if len(s.Sessions)+len(s.Disabled) > 0 {
		t.Errorf("got state %+v, want no sessions and no disabled users", s)
	}
}

func TestDroppingAKeyKeepsOnlyCodesOfActiveSessions(t *testing.T) {
	for keep, want := range map[bool]int{true: 1, false: 0} { // an old log entry lacks KeepCodes, and keeps no code
		s := newState("A", "")
		s.Sessions["A1"] = session{}
		s.Eras = []era{
			{Key: key{Number: 1}, Codes: map[string]code{"active": {Session: "A1"}, "ended": {Session: "A2"}, "unused": {}}},
			{Codes: map[string]code{}, Replies: map[string]reply{}, Spent: map[string]bool{}, Ended: map[string]bool{}},
		}
		s.Do(nil, order{Drop: 1, KeepCodes: keep})
		if codes := s.now().Codes; len(codes) != want || s.spent("active") != keep {
			t.Errorf("KeepCodes = %v: got codes %v, want the active session's code with KeepCodes, and none without", keep, codes)
		}
	}
}
