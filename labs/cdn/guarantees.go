package cdn

import (
	"cmp"
	"fmt"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/standard"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cdn"
)

// The longest times for which an edge may serve a copy after it last reached the core.
var (
	freshFor = withDrift(cdn.Lease)
	staleFor = withDrift(cdn.Lease + cdn.Stale)
)

// withDrift returns how long d may last on a clock that is 10% slow, rounded up to a whole second.
func withDrift(d time.Duration) time.Duration {
	return (d*11/10 + time.Second - 1).Truncate(time.Second)
}

func guarantees(t nodes.Topology) []labs.Guarantee {
	known := &labs.Facts[*facts]{Of: func(h *history.History) *facts { return factsOf(t, h) }}
	claims := []labs.Guarantee{
		{
			ID: "N1", Name: "fresh-is-linearizable", Exercised: clocksHold, Checker: known.Judge(linearizable),
			Statement: "For each object, publishes and the gets that are answered as fresh are linearizable across all edges.",
		}, {
			ID: "N2", Name: "purge-is-final", Exercised: clocksHold, Checker: known.Judge(purgesAreFinal),
			Statement: "A get that starts after a purge was acknowledged never returns a copy from before the purge, not even as stale.",
		}, {
			ID: "N3", Name: "right-bytes", Checker: known.Judge(rightBytes),
			Statement: "Every reply has the requested bytes of one published version, in the requested language and for the requesting user.",
		}, {
			ID: "N6", Name: "stale-is-bounded", Checker: known.Judge(staleIsBounded),
			Exercised: func(s nemesis.Schedule) string { return cmp.Or(clocksHold(s), keepsFromCore(s)) },
			Statement: fmt.Sprintf("Staleness is bounded: replies are marked stale after %s without the core, "+
				"and never show a version that was replaced over %s earlier.", judging.Limit(freshFor), judging.Limit(staleFor)),
		}, {
			ID: "N9", Name: "refused-with-cause", Checker: known.Judge(rejections),
			Statement: "A request is refused if and only if it is invalid or reads an object that does not exist.",
		}, {
			ID: "N14", Name: "gets-are-answered", Checker: known.Judge(getsAreAnswered),
			Statement: "While no fault is active, every get is answered, even if another client gives up waiting for the same object.",
		},
	}
	checks := []labs.Guarantee{
		{
			ID: "N4", Name: "one-fetch", Inside: true, Checker: known.Judge(oneFetch),
			Statement: "While no fault is active, a cluster fetches each part of a version from the core once, " +
				"and that fetch answers all gets that wait for it.",
		}, {
			ID: "N5", Name: "bounded-store", Inside: true, Checker: known.Judge(boundedStore),
			Statement: fmt.Sprintf("An edge stays within its memory and disk sizes, and prefetches at most %s of the bytes that it fetches.",
				judging.Percent(1000/cdn.PrefetchShare)),
		},
		labs.SameStates("N7", "same-states"),
		{ID: "N8", Name: "prompt-in-calm", Timed: true, Checker: known.Judge(latency), Statement: latencyStatement()},
		{
			ID: "N15", Name: "publishes-around-cut", Timed: true, Exercised: labs.CutsRegion, Checker: known.Judge(publishesAroundCut),
			Statement: fmt.Sprintf("While one region is cut off, no publish succeeds inside it. "+
				"Publishes elsewhere succeed within %s, unless messages are delayed.", judging.Limit(publishWithin(t))),
		}, {
			ID: "N16", Name: "no-herd", Inside: true, Checker: known.Judge(noHerd),
			Statement: fmt.Sprintf("After the last heal, the core serves a part of a version no more often within %s than there are clusters.",
				judging.Limit(herdWithin)),
		},
	}
	groups := cdn.Groups(t)
	checks = append(checks,
		standard.Raft(t, groups, standard.RaftIDs{Elections: "N10", Votes: "N11", Operations: "N12", KeepUp: "N13"})...)
	checks = append(checks, standard.CleansUp("every core node is a voter again.", standard.MissingVoters(groups)))
	return standard.Tiered(append(claims, availability(t, known)...), checks)
}

// clocksHold returns why a lease may outlast its time in this schedule. A pause stops the lease's timer, and a clock that
// is set back during the pause, or shortly before, also hides the expiry from the wall clock.
func clocksHold(s nemesis.Schedule) string {
	for _, p := range s {
		for _, c := range s {
			overlap := c.At < p.At+p.For && c.At+c.For > p.At-cdn.Lease-cdn.Stale
			if overlap && judging.Pauses.Has(p.Kind) && judging.SkewsClocks.Has(c.Kind) {
				return "a clock may be set back while its node is paused, or shortly before"
			}
		}
	}
	return ""
}

// keepsFromCore returns why no edge serves stale copies in this schedule; "" if one may.
func keepsFromCore(s nemesis.Schedule) string {
	if labs.CutsRegion(s) != "" && killsCore(s) != "" {
		return "no fault of this run cuts off a region or stops all core nodes"
	}
	return ""
}

var killsCore = labs.Lacks("no fault of this run stops all core nodes", func(f nemesis.Fault) bool {
	return f.Role == core.Role && judging.Crashes.Has(f.Kind)
})
