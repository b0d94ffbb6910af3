package byhand

import (
	"testing"
	"time"

	"faultlab/checker/history"
)

func TestSummarySeparatesFaultsRequestsAndLoad(t *testing.T) {
	manual := func(form string, from, to time.Duration) history.Window {
		return history.Window{Kind: "manual", Form: form, Start: from * time.Second, End: to * time.Second, Took: true}
	}
	partition := history.Window{Kind: "partition", Took: true}
	ops := []history.Op{
		{Call: 4 * time.Second, Phase: history.Safety},
		{Call: 70 * time.Second, Phase: history.Recovery},
		{Call: 90 * time.Second, Phase: history.Final},
	}
	for want, windows := range map[string][]history.Window{
		"": {partition, manual("drop", 4, 4), {Kind: "manual", Form: "request"}},
		"1 fault, 2 requests by hand, and 60 s of load that lab added": {
			manual("idle", 3, 10), partition, manual("request", 4, 4), manual("request", 5, 5),
		},
		"2 faults, 0 requests by hand, and 46 s of load that lab added": {
			partition, manual("hold", 5, 6), manual("idle", 10, 30), manual("idle", 15, 20),
		},
		"0 faults, 1 request by hand": {manual("idle", 3, 80), manual("request", 4, 4)},
	} {
		if got := Summary(&history.History{Ops: ops, Windows: windows}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
