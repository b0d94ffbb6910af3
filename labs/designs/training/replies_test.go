package training_test

import (
	"testing"
	"time"

	"faultlab/labs"
)

func TestChecksReadTheReplies(t *testing.T) {
	const admin = "only the nemesis sends the request, so the history has its fault window instead of its reply"
	calm := labs.Options{Seed: 1, Nemesis: []string{"none"}, Time: 30 * time.Second}
	trial.Replies(t, map[string]string{
		"at.loss": "it is the loss on one micro-batch, and only informative; G1 checks the loss of a checkpoint",

		"hand_over done": admin,
		"reseat done":    admin,
		"snapshot done":  admin,
	}, calm, labs.Options{Seed: 1, Time: 30 * time.Second})
}
