package multimaster_test

import (
	"testing"
	"time"

	"faultlab/labs"
)

func TestChecksReadTheReplies(t *testing.T) {
	trial.Replies(t, map[string]string{
		"txn_aborted.reason": "it is for people; a client acts on the field cause",
	}, labs.Options{Seed: 1, Time: 10 * time.Second})
}
