package lakehouse

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/standard"
	"faultlab/nemesis"
	"faultlab/nodes"
)

import l "faultlab/nodes/designs/lakehouse"

// available returns the guarantees of availability and recovery.
func available(t nodes.Topology, known *labs.Facts[*facts]) []labs.Guarantee {
	requests := standard.Requests{Name: "requests", Writes: writeKinds, Deadline: deadline}

	outside := standard.Requests{Name: "requests from regions that are not cut off",
		Writes: writeKinds, Deadline: deadline, AtLeast: 20}
	cut := standard.RegionCut(t, "A2", "available-around-cut",
		"99% of requests from other regions are answered, starting "+
			judging.Limit(judging.Failover(t))+" after the partition begins. "+
			"The query engine in the isolated region commits nothing.", outside, standard.Outside)
	cut.Scope, cut.Settle, cut.Least = standard.CutOrJustHealed, judging.Failover(t), 2*time.Second
	long := cut.Settle + deadline + cut.Least + 500*time.Millisecond
	cut.Exercised = alone("cuts off a region", long, func(f nemesis.Fault) bool { return f.Is("partition:region") })
	around := cut.Guarantee()
	around.Timed, around.Checker = true, checker.Func(func(h *history.History) history.Result {
		if r := noCommitInside(h); r.Verdict == history.Fail {
			return r
		}
		return cut.Check(h)
	})

	return []labs.Guarantee{
		standard.OneNodeDown(t, requests).Guarantee(),
		around,
		{
			ID: "A3", Name: "available-without-catalog",
			Statement: fmt.Sprintf("Without the catalog, a query engine still answers 95%% of queries within %s, "+
				"if they read an unexpired snapshot that the engine served in the last %s.", judging.Limit(queryWait), judging.Limit(cachedFor)),
			Under: labs.SafetyFaults, Timed: true, Exercised: losesCatalog, Checker: known.Judge(servesCached),
		},
		standard.Recovery{Requests: requests, Pairs: func(op *history.Op) []string {
			if isReadOnly(op.In) {
				return []string{"queries in " + op.Region}
			}
			return []string{"commits in " + op.Region}
		}}.Guarantee(),
	}
}

const (
	grace     = 3 * time.Second  // time after another fault in which that fault may still have an effect
	cachedFor = 10 * time.Second // time for which an engine must be able to serve a snapshot again
)

var losesCatalog = alone("separates an engine from the catalog", 7*time.Second, func(f nemesis.Fault) bool {
	return f.Is("partition:region") || f.Role == catalog.Role && judging.Crashes.Has(f.Kind)
})

// alone returns a [labs.Guarantee.Exercised] function that requires a suitable fault in the schedule. The fault must
// satisfy the given predicate, and must last for at least the given duration. No other harmful fault may be active during
// that fault or in the grace period before it. The first argument describes the fault for the verdict's reason, as in
// "cuts off a region".
func alone(does string, least time.Duration, is func(nemesis.Fault) bool) func(nemesis.Schedule) string {
	return func(s nemesis.Schedule) string {
		for i, f := range s {
			if is(f) && f.For >= least && !slices.ContainsFunc(slices.Concat(s[:i], s[i+1:]), func(o nemesis.Fault) bool {
				return judging.Harmful.Has(o.Kind) && o.At < f.At+f.For && o.At+o.For+grace > f.At
			}) {
				return ""
			}
		}
		return fmt.Sprintf("no fault of this run %s for %s while no other fault is active", does, judging.Limit(least))
	}
}

// noCommitInside fails if an engine commits while its region is cut off.
func noCommitInside(h *history.History) history.Result {
	for _, w := range h.Windows {
		region, cut := labs.CutOff(h.Members, w)
		if !cut || !w.Took {
			continue
		}
		w = w.Surely()
		for i := range h.Ops {
			op := &h.Ops[i]
			if _, done := op.Out.(l.Committed); done && regionOf(h.Members, op.Node) == region && op.Call > w.Start && op.Return < w.End {
				return history.Refuted([]int{i}, "%s was acknowledged by engine %s while region %s was cut off", describe(op), op.Node, region)
			}
		}
	}
	return history.Passed("no query engine committed while it was cut off")
}

