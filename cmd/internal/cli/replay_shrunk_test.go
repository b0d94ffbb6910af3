package cli

import (
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/nodes"
)

func TestShrunkRunThatNoLongerFailsIsReplayedWithFullLoad(t *testing.T) {
	t.Chdir(t.TempDir())
	failingFrom := func(operations int) labs.Lab {
		check := func(h *history.History) history.Result {
			if h.Healed < 3*time.Second || len(h.Ops) >= operations {
				return history.Refuted(nil, "planted")
			}
			return history.Passed("not planted")
		}
		l := register.Lab()
		l.Defaults.WarmUp = time.Second
		if operations > 0 { // a change of timing, after which the saved history still fails
			l.Defaults.WarmUp = 3 * time.Second
		}
		l.Guarantees = func(nodes.Topology) []labs.Guarantee {
			return []labs.Guarantee{{ID: "C1", Class: labs.ClassSafety, Checker: checker.Func(check)}}
		}
		return l
	}
	expect(t, failingFrom(0), "run register --nemesis none --time 1s", Failed)
	expect(t, failingFrom(0), "shrink", Failed, "0 operations", "!no operation succeeded")
	const replay = "replay store/latest --store replays"
	expect(t, failingFrom(0), replay, Failed, "the same bytes")
	expect(t, failingFrom(10), replay, Failed, "has the full load")
	expect(t, failingFrom(1e9), replay, Held, "has the full load")
	expect(t, failingFrom(1e9), replay+" --exact", Failed, "!has the full load")
}

func TestReplayOfShrunkRunWithAllRequestsDoesNotSuggestShrinking(t *testing.T) {
	t.Chdir(t.TempDir())
	l := register.Lab()
	expect(t, l, lostAck+" --seed 2", Failed)
	expect(t, l, "shrink --save a --budget 0", Failed, "shrunk in") // --save keeps all requests
	expect(t, l, "replay", Failed, "lab explain", "!lab shrink")
}
