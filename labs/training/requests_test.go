package training

import (
	"strings"
	"testing"

	"faultlab/labs/internal/requesttest"
	"faultlab/nodes/replicated"
	"faultlab/nodes/training"
	"faultlab/nodes/wire"
)

func TestSubmitRefusesReusedAndLongIDs(t *testing.T) {
	c := requesttest.Start(t, Lab())
	job := training.Submit{ID: "a", Steps: 1, Exchange: "ring"}
	requesttest.Want[training.Accepted](c, job)
	requesttest.Want[training.Accepted](c, job)
	job.Seed++
	requesttest.Want[replicated.Refused](c, job)
	job.ID = strings.Repeat("x", 1025)
	requesttest.Want[wire.Error](c, job)
}
