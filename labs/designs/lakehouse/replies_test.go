package lakehouse_test

import (
	"testing"
	"time"

	"faultlab/labs"
)

func TestChecksReadTheReplies(t *testing.T) {
	const admin = "only the nemesis sends the request, so the history has its fault window instead of its reply"
	calm := labs.Options{Seed: 1, Nemesis: []string{"none"}, Time: 30 * time.Second}
	trial.Replies(t, map[string]string{
		"listed.objects[].commit": "it only helps a person to trace an object; T7 checks the names",
		"listed.objects[].size":   "it is only informative; T7 checks the names",

		"compact not_yet": admin,
		"cool done":       admin,
		"expire done":     admin,
		"hand_over done":  admin,
		"reseat done":     admin,
		"snapshot done":   admin,
		"sweep done":      admin,
	}, calm, labs.Options{Seed: 1, Time: 30 * time.Second})
}
