package cdn

import (
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	"faultlab/nodes/cdn"
)

// This file judges what users see nothing of but time: caches that keep too little, ask too often, or have somebody wait for what
// nobody will say.

const (
	calmAfter     = 6 * time.Second  // since the last heal
	nearAfter     = 11 * time.Second // an edge leaves out a cluster that was silent for 10 s
	fromEdge      = 2 * time.Millisecond
	fromCluster   = 8 * time.Millisecond // beyond the way to it, there and back for the first part, and again for the others
	fromCore      = 700 * time.Millisecond
	changedWithin = 600 * time.Millisecond
	changedLate   = 1500 * time.Millisecond // where one has to wait for another
	leftWithin    = 5 * time.Millisecond
	perSecond     = 550 // messages between nodes: heartbeats, and what caches ask twice a second
	perOperation  = 2

	edgesLeast = 40 // of a hundred gets are answered by edges themselves
	coreMost   = 42 // and so many by the core
	aheadLeast = 50 << 10
	aheadAfter = 40 * time.Second // of faults and load

	refilled = 10 * time.Second // caches that were emptied less than this before the last heal are still filling in calm
)

// prompt judges N8, for each source of an answer by itself, so that a frequent one does not hide a rare one.
func prompt(t nodes.Topology, f *facts) checker.Checker {
	of := func(class string, after time.Duration, perMille int, within func(op *history.Op) time.Duration) checker.Checker {
		c := checker.Calm{Class: class, Within: within, PerMille: perMille, AtLeast: 5, After: after}
		if after == calmAfter { // later there is too little time to count messages
			c.PerSecond, c.PerOperation = perSecond, perOperation
		}
		return c
	}
	from := func(source string, within func(op *history.Op) time.Duration) func(op *history.Op) time.Duration {
		return func(op *history.Op) time.Duration {
			if _, out, ok := got(op); !ok || out.From != source {
				return 0
			}
			return within(op)
		}
	}
	return checker.All{
		checker.Func(func(*history.History) history.Result { return f.inTime() }),
		checker.Func(func(*history.History) history.Result { return shares(f) }),
		of("gets that an edge answers by itself", calmAfter, 990, from("edge", func(*history.Op) time.Duration { return fromEdge })),
		judging.Supplementary(of("gets that a cluster answers", nearAfter, 900, from("cluster", func(op *history.Op) time.Duration {
			in, out, _ := got(op)
			if v, _ := f.version(in.Name, out.Version); v.Size <= cdn.PartSize { // each region's cluster has these
				return fromCluster
			}
			return 4*fromCluster + 2*farthest(t, op.Region)
		}))),
		of("gets that the core answers", calmAfter, 950, from("core", func(*history.Op) time.Duration { return fromCore })),
		judging.Supplementary(of("changes", calmAfter, 800, func(op *history.Op) time.Duration {
			if _, gets := op.In.(cdn.Get); gets || senseless(op.In) {
				return 0
			}
			return changedWithin
		})),
	}
}

// inTime judges what is too rare for shares of a thousand.
func (f *facts) inTime() history.Result {
	n := 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		in, gets := op.In.(cdn.Get)
		within := changedLate
		if gets {
			within = time.Duration(in.Wait)*time.Millisecond + leftWithin
		}
		if gets && in.Wait == 0 || senseless(op.In) || !f.calm(op.Call, op.Call+within) || op.Call+within > f.h.End {
			continue
		}
		if n++; op.Return-op.Call > within || !gets && op.Outcome != history.OK {
			return history.Refuted([]int{i}, "nothing was wrong, and %s waited %s for an answer to %+v, where %s is promised", op.Client, op.Return-op.Call, op.In, within)
		}
	}
	return history.Passed("%d changes and users who do not wait were answered in time", n)
}

// shares wants caches to be of use.
func shares(f *facts) history.Result {
	from, all := map[string]int{}, 0
	for i := range f.h.Ops {
		if _, out, ok := got(&f.h.Ops[i]); ok && f.h.Ops[i].Phase == history.Recovery && f.h.Ops[i].Call > f.h.Healed+calmAfter {
			from[out.From]++
			all++
		}
	}
	sum, told := 0, map[string]int{} // bytes that edges fetched before anybody asked
	for i := range f.h.Events {
		e := &f.h.Events[i]
		b, ok := e.Event.(cdn.Holds)
		if !ok || !isEdge(e.Node) {
			continue
		}
		if b.Prefetched < told[e.Node] { // it has started again, and counts anew
			told[e.Node] = 0
		}
		sum += b.Prefetched - told[e.Node]
		told[e.Node] = b.Prefetched
	}
	if all >= 500 && f.h.Healed > aheadAfter && sum < aheadLeast {
		return history.Refuted(nil, "edges fetched %d bytes before anybody asked for them, and %d are promised", sum, aheadLeast)
	}
	emptied := slices.ContainsFunc(f.h.Windows, func(w history.Window) bool { return w.Form == "purge-all" && w.End+refilled > f.h.Healed })
	if all >= 500 && !emptied && (100*from["edge"] < edgesLeast*all || 100*from["core"] > coreMost*all) {
		return history.Refuted(nil, "of %d gets in calm edges answered %d by themselves, and the core %d", all, from["edge"], from["core"])
	}
	return judging.Enough(history.Passed("of %d gets in calm edges answered %d by themselves, and the core %d", all, from["edge"], from["core"]), all, 300, "gets came in calm")
}

// farthest is the round trip from a region to the one that is farthest from it.
func farthest(t nodes.Topology, region string) (far time.Duration) {
	for _, r := range t.Regions() {
		if r != region {
			far = max(far, t.RoundTrip(nodes.Member{Region: region}, nodes.Member{Region: r}))
		}
	}
	return far
}
