package multimaster

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/derived"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/standard"
	"faultlab/nodes"
	mm "faultlab/nodes/designs/multimaster"
)

// availability returns A1 to A6. They read the events of nodes only to follow ranges that moved.
func (j *judge) availability() []labs.Guarantee {
	txns := func(name string, atLeast int, of func(*history.History, *history.Op) bool) standard.Requests {
		return standard.Requests{
			Name: name, Writes: writeKinds, AtLeast: atLeast, Of: of,
			Exempt: exempt.Rules{{Assumption: hasOwner, Broken: j.unowned}, j.underCongestion(), j.leftLockedByCut()},
		}
	}
	a1 := standard.OneNodeDown(j.topology, standard.Requests{
		Name: "transactions", Of: standard.Matching(mayCommit), Writes: writeKinds, AtLeast: 200,
		Exempt: exempt.Rules{j.underCongestion(), {Assumption: inOrder, Broken: func(h *history.History, op *history.Op) bool {
			return judging.Reordered(h, op.Call, op.Return) && j.leavesRegion(h, op)
		}}},
	})

	a2 := standard.RegionCut(j.topology, "A2", "available-outside-cut",
		"the other regions answer 99% of their local single-range transactions, with no gap over 2 s. Keys left "+
			"locked by cross-region transactions are exempt.",
		txns("local single-range transactions outside the isolated region", 50, j.local), standard.Outside)
	// Clients inside spend most of a cut waiting for transactions across it, so they make few requests.
	a3 := standard.RegionCut(j.topology, "A3", "available-inside-cut",
		"it answers 99% of its local single-range transactions, with no gap over 2 s. Keys left locked by "+
			"cross-region transactions are exempt.",
		txns("local single-range transactions inside the isolated region", 10, j.local), standard.Inside)
	a2.Per, a3.Per = j.rangeOf, j.rangeOf

	a4 := standard.RegionCut(j.topology, "A4", "refused-across-cut",
		"no transaction or fencing request succeeds if it needs "+
			"nodes on both sides of the partition.",
		standard.Requests{Name: "transactions and fences across the partition", AtLeast: 10},
		func(h *history.History, op *history.Op, cut string, _ checker.Faults) bool {
			return acrossCut(op, cut, j.homes(h).lastKnown)
		})
	a4.Refuse = true
	a4.Except = []standard.ScopedRule{{
		Assumption: hasOwner,
		Broken: func(h *history.History, op *history.Op, cut string, _ checker.Faults) bool {
			return !acrossCut(op, cut, j.homes(h).at)
		},
	}}

	a5 := standard.RegionCut(j.topology, "A5", "available-survive-region",
		fmt.Sprintf("ranges replicated across regions fail over within %s. Other regions then answer 99%% of "+
			"transactions on unlocked keys, without gaps over 2 s.", judging.Limit(j.failover)),
		txns("transactions from connected regions on a range replicated across regions",
			10, j.survives), standard.Outside)
	// During the cut, a transaction crosses the one remaining link between regions up to four times. Reordering delays
	// each crossing by up to ten times its latency, so no implementation could meet the clients' deadline.
	a5.Settle = j.failover
	a5.Unless = []standard.FaultRule{{Assumption: inOrder, Broken: func(_ *history.History, f checker.Faults) bool {
		return len(judging.Reorders.Windows(f.Active)) > 0
	}}}

	a6 := standard.RegionCut(j.topology, "A6", "available-analytics",
		"the other regions answer 99% of analytics queries, possibly from a stale snapshot, with no gap over 2 s.",
		standard.Requests{Name: "analytics queries outside the isolated region", Of: standard.Matching(isQuery), AtLeast: 10}, standard.Outside)
	a6.Settle = time.Second
	a6.Requests.Exempt = exempt.Rules{j.withoutWork()}
	a6.Unless = []standard.FaultRule{{Assumption: analyticsLoaded, Broken: func(h *history.History, f checker.Faults) bool {
		return j.emptied(h, theCut(f))
	}}}

	var all []labs.Guarantee
	for _, o := range []standard.Outage{a1, a2, a3, a4, a5, a6} {
		g := o.Guarantee()
		g.Checker = derived.Checker{From: g.Checker, Func: func(h *history.History) history.Result {
			o.Requests.Served = j.answered(h)
			if o.Requests.Writes == nil { // contention affects neither refusals nor queries
				return o.Check(h)
			}
			return j.withLoadNote(h, o.Check(h))
		}}
		all = append(all, g)
	}
	return all
}

// recovery returns R1.
func (j *judge) recovery() labs.Guarantee {
	r := standard.Recovery{
		Kind: j.requestKind, KindExempt: exempt.Rules{{Assumption: noBurst, Broken: j.lostInBurst}},
		Requests: standard.Requests{
			Name: "requests", Writes: writeKinds,
			Of:     func(_ *history.History, op *history.Op) bool { return ordinary(op) },
			Exempt: exempt.Rules{j.underCongestion()},
		},
		Pairs: j.pairs, Expect: j.allPairs(j.topology), Each: keysOf,
	}
	g := r.Guarantee()
	g.AfterLoss = true
	g.Checker = derived.Checker{From: g.Checker, Func: func(h *history.History) history.Result {
		r.Requests.Served = j.answered(h)
		return j.withLoadNote(h, r.Check(h))
	}}
	return g
}

// theCut returns the window of the cut. It must be the only harmful fault that is active.
func theCut(f checker.Faults) history.Window { return labs.Harmful(f.Active)[0] }

