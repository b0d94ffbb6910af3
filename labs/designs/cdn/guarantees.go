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
	"faultlab/nodes/designs/cdn"
)

// The longest times for which an edge may serve a copy, as fresh and as stale, after it last reached the origin.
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
			Statement: "For each object, publishes and reads are linearizable across all edge caches, " +
				"except for replies that are marked as stale.",
		}, {
			ID: "N2", Name: "purge-is-final", Exercised: clocksHold, Checker: known.Judge(purgesAreFinal),
			Statement: "A read that starts after a purge was acknowledged never returns a copy cached before the " +
				"purge, even in a reply marked as stale.",
		}, {
			ID: "N3", Name: "right-bytes", Checker: known.Judge(rightBytes),
			Statement: "Every reply has the requested bytes of one published version, in the requested language and for the requesting user.",
		}, {
			ID: "N6", Name: "stale-is-bounded", Checker: known.Judge(staleIsBounded),
			Exercised: func(s nemesis.Schedule) string { return cmp.Or(clocksHold(s), keepsFromCore(s)) },
			Statement: fmt.Sprintf("An edge cache marks replies as stale within %s of losing contact with the "+
				"origin. It never serves a version that was replaced over %s earlier.",
				judging.Limit(freshFor), judging.Limit(staleFor)),
		}, {
			ID: "N9", Name: "refused-with-cause", Checker: known.Judge(rejections),
			Statement: "A request is refused if and only if it is invalid or reads an object that does not exist.",
		}, {
			ID: "N14", Name: "gets-are-answered", Checker: known.Judge(getsAreAnswered),
			Statement: "While no fault is active, every read is answered, even if another client gives up waiting " +
				"for the same object. The built-in nodes then mark no reply as stale.",
		}, {
			ID: "N15", Name: "publishes-around-cut", Timed: true, Exercised: labs.CutsRegion, Checker: known.Judge(publishesAroundCut),
			Statement: fmt.Sprintf("While one region is cut off, no publish succeeds inside it. "+
				"Publishes elsewhere succeed within %s, unless messages are delayed.", judging.Limit(publishWithin(t))),
		},
	}
	checks := []labs.Guarantee{
		{
			ID: "N4", Name: "one-fetch", Inside: true, Checker: known.Judge(oneFetch),
			Statement: "While no fault is active, a regional cache fetches each chunk of an object version from the " +
				"origin only once. That fetch answers all reads that wait for the chunk.",
		}, {
			ID: "N5", Name: "bounded-store", Inside: true, Checker: known.Judge(boundedStore),
			Statement: fmt.Sprintf("An edge cache stays within its memory and disk limits. "+
				"Prefetching accounts for at most %s of the bytes that it fetches.",
				judging.Percent(1000/cdn.PrefetchShare)),
		},
		labs.SameStates("N7", "same-states"),
		{ID: "N8", Name: "prompt-in-calm", Timed: true, Checker: known.Judge(latency), Statement: latencyStatement()},
		{
			ID: "N16", Name: "no-herd", Inside: true, Checker: known.Judge(noHerd),
			Statement: fmt.Sprintf("Recovery causes no thundering herd. After the last fault, "+
				"the number of times that the origin serves the same chunk within %s is at most the number of "+
				"regional caches.", judging.Limit(herdWithin)),
		},
	}
	groups := cdn.Groups(t)
	checks = append(checks,
		standard.Raft(t, groups, standard.RaftIDs{Elections: "N10", Votes: "N11", Operations: "N12", KeepUp: "N13"})...)
	checks = append(checks, standard.CleansUp("every origin node is a Raft voter again.",
		standard.MissingVoters(groups)), standard.GroupsCommit(groups))
	return standard.Tiered(append(claims, availability(t, known)...), checks)
}

// clocksHold returns the reason why a lease may expire too late under the fault schedule s. It returns "" if no lease
// can expire too late. A lease expires late only if both its timer and the wall clock miss the expiry. A pause stops
// the timer. The wall clock misses the expiry if it is set back during the pause, or up to cdn.Lease + cdn.Stale before
// the pause.
func clocksHold(s nemesis.Schedule) string {
	for _, p := range s {
		for _, c := range s {
			overlap := c.At < p.At+p.For && c.At+c.For > p.At-cdn.Lease-cdn.Stale
			if overlap && judging.Pauses.Has(p.Kind) && judging.SkewsClocks.Has(c.Kind) {
				return "a node's clock may be set back during or shortly before a pause, " +
					"which can hide the expiry of its lease"
			}
		}
	}
	return ""
}

// keepsFromCore returns "" if the fault schedule s cuts off a region or stops all origin nodes. Otherwise it returns a
// message that explains why no stale replies are expected.
func keepsFromCore(s nemesis.Schedule) string {
	if labs.CutsRegion(s) != "" && killsCore(s) != "" {
		return "no fault of this run cuts off a region or stops all origin nodes"
	}
	return ""
}

var killsCore = labs.Lacks("no fault of this run stops all origin nodes", func(f nemesis.Fault) bool {
	return f.Role == core.Role && judging.Crashes.Has(f.Kind)
})
