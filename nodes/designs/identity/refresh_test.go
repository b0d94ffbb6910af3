package identity

import (
	"testing"

	"faultlab/nodes"
)

type noProbes struct{ nodes.Env }

func (noProbes) Reached(string) {}

func TestDelayedAttemptOfAnOldRefreshIsNoTheft(t *testing.T) {
	for request, wantEnded := range map[string]bool{"first": false, "stolen": true} {
		s := newState("A", "")
		s.Eras = []era{{Ended: map[string]bool{}}} // no stored replies, as after their key was dropped
		s.Sessions["A1"] = session{Refreshed: 1}
		refresh := func(id, token string) string {
			return s.refresh(noProbes{}, order{ID: id, Token: &Token{RefreshToken: token}}).Refresh
		}
		old := s.Sessions["A1"].token("A1", 1)
		refresh("second", refresh("first", old))
		if token := refresh(request, old); token != "" || s.ended("A1") != wantEnded {
			t.Errorf("request %s: got refresh token %q and session ended = %v, want no token, and an end only after a theft", request, token, s.ended("A1"))
		}
	}
}
