package cdn

import (
	"fmt"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/standard"
	"faultlab/nodes"
	"faultlab/nodes/designs/cdn"
)

const (
	heldFor   = 5 * time.Second // an edge is assumed to keep a part for this long after serving it
	spreadFor = 3 * time.Second // a change is assumed to reach all caches within this time
)

// availability returns the guarantees of availability under faults (A1 to A3) and of recovery (R1).
func availability(t nodes.Topology, known *labs.Facts[*facts]) []labs.Guarantee {
	gets := standard.Requests{Name: "reads", Of: standard.Matching(isGet), Deadline: deadline}
	outside, withWrites := gets, gets
	outside.Name = "reads outside the partitioned region"
	withWrites.Writes = writeKinds

	failover := judging.Failover(t)
	elsewhere := standard.RegionCut(t, "A2", "available-around-cut",
		fmt.Sprintf("other regions answer 99%% of reads after %s. The isolated region answers 99%% of reads of "+
			"recently served content for %s.",
			judging.Limit(failover), judging.Limit(cdn.Stale)), outside, standard.Outside)
	elsewhere.Settle, elsewhere.Least = failover, 2*time.Second
	elsewhere.Scope = standard.CutOrJustHealed
	cut := elsewhere.Guarantee()
	cut.Checker = known.Judge(func(f *facts) history.Result {
		if inside := servesCopies(f, true); inside.Verdict == history.Fail {
			return inside
		}
		// Clients inside the region mostly wait for cache misses, so they send too few reads to decide a pass.
		return elsewhere.Check(f.h)
	})
	return []labs.Guarantee{
		standard.OneNodeDown(t, gets).Guarantee(),
		cut,
		{
			ID: "A3", Name: "available-without-core", Exercised: killsCore, Timed: true,
			Statement: fmt.Sprintf("For %s after all origin nodes go down, an edge cache answers 99%% of reads of "+
				"unchanged content that it recently served.", judging.Limit(cdn.Stale)),
			Checker: known.Judge(func(f *facts) history.Result { return servesCopies(f, false) }),
		},
		standard.Recovery{Requests: withWrites}.Guarantee(),
	}
}

// alone reports whether the outage o was the only fault in an interval. The interval starts one failover time (3 s by
// default) before the outage, and the parameter until is its end. Clock skew and a resized disk count as faults here,
// because leases and cached copies depend on the clock and the disk.
func (f *facts) alone(o outage, until time.Duration) bool {
	other := func(w history.Window) bool {
		same := w.Kind == o.Kind && w.Form == o.Form && w.Surely().Start == o.Start
		return !same && (w.Form == resize || !judging.Administers.Has(w.Kind))
	}
	return judging.FaultFree{
		Of: judging.Harmful | judging.SkewsClocks | judging.Administers, Only: other, Grace: judging.Failover(f.t),
	}.Between(f.h, o.Start, until)
}

// publishWithin returns the time limit for a publish during a partition: an election, plus the new leader's wait for
// all leases to expire.
func publishWithin(t nodes.Topology) time.Duration { return judging.Failover(t) + freshFor }

func publishesAroundCut(f *facts) history.Result {
	n, within := 0, publishWithin(f.t)
	for _, o := range f.outages() {
		for i := range f.h.Ops {
			op := &f.h.Ops[i]
			if _, publishes := op.In.(cdn.Publish); !publishes || invalid(op.In) || o.region == "" || op.Call < o.Start {
				continue
			}
			due := op.Call + within
			switch {
			case o.affects(op):
				if op.Outcome == history.OK && op.Return < o.End {
					return history.Refuted([]int{i}, "%s succeeded, although region %s was cut off", describe(op), o.region)
				}
			case due < o.End && f.alone(o, due) && !judging.Reordered(f.h, o.Start, due):
				if n++; op.Outcome != history.OK || op.Return > due {
					return history.Refuted([]int{i}, "%s did not succeed within %s, although only region %s was cut off",
						describe(op), judging.Limit(within), o.region)
				}
			}
		}
	}
	r := history.Passed("%s outside the partitioned region succeeded in time", plural.Count(n, "publish"))
	return judging.EnoughInFault(r, n, 1, "publishes started early enough in a partition to be checked")
}

// servesCopies checks that edges keep serving cached content while they cannot reach the origin. They must answer at
// least 99% of the gets for recently served, unchanged content. If the parameter cut is true, the check covers
// partitions that isolate a region (A2). Otherwise it covers outages of all origin nodes (A3).
func servesCopies(f *facts, cut bool) history.Result {
	var missed []int
	total := 0
	for _, o := range f.outages() {
		if cut != (o.region != "") || !f.alone(o, min(o.End, o.Start+cdn.Stale)) {
			continue
		}
		for _, op := range f.cachedGets(o) {
			if total++; op.Outcome != history.OK {
				missed = append(missed, op.Index)
			}
		}
	}
	served := total - len(missed)
	if checker.BelowShare(served, total, 990) {
		return history.Refuted(missed[:1], "while the origin was unreachable, edge caches answered only %d of %s of "+
			"cached content. The first to fail was %s",
			served, plural.Count(total, "read"), describe(&f.h.Ops[missed[0]]))
	}
	r := history.Passed("while the origin was unreachable, edge caches answered %d of %d reads of cached content",
		served, total)
	return judging.EnoughInFault(r, total, 20, "reads requested cached content while the origin was unreachable")
}

// cachedGets returns the gets that an edge should answer from its cache during the outage o. Such a get starts at most
// cdn.Stale after the start of the outage, and reads only unchanged parts. The same edge must have served those parts
// within the duration heldFor before the outage.
func (f *facts) cachedGets(o outage) (ops []*history.Op) {
	type part struct {
		node, name, lang string
		number           int
	}
	held := map[part]bool{}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		in, gets := op.In.(cdn.Get)
		if !gets || op.Call <= o.Start-heldFor || op.Call > o.Start+cdn.Stale {
			continue
		}
		if invalid(in) || !o.affects(op) || cdn.Founded(in.Name).Private {
			continue
		}
		from, to := 0, 0
		if len(in.Range) > 0 {
			from = in.Range[0] / cdn.PartSize
			to = max(from, min(in.Range[1], cdn.MostSize-1)/cdn.PartSize) // a range may end beyond the largest body
		}
		cached := true
		for n := from; n <= to; n++ {
			p := part{op.Node, in.Name, in.Lang, n}
			if _, ok := op.Out.(cdn.Object); ok && op.Return < o.Start {
				held[p] = true
			}
			cached = cached && held[p]
		}
		during := op.Call >= o.Start && op.Call+deadline <= o.End
		if cached && during && isGet(op) && !f.mayChange(in.Name, o.Start-heldFor-spreadFor, op.Return) {
			ops = append(ops, op)
		}
	}
	return ops
}

// writeKinds returns the categories in which the availability checks count a valid publish or purge, or nil for any
// other operation. Such a write must be acknowledged, and not merely answered.
var writeKinds = judging.Writes(func(in any) bool { return isWrite(in) && !invalid(in) })
