package recommender

import (
	"math"
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs/internal/requestfuzz"
	"faultlab/labs/internal/requesttest"
	"faultlab/nodes/designs/recommender"
	"faultlab/nodes/replicated"
	"faultlab/nodes/wire"
)

func FuzzRequests(f *testing.F) {
	// A report waits until a client has started its experiment.
	requestfuzz.Fuzz(f, requestfuzz.Design{Lab: Lab(), Waits: func(request, _ any) bool {
		_, isReport := request.(recommender.Report)
		return isReport
	}})
}

func TestMalformedRequestsAreRefused(t *testing.T) {
	c := requesttest.Start(t, Lab())
	experiment := func(name string, buckets int) recommender.Experiment {
		variants := []recommender.Variant{{Name: "a", Buckets: 1}, {Name: name, Buckets: buckets}}
		return recommender.Experiment{Name: "x", Variants: variants}
	}
	huge := worse()
	huge[0] = -math.MaxFloat64
	requesttest.Each[wire.Error](c, "a2", recommender.Log{}, recommender.Log{Region: recommender.Registry},
		recommender.Offer{Model: huge}, recommender.Seen{User: "A/" + strings.Repeat("x", 1023)},
		experiment("a", 1), experiment("b/c", 1), experiment("draw", 1))
	requesttest.Each[replicated.Refused](c, "a2", experiment("b", math.MaxInt), recommender.Report{})
	requesttest.Each[replicated.Done](c, "a2", experiment("b", 999))
}

func TestChecksDoNotPanicOnManualRequests(t *testing.T) {
	h := &history.History{Ops: []history.Op{
		{In: recommender.Experiment{}},
		{In: recommender.Click{User: "A/u1", Seen: 1}, Out: replicated.Refused{Why: recommender.NotShown}},
	}}
	requestedExperiments(h)
	(&facts{h: h}).refusals()
	newTastes().chance(number("A/u9999"), 1)
}
