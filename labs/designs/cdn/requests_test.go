package cdn

import (
	"math"
	"strings"
	"testing"

	"faultlab/labs/internal/requestfuzz"
	"faultlab/labs/internal/requesttest"
	"faultlab/nodes"
	"faultlab/nodes/designs/cdn"
	"faultlab/nodes/replicated"
	"faultlab/nodes/wire"
)

func TestReusedIDIsRefused(t *testing.T) {
	c := requesttest.Start(t, Lab())
	for range 2 {
		requesttest.Want[cdn.Published](c, cdn.Publish{ID: "a", Name: "x", Size: 1})
		requesttest.Want[cdn.Purged](c, cdn.Purge{ID: "b", Name: "x"})
		for _, id := range []string{"a", "b"} {
			requesttest.Want[replicated.Refused](c, cdn.Publish{ID: id, Name: "x", Size: 2})
			requesttest.Want[replicated.Refused](c, cdn.Purge{ID: id, All: true})
		}
	}
	requesttest.Want[replicated.Refused](c, cdn.Publish{ID: "c", Name: "x", Size: 1}, cdn.Purge{ID: "c", All: true})
}

func TestGetHandlesExtremeNumbersAndMultibyteNames(t *testing.T) {
	c := requesttest.Start(t, Lab())
	name := strings.Repeat("€", 30)
	requesttest.Want[cdn.Published](c, cdn.Publish{ID: "a", Name: name, Size: cdn.MostSize})
	for _, from := range []int{0, cdn.MostSize - 1, cdn.MostSize, math.MaxInt} {
		get := cdn.Get{Name: name, Range: []int{from, math.MaxInt}, Wait: math.MaxInt}
		body := requesttest.Want[cdn.Object](c, get).Body
		if want := requested(get, cdn.Header{Version: 1, Size: cdn.MostSize}); body != want {
			t.Errorf("get from byte %d returned the wrong body: %s", from, difference(body, want))
		}
	}
}

func TestLongFieldsAreRefused(t *testing.T) {
	c := requesttest.Start(t, Lab())
	requesttest.Want[wire.Error](c, cdn.Publish{ID: "a", Name: "x", Size: 1, Tags: make([]string, 257)})
	requesttest.Want[wire.Error](c, cdn.Get{Name: "n1", Lang: strings.Repeat("x", 1025)})
}

func TestOnlyEdgesServeGets(t *testing.T) {
	c := requesttest.Start(t, Lab())
	c.Node = "a3"
	requesttest.Want[wire.Error](c, cdn.Get{Name: "n1"})
}

func TestEdgeUsesOriginIfAllRegionalCachesAreDrained(t *testing.T) {
	c := requesttest.Start(t, Lab())
	for _, id := range []nodes.ID{"a3", "b3", "c3"} {
		c.Node = id
		requesttest.Want[replicated.Done](c, cdn.Drain{})
	}
	c.Node = "a1"
	requesttest.Want[cdn.Object](c, cdn.Get{Name: "n1"})
}

func FuzzRequests(f *testing.F) {
	requestfuzz.Fuzz(f, requestfuzz.Design{Lab: Lab(), Waits: func(request, _ any) bool {
		get, _ := request.(cdn.Get)
		return get.Wait > 0 && get.Wait < 1000 // the user's own timeout may be shorter than a fetch from the origin
	}})
}

func TestPurgeOfAllObjectsIsValid(t *testing.T) {
	if invalid(cdn.Purge{ID: "a", All: true}) {
		t.Error("a purge of all objects counts as invalid, want valid")
	}
	if !invalid(cdn.Purge{All: true}) || !invalid(cdn.Purge{ID: "a"}) {
		t.Error("a purge without an id or a target counts as valid, want invalid")
	}
}