// An ownerFunc returns the group that owns a key at a time, or nil.
type ownerFunc func(key string, at time.Duration) *mm.Range

// hostOf returns the group that owned all keys of an operation at its call, or nil if no single group did.
func hostOf(op *history.Op, owner ownerFunc) *mm.Range {
	var host *mm.Range
	for _, key := range keysOf(op) {
		g := owner(key, op.Call)
		if g == nil || host != nil && host != g {
			return nil
		}
		host = g
	}
	return host
}

// local reports whether an operation is a transaction on one range in its client's region.
func (j *judge) local(h *history.History, op *history.Op) bool {
	g := hostOf(op, j.homes(h).lastKnown)
	return mayCommit(op) && g != nil && g.Region == op.Region && j.homes(h).spanned(op) == 1
}

// survives reports whether an operation is a transaction on one range that has a replica in every region.
func (j *judge) survives(h *history.History, op *history.Op) bool {
	g := hostOf(op, j.homes(h).lastKnown)
	return mayCommit(op) && g != nil && g.Region == "" && j.homes(h).spanned(op) == 1
}

// acrossCut reports whether the cut separates a client from the owner of a key that it needs. A client inside the cut is
// also separated from a range that has a replica in every region.
func acrossCut(op *history.Op, cut string, owner ownerFunc) bool {
	return slices.ContainsFunc(keysOf(op), func(key string) bool {
		g := owner(key, op.Call)
		return g != nil && (g.Region == cut) != (op.Region == cut)
	})
}

// leftLockedByCut exempts the transactions that need a key which the cut at their call may have left locked.
func (j *judge) leftLockedByCut() exempt.Rule {
	var (
		of     *history.History
		cut    history.Window
		locked map[string]time.Duration
	)
	return exempt.Rule{Assumption: keysUnlocked, Broken: func(h *history.History, op *history.Op) bool {
		active := func(w history.Window) bool { return w.Took && w.Start <= op.Call && op.Call < w.End }
		if of != h || !active(cut) {
			harmful := labs.Harmful(h.Windows)
			of, cut = h, harmful[slices.IndexFunc(harmful, active)]
			locked = j.stranded(h, cut.Start, cut.End)
		}
		for key, until := range locked {
			if op.Call < until && needs(op, key) {
				return true
			}
		}
		return false
	}}
}

// needs reports whether a transaction names a key or searches a span that contains it.
func needs(op *history.Op, key string) bool {
	return slices.ContainsFunc(steps(op), func(s mm.Op) bool {
		return s.Key == key || s.F == mm.Transfer && s.To == key || s.F == mm.Find && s.Covers(key)
	})
}

// prepareGrace is how long after a cut a prepare that was in flight can still take locks.
const prepareGrace = time.Second

// stranded returns the keys that a cut may have left locked, each with the time until which it may be locked. Two-phase
// commit blocks, so these are the keys of the cross-region transactions that may have been unresolved at the cut. A later
// write that commits shows that a key is free. Only the clients' history is used, up to the time when the cut healed.
func (j *judge) stranded(h *history.History, cut, healed time.Duration) map[string]time.Duration {
	from := cut - j.lock
	for _, w := range slices.Backward(labs.Harmful(h.Windows)) { // an earlier fault may have kept older locks in place
		if w.Start < cut && w.End+j.failover > from {
			from = min(from, w.Start-j.lock)
		}
	}
	until := map[string]time.Duration{}
	ops := j.around(h, from, max(healed, cut+prepareGrace))
	for i := range ops {
		switch op := &ops[i]; {
		case op.Return < from:
		case op.Call <= cut+prepareGrace:
			if j.crossesRegions(h, op) {
				for _, key := range keysOf(op) {
					until[key] = h.End
				}
			}
		case op.Outcome == history.OK:
			for _, s := range steps(op) {
				if t, is := until[s.Key]; is && s.F != mm.Read && s.F != mm.Find {
					until[s.Key] = min(t, op.Return)
				}
			}
		}
	}
	return until
}

// crossesRegions reports whether a transaction may need two-phase commit between regions.
func (j *judge) crossesRegions(h *history.History, op *history.Op) bool {
	if j.homes(h).spanned(op) <= 1 {
		return false
	}
	regions := j.regions(h, op)
	return j.throughStatus(op) || len(regions) != 1 || regions[0] == ""
}

func (j *judge) rangeOf(op *history.Op) string {
	return "range " + j.layout.Participants(steps(op))[0].Name
}

// pairs names what a success shows to be served: a range, to the clients of a region.
func (j *judge) pairs(op *history.Op) []string {
	var list []string
	for _, r := range j.layout.Participants(steps(op)) {
		list = append(list, "range "+r.Name+" to clients in "+op.Region)
	}
	return list
}

func (j *judge) allPairs(t nodes.Topology) []string {
	var list []string
	for _, r := range j.layout.Ranges {
		for _, region := range t.Regions() {
			list = append(list, "range "+r.Name+" to clients in "+region)
		}
	}
	return list
}

// writeKinds names the writes that must be acknowledged, and not merely answered: each kind of step in a transaction.
func writeKinds(op *history.Op) (kinds []string) {
	for _, step := range steps(op) {
		if kind := string(step.F) + " transactions"; step.F != mm.Read && !slices.Contains(kinds, kind) {
			kinds = append(kinds, kind)
		}
	}
	if kinds == nil || !mayCommit(op) {
		return nil
	}
	return append(kinds, "clients in "+op.Region)
}
