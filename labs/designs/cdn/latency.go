package cdn

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	"faultlab/nodes/designs/cdn"
)

// This file judges N8: latency, hit rates and traffic after the last fault.

const (
	settled     = 6 * time.Second            // the bounds apply from this long after the last heal
	nearAgain   = cdn.AvoidFor + time.Second // after the last heal, edges avoid no regional cache for longer than this
	refilled    = 10 * time.Second           // time that emptied caches are given to fill again
	fromEdge    = 2 * time.Millisecond
	fromCluster = 8 * time.Millisecond // for one part from the region's own regional cache
	fromCore    = 700 * time.Millisecond
	usualWrite  = 600 * time.Millisecond
	queuedWrite = 1500 * time.Millisecond // for a write that may wait for another publish of its object
	giveUpSlack = 5 * time.Millisecond

	edgeLeast = 400 // minimum share of gets that an edge answers from its cache, per mille
	coreMost  = 420 // maximum share of gets that the origin answers, per mille

	perOperation = 2 // budget of messages between nodes for each operation
)

func latencyStatement() string {
	return fmt.Sprintf("From %s after the last fault, at least %s of reads hit an edge cache, "+
		"and 99%% of those take at most %s. At most %s of reads go to the origin, and 95%% of those take at most %s. "+
		"90%% of regional cache hits for small objects take at most %s. 80%% of writes take at most %s. "+
		"Nodes stay within a budget of messages per second.",
		judging.Limit(settled), judging.Percent(edgeLeast), judging.Limit(fromEdge), judging.Percent(coreMost), judging.Limit(fromCore),
		judging.Limit(fromCluster), judging.Limit(usualWrite))
}

// perSecond returns the number of messages per second that nodes may exchange, in addition to those allowed for each
// operation.
func perSecond(t nodes.Topology) int {
	const (
		fetches = 402 // messages per second for cache misses and prefetches, beyond perOperation
		renewal = 6   // messages per lease renewal: a request, its reply, and a read index
	)
	renewals := int(time.Duration(len(cdn.Caches(t))) * time.Second / cdn.FollowEvery)
	return fetches + judging.Heartbeats(cdn.System(), t, cdn.Groups(t)) + renewal*renewals
}

// extraMessages returns the number of messages that an operation may cause in addition to perOperation.
func extraMessages(t nodes.Topology, op *history.Op) int {
	const (
		entry  = 8 // an append and a commit notice to each of two followers, and the replies
		notice = 4 // the notice of a change to one cache, and its confirmation
		miss   = 8 // a fetch from an edge through a regional cache to the origin, with a read index
	)
	if isWrite(op.In) {
		return 2*entry + len(cdn.Caches(t))*(notice+miss)
	}
	if gets(op.In) && !isGet(op) { // monitors and the first clients of a burst expect a miss
		return miss
	}
	return 0
}

// latency judges N8: the latencies, hit rates and message rate after the last fault. Reads have a separate latency
// bound for each tier that can answer them, so that a frequent tier does not hide a rare one.
func latency(f *facts) history.Result {
	of := func(class string, after time.Duration, perMille int, within func(op *history.Op) time.Duration) checker.Calm {
		return checker.Calm{Class: class, Within: within, PerMille: perMille, AtLeast: 5, After: after}
	}
	from := func(source string, within time.Duration) func(op *history.Op) time.Duration {
		return func(op *history.Op) time.Duration {
			in, out, ok := got(op)
			if !ok || out.From != source {
				return 0
			}
			large := func(h cdn.Header) bool { return h.Size > cdn.PartSize }
			if source == "cluster" && slices.ContainsFunc(f.headers(version{in.Name, out.Version}), large) {
				return 4*within + 2*farthest(f.t, op.Region) // two round trips to the regional cache that a hash selects
			}
			return within
		}
	}
	edges := of("reads from an edge cache", settled, 990, from("edge", fromEdge))
	edges.PerSecond, edges.PerOperation = perSecond(f.t), perOperation
	edges.Each = func(op *history.Op) int { return extraMessages(f.t, op) }
	return checker.All{
		checker.Func(func(*history.History) history.Result { return deadlines(f) }),
		checker.Func(hitRates),
		edges,
		judging.Supplementary(of("reads from a regional cache", nearAgain, 900, from("cluster", fromCluster))),
		of("reads from the origin", settled, 950, from("core", fromCore)),
		judging.Supplementary(of("publishes and purges", settled, 800, func(op *history.Op) time.Duration {
			if !isWrite(op.In) || invalid(op.In) {
				return 0
			}
			return usualWrite
		})),
	}.Check(f.h)
}

// deadlines checks the latency of requests while no fault is active. Each valid write must succeed within the duration
// queuedWrite. Each get that sets the field Wait must return within Wait plus giveUpSlack.
func deadlines(f *facts) history.Result {
	n := 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		within := queuedWrite
		if in, _ := op.In.(cdn.Get); in.Wait > 0 {
			within = time.Duration(in.Wait)*time.Millisecond + giveUpSlack
		} else if !isWrite(op.In) || invalid(op.In) {
			continue
		}
		if !f.faultFree(op.Call, op.Call+within) || op.Call+within > f.h.End || op.ClientFault != "" {
			continue
		}
		if n++; op.Return-op.Call > within || isWrite(op.In) && op.Outcome != history.OK {
			return history.Refuted([]int{i}, "%s did not complete within %s, although no fault was active", describe(op), judging.Seconds(within))
		}
	}
	return history.Passed("%s met their deadlines", plural.Count(n, "request"))
}

// hitRates checks the cache hit rates after recovery. Edge caches must answer at least 40% of the users' gets
// (edgeLeast). The origin must answer at most 42% of those gets (coreMost).
func hitRates(h *history.History) history.Result {
	from, all := map[string]int{}, 0
	for i := range h.Ops {
		op := &h.Ops[i]
		if _, out, ok := got(op); ok && isGet(op) && op.Phase == history.Recovery && op.Call > h.Healed+settled {
			from[out.From]++
			all++
		}
	}
	r := history.Passed("of %s after recovery, edge caches answered %d and the origin answered %d",
		plural.Count(all, "read"), from["edge"], from["core"])
	low := checker.BelowShare(from["edge"], all, edgeLeast) || checker.BelowShare(all-from["core"], all, 1000-coreMost)
	if all >= 500 && low && !coldCaches(h) {
		return history.Refuted(nil, "%s; edge caches must answer at least %s and the origin at most %s",
			r.Reason, judging.Percent(edgeLeast), judging.Percent(coreMost))
	}
	return judging.Enough(r, all, 300, "reads were answered after recovery")
}

// coldCaches reports whether the caches may still be filling in the recovery phase. Caches are emptied by a purge of
// all objects, or by power losses on a majority of the nodes. Such a fault counts only if it ended after
// h.Healed-refilled. A kill does not count, because the cache on disk survives it.
func coldCaches(h *history.History) bool {
	crashed := map[string]bool{}
	for _, w := range h.Windows {
		switch {
		case w.End+refilled <= h.Healed:
		case w.Form == purgeAll:
			return true
		case w.Took && w.Kind == "power-loss":
			for _, id := range w.Nodes {
				crashed[id] = true
			}
		}
	}
	return 2*len(crashed) > len(h.Members)
}

// farthest returns the longest round trip from a region to another one.
func farthest(t nodes.Topology, region string) (far time.Duration) {
	for _, r := range t.Regions() {
		if r != region {
			far = max(far, t.RoundTrip(nodes.Member{Region: region}, nodes.Member{Region: r}))
		}
	}
	return far
}
