package analytics

import (
	"math"
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs/internal/requestfuzz"
	"faultlab/labs/internal/requesttest"
	"faultlab/nodes/designs/analytics"
	"faultlab/nodes/replicated"
	"faultlab/nodes/wire"
)

func FuzzRequests(f *testing.F) {
	// A query waits until its window is closed, and a proof until a client has sent its query.
	requestfuzz.Fuzz(f, requestfuzz.Design{Lab: Lab(), Waits: func(_, reply any) bool {
		later, _ := reply.(replicated.NotNow)
		return later.Why == analytics.WhyOpen || later.Why == analytics.WhyNoEntry
	}})
}

func oneVisit(id string, bucket int) analytics.Events {
	return analytics.Events{ID: id, Events: []analytics.Event{{User: "A/ann", Metric: visits, Bucket: bucket}}}
}

func TestMalformedRequestsAreRefused(t *testing.T) {
	c := requesttest.Start(t, Lab())
	for _, region := range []string{"", "budget"} {
		requesttest.Each[wire.Error](c, "a2",
			analytics.Keys{Region: region}, analytics.Proof{Region: region}, analytics.Close{Region: region})
	}
	query := func(id string, window int) analytics.Ask {
		return analytics.Ask{ID: id, Consumer: "k", Metric: visits, Window: window, Regions: []string{"B"}, Epsilon: 4}
	}
	requesttest.Each[wire.Error](c, "a2", query("window 1", 1), query("q", 1000), query("q", math.MaxInt),
		oneVisit(strings.Repeat("x", 1025), 1), oneVisit("secret key: x", 1))
	requesttest.Each[replicated.NotNow](c, "a2", query("q", 2)) // the refusals did not use up the id
}

func TestReusedBatchIDIsRefused(t *testing.T) {
	c := requesttest.Start(t, Lab())
	requesttest.Each[analytics.Taken](c, "a1", oneVisit("a", 1))
	requesttest.Each[replicated.Refused](c, "a2", oneVisit("a", 2))
	requesttest.Each[analytics.Taken](c, "a3", oneVisit("a", 1))
}

func TestChecksDoNotPanicOnManualRequests(t *testing.T) {
	h := &history.History{Ops: []history.Op{
		{In: oneVisit("a", 99)},
		{In: oneVisit("a", 1), Out: analytics.Taken{Window: 1}},
		{In: analytics.Events{Events: []analytics.Event{{}}}},
	}}
	staysHome(factsOf(h))
}
