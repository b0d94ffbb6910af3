package lakehouse

import (
	"maps"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
	l "faultlab/nodes/lakehouse"
)

// available are the promises of who is served while what is wrong, and of recovery.
func available(t nodes.Topology) []labs.Guarantee {
	of := func(a checker.Availability) checker.Availability {
		a.Served, a.Deadline, a.Settle = labs.Answered, deadline, 3*time.Second
		a.Writes = writeKinds
		return a
	}
	return []labs.Guarantee{
		{
			ID: "A1", Name: "available-one-node-down",
			Statement: "While no more than one node is down, frozen or cut off, an engine too, 99 % of all requests are answered from 3 s on, with no gap over 2 s.",
			Under:     labs.SafetyFaults, Exercised: labs.DownsOne,
			Checker: of(checker.Availability{
				Class:  "requests with one node down at most",
				When:   func(f checker.Faults) bool { return labs.OneDown(len(t.Members), labs.Harmful(f.All())) },
				During: judging.NodeDown,
				Of:     func(*history.Op, checker.Faults) bool { return true },
			}),
		}, {
			ID: "A2", Name: "available-around-cut",
			Statement: "While a region is cut off, 99 % of all requests elsewhere are answered from 3 s on; its engine commits nothing.",
			Under:     labs.SafetyFaults, Timed: true,
			Exercised: alone("no fault of this run cuts off a region for 10.5 s, with nothing else wrong", 10500*time.Millisecond, func(f nemesis.Fault) bool { return f.Is("partition:region") }),
			Checker: checker.Func(func(h *history.History) history.Result {
				if r := inside(h); r.Verdict == history.Fail {
					return r
				}
				return of(checker.Availability{
					Class: "requests outside a region that is cut off",
					When: func(f checker.Faults) bool {
						_, cut := labs.OnlyCutOff(h.Members, f.All(), nil)
						return cut
					},
					Of: func(op *history.Op, f checker.Faults) bool {
						cut, _ := labs.OnlyCutOff(h.Members, f.All(), nil)
						return op.Region != cut
					},
					AtLeast: 20, Least: 2 * time.Second,
				}).Check(h)
			}),
		}, {
			ID: "A3", Name: "available-without-catalog",
			Statement: "While the whole catalog is gone, or a region is cut off from it, 95 % of the queries at kept snapshots that an engine has shown in the 10 s before are answered by it, within 2 s; and it says of all else in 3 s that it cannot.",
			Under:     labs.SafetyFaults, Timed: true,
			Exercised: alone("no fault of this run takes the whole catalog from an engine for 7 s, with nothing else wrong", 7*time.Second, func(f nemesis.Fault) bool {
				return f.Is("partition:region") || f.Role == catalog.Role && (f.Kind == "kill" || f.Kind == "power-loss")
			}),
			Checker: checker.Func(func(h *history.History) history.Result { return seen(h) }),
		}, {
			ID: "R1", Name: "recovers",
			Statement: "Within 10 s of the last heal commits and queries of every region are answered, and from then on 99 % of all requests; every node of the catalog has its vote." + judging.WritesAgain,
			Under:     labs.SafetyFaults,
			Checker: checker.Recovery{
				Writes: writeKinds, NeedsFault: true,
				Class: "requests", Served: labs.Answered, Deadline: deadline,
				Pairs: func(op *history.Op) []string {
					if looks(op.In) {
						return []string{"queries in " + op.Region}
					}
					return []string{"commits in " + op.Region}
				},
				Unfinished: func(h *history.History) []string {
					return labs.Vacant(h, func(string) []nodes.ID { return l.Groups(t)[0].Voters })
				},
			},
		},
	}
}

// alone says why a schedule has no place for a promise: none of its faults is as the promise needs one, lasts for so long, and has no
// other beside it that does harm, or shortly before it.
func alone(why string, least time.Duration, is func(nemesis.Fault) bool) func(nemesis.Schedule) string {
	return func(s nemesis.Schedule) string {
		for i, f := range s {
			if is(f) && f.For >= least && !slices.ContainsFunc(slices.Concat(s[:i], s[i+1:]), func(o nemesis.Fault) bool {
				return len(labs.Harmful([]history.Window{{Kind: o.Kind}})) > 0 && o.At < f.At+f.For && o.At+o.For+grace > f.At
			}) {
				return ""
			}
		}
		return why
	}
}

