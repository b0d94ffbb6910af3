package identity_test

import (
	"testing"
	"time"

	"faultlab/labs"
)

func TestChecksReadTheReplies(t *testing.T) {
	const admin = "only the nemesis sends the request, so the history has its fault window instead of its reply"
	calm := labs.Options{Seed: 1, Nemesis: []string{"none"}, Time: 30 * time.Second}
	trial.Replies(t, map[string]string{
		"hand_over done": admin,
		"reseat done":    admin,
		"rotate done":    admin,
		"snapshot done":  admin,
	}, calm, labs.Options{Seed: 1, Time: 30 * time.Second})
}
