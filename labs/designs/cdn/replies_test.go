package cdn_test

import (
	"testing"
	"time"

	"faultlab/labs"
	"faultlab/labs/labstest"
)

func TestChecksReadTheReplies(t *testing.T) {
	const admin = "only the nemesis sends the request, so the history has its fault window instead of its reply"
	calm := labs.Options{Seed: 1, Nemesis: []string{"none"}, Time: 30 * time.Second}
	noCore := labs.Options{Seed: 1, Plan: labstest.Plan(t, "no-core"), Time: 25 * time.Second}
	trial.Replies(t, map[string]string{
		"drain done":     admin,
		"hand_over done": admin,
		"reseat done":    admin,
		"resize done":    admin,
		"snapshot done":  admin,
	}, calm, noCore, labs.Options{Seed: 1, Time: 30 * time.Second})
}