const grace = 3 * time.Second // after another fault

// inside wants no commit in a region that is cut off.
func inside(h *history.History) history.Result {
	for _, w := range h.Windows {
		region, cut := labs.CutOff(h.Members, w)
		w = w.Surely()
		for i := range h.Ops {
			op := &h.Ops[i]
			if _, done := op.Out.(l.Committed); done && cut && w.Took && regionOf(h.Members, op.Node) == region && op.Call > w.Start && op.Return < w.End {
				return history.Refuted([]int{i}, "%s committed, though region %s was cut off", op.Node, region)
			}
		}
	}
	return history.Passed("nothing was committed inside")
}

func regionOf(members []history.Member, id string) string {
	return members[slices.IndexFunc(members, func(m history.Member) bool { return m.ID == id })].Region
}

// withoutCatalog returns the region whose engine cannot reach the catalog while a window lasts, "" for all of them.
func withoutCatalog(members []history.Member, w history.Window) (region string, ok bool) {
	if region, ok = labs.CutOff(members, w); ok {
		return region, true
	}
	return "", !slices.ContainsFunc(members, func(m history.Member) bool {
		return catalog.Has(nodes.ID(m.ID)) != slices.Contains(w.Down, m.ID)
	})
}

// oldest is the oldest snapshot that was kept at a time, as far as the catalog had told: an administrator may end those before.
func oldest(h *history.History, at time.Duration) (number uint64) {
	for i := range h.Events {
		if b, ok := h.Events[i].Event.(l.Logged); ok && h.Events[i].At <= at {
			number = max(number, b.Oldest)
		}
	}
	return number
}

// seen wants engines to answer without the catalog at snapshots that they have just shown.
func seen(h *history.History) history.Result {
	asked, served, missed, silent := 0, 0, -1, 0
	for i, w := range h.Windows {
		region, without := withoutCatalog(h.Members, w)
		w = w.Surely()
		others := labs.Harmful(slices.Concat(h.Windows[:i], h.Windows[i+1:]))
		if !without || !w.Took || slices.ContainsFunc(others, func(o history.Window) bool {
			return o.Took && o.Start < w.End && o.End+grace > w.Start
		}) {
			continue
		}
		type snapshot struct {
			engine string
			at     uint64
		}
		shown := map[snapshot]time.Duration{}
		for i := range h.Ops {
			op := &h.Ops[i]
			in, _ := op.In.(l.SQL)
			wait := commitWait
			if looks(op.In) {
				wait = queryWait
			}
			if op.Call > w.Start+time.Second && op.Call+wait <= w.End && (region == "" || op.Region == region) && op.Return > op.Call+wait {
				if silent++; silent > 2 {
					return history.Refuted([]int{i}, "%s was silent for %s, and could have said that it cannot reach the catalog", engineOf(h.Members, op.Region), wait)
				}
			}
			last, before := shown[snapshot{engineOf(h.Members, op.Region), in.At}]
			if in.At > 0 && before && last < op.Call && op.Call < last+10*time.Second && op.Call >= w.Start && op.Call+queryWait <= w.End && (region == "" || op.Region == region) && in.At >= oldest(h, op.Call) {
				if asked++; labs.Answered(op) && op.Return <= op.Call+queryWait {
					served++
				} else {
					missed = i
				}
			}
			if out, ok := op.Out.(l.Rows); ok {
				shown[snapshot{op.Node, out.At}] = op.Return
			}
		}
	}
	if 100*served < 95*asked && asked-served > 1 {
		return history.Refuted([]int{missed}, "of %d queries at snapshots that an engine had just shown, %d were answered without the catalog", asked, served)
	}
	return judging.EnoughInFault(history.Passed("%d of %d queries at snapshots that an engine had just shown were answered without the catalog", served, asked), asked, 5, "queries were asked again without the catalog")
}

// engineOf returns the engine of a region, which its clients ask first.
func engineOf(members []history.Member, region string) string {
	return members[slices.IndexFunc(members, func(m history.Member) bool { return m.Region == region && m.ID[0] == 'e' })].ID
}

// sorted are the keys of a map in their order.
func sorted[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// writeKinds names the writes that must be acknowledged, and not merely answered.
var writeKinds = judging.Writes(func(request any) bool {
	switch request.(type) {
	case l.Append, l.Delete:
		return !senseless(request)
	}
	return false
})
