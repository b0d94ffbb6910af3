package training

import (
	"strings"
	"testing"

	"faultlab/labs/internal/requestfuzz"
	"faultlab/labs/internal/requesttest"
	"faultlab/nodes/designs/training"
	"faultlab/nodes/replicated"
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

func TestImpossibleReadOfWeightsIsRefused(t *testing.T) {
	c := requesttest.Start(t, Lab())
	requesttest.Want[wire.Error](c, training.Weights{Job: "j1"})
	c.Node = "sx"
	requesttest.Want[replicated.Refused](c, training.Weights{Job: "1"})
}

func FuzzRequests(f *testing.F) {
	requestfuzz.Fuzz(f, requestfuzz.Design{Lab: Lab(), Waits: func(request, reply any) bool {
		switch request.(type) {
		case training.Next, training.Weights: // a job has no checkpoint until it has been submitted and has run
			_, waits := reply.(replicated.NotNow)
			return waits
		}
		return false
	}})
}