// duringOutage returns the operations that were sent to an engine while it could not reach the catalog. It considers only
// outages during which no other fault was active. It skips operations at the start of an outage, for the duration given
// by the argument. It also skips operations whose timeout extends beyond the end of the outage.
func (f *facts) duringOutage(settle time.Duration) (ops []*history.Op) {
	for _, w := range f.h.Windows {
		region, without := withoutCatalog(f.h.Members, w)
		others := judging.FaultFree{Of: judging.Harmful, Grace: grace, Only: func(o history.Window) bool {
			return o.Start != w.Start || o.Kind != w.Kind || !slices.Equal(o.Nodes, w.Nodes)
		}}
		if !without || !w.Took || !others.Between(f.h, w.Start, w.End) {
			continue
		}
		sure := w.Surely()
		for i := range f.h.Ops {
			op := &f.h.Ops[i]
			if op.Call >= sure.Start+settle && op.Call+waitFor(op.In) <= sure.End && (region == "" || op.Region == region) {
				ops = append(ops, op)
			}
		}
	}
	return ops
}

// servesCached checks A3: an engine that cannot reach the catalog must still answer 95% of the queries on cached
// snapshots. A snapshot counts as cached for the duration cachedFor after the engine has answered a query on it.
func servesCached(f *facts) history.Result {
	queries := 0
	var missed []*history.Op
	for _, op := range f.duringOutage(0) {
		in, _ := op.In.(l.SQL)
		engine := engineOf(f.h.Members, op.Region)
		cached := in.At > 0 && slices.ContainsFunc(f.h.Ops[:op.Index], func(o history.Op) bool {
			out, _ := o.Out.(l.Rows)
			return out.At == in.At && o.Node == engine && o.Return < op.Call && op.Call < o.Return+cachedFor
		})
		if !cached || !f.mustBeKept(op) {
			continue
		}
		if queries++; !labs.Answered(op) || op.Return > op.Call+queryWait {
			missed = append(missed, op)
		}
	}
	if checker.BelowShare(queries-len(missed), queries, 950) {
		return history.Refuted([]int{missed[0].Index}, "while the catalog was unreachable, "+
			"%d of %d queries on recently served snapshots were not answered in time, such as %s",
			len(missed), queries, describe(missed[0]))
	}
	r := history.Passed("%d of %d queries on recently served snapshots were answered while the catalog was unreachable",
		queries-len(missed), queries)
	return judging.EnoughInFault(r, queries, 5,
		"queries on recently served snapshots were made while the catalog was unreachable")
}

// reportsOutage checks T17: an engine that cannot reach the catalog must reply to 99% of requests before the client's
// timeout. An error counts as a reply.
func reportsOutage(f *facts) history.Result {
	ops := f.duringOutage(time.Second)
	late := slices.DeleteFunc(slices.Clone(ops), func(op *history.Op) bool { return op.Return <= op.Call+waitFor(op.In) })
	if checker.BelowShare(len(ops)-len(late), len(ops), 990) {
		return history.Refuted([]int{late[0].Index}, "while the catalog was unreachable, %d of %d requests got no reply in time, such as %s",
			len(late), len(ops), describe(late[0]))
	}
	r := history.Passed("%d of %d requests got a reply in time while the catalog was unreachable",
		len(ops)-len(late), len(ops))
	return judging.EnoughInFault(r, len(ops), 1, "requests were made while the catalog was unreachable")
}

func regionOf(members []history.Member, id string) string {
	return members[slices.IndexFunc(members, func(m history.Member) bool { return m.ID == id })].Region
}

// withoutCatalog reports whether a fault separates engines from the catalog. region is the region that is cut off, or
// "" if the whole catalog is down.
func withoutCatalog(members []history.Member, w history.Window) (region string, ok bool) {
	if region, ok = labs.CutOff(members, w); ok {
		return region, true
	}
	return "", !slices.ContainsFunc(members, func(m history.Member) bool {
		return catalog.Has(nodes.ID(m.ID)) != slices.Contains(w.Down, m.ID)
	})
}

// engineOf returns the engine of a region, which the region's clients try first.
func engineOf(members []history.Member, region string) string {
	return members[slices.IndexFunc(members, func(m history.Member) bool { return m.Region == region && m.ID[0] == 'e' })].ID
}

// sorted returns the keys of a map in ascending order.
func sorted[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// writeKinds returns the categories in which the availability checks require acknowledged writes, and not merely
// replies. It returns nil for any operation other than a valid append or delete.
var writeKinds = judging.Writes(func(request any) bool {
	switch request.(type) {
	case l.Append, l.Delete:
		return !isInvalid(request)
	}
	return false
})
