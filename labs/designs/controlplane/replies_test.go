package controlplane_test

import (
	"testing"
	"time"

	"faultlab/labs"
)

func TestChecksReadTheReplies(t *testing.T) {
	const admin = "only the nemesis sends the request, so the history has its fault window instead of its reply"
	calm := labs.Options{Seed: 1, Nemesis: []string{"none"}, Time: 30 * time.Second}
	trial.Replies(t, map[string]string{
		"seen.regions[].serial": "only controllers read it, and clients get 0",
		"seen.regions[].watts":  "it is only informative; no decision depends on it",

		"drain done":     admin,
		"drill done":     admin,
		"hand_over done": admin,
		"reseat done":    admin,
		"snapshot done":  admin,
		"switch done":    admin,
		"wear done":      admin,
	}, calm, labs.Options{Seed: 1, Time: 30 * time.Second})
}
