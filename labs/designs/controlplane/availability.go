package controlplane

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/standard"
	"faultlab/nemesis"
	"faultlab/nodes"
	p "faultlab/nodes/designs/controlplane"
	"faultlab/nodes/replicated"
)

// call returns the region of the service that op calls, and whether the service has high priority (gold). ok is false if
// op is not a valid service call.
func call(op *history.Op) (region string, gold, ok bool) {
	in, ok := op.In.(p.Call)
	if !ok || invalid(in) {
		return "", false, false
	}
	name := withoutRegion(in.Service)
	return in.Service[:len(in.Service)-len(name)], name != bronze, true
}

// local reports whether op is a call from a client in a region to a service of that region.
func local(op *history.Op, region string) bool {
	of, _, _ := call(op)
	return of == region && op.Region == region
}

// calls selects all valid service calls. A call to a low-priority (bronze) service also counts as served if it gets
// not_now, because that service may lack capacity.
var calls = standard.Requests{
	Name: "calls",
	Of:   standard.Matching(func(op *history.Op) bool { _, _, ok := call(op); return ok }),
	Served: func(op *history.Op) bool {
		_, gold, _ := call(op)
		_, rejected := op.Out.(replicated.NotNow)
		return op.Outcome == history.OK || !gold && rejected
	},
}

func succeeded(op *history.Op) bool { return op.Outcome == history.OK }

// strain counts the faults that reduce a region's capacity or automation: memory failures, drains, lost telemetry and
// freezes. [labs.Harmful] does not count these faults. A duplicate-submit fault counts as two, because no load forecast
// allows for a doubled load.
func strain(windows []history.Window) (n int) {
	for _, w := range windows {
		switch {
		case w.Kind == "duplicate-submit":
			n += 2
		case wears(w) || w.Form == "drain" || w.Form == "mute" || w.Form == "freeze":
			n++
		}
	}
	return n
}

// disturb reports whether any of the faults may degrade a region. A fault qualifies if [labs.Harmful] returns it or if
// strain() counts it.
func disturb(windows []history.Window) bool { return len(labs.Harmful(windows))+strain(windows) > 0 }

func availability(t nodes.Topology) []labs.Guarantee {
	const claim = "99% of service calls within that region are served. Calls to low-priority services may be " +
		"rejected for lack of capacity."
	cut := standard.RegionCut(t, "A3", "available-inside-cut", claim, calls,
		func(_ *history.History, op *history.Op, region string, _ checker.Faults) bool {
			return local(op, region)
		})
	cutOff := cut.Scope
	cut.Scope = func(h *history.History, f checker.Faults) (string, bool) {
		region, ok := cutOff(h, f)
		return region, ok && strain(f.All()) == 0
	}
	all := []labs.Guarantee{
		machineDown(t).Guarantee(),
		inEachRegion(t, standard.Outage{
			ID: "A2", Name: "available-without-controllers", Exercised: downsControllers, Least: 3 * time.Second,
			Statement: "While a region's controllers are all down, " + claim,
		}, uncontrolled, local),
		cut.Guarantee(),
		inEachRegion(t, standard.Outage{
			ID: "A4", Name: "available-without-telemetry", Exercised: has("ops:mute"), Least: 3 * time.Second,
			Statement: "While a region's telemetry is lost, " + claim,
		}, muted, local),
		goldFirst(t),
		standard.Outage{
			ID: "A7", Name: "volumes", Statement: "While no fault is active, 99% of volume reads and writes succeed.",
			Requests: standard.Requests{Name: "volume requests", Of: standard.Matching(usesVolume), Served: succeeded},
			Scope:    func(_ *history.History, f checker.Faults) (string, bool) { return "", !disturb(f.All()) },
			Settle:   judging.Failover(t),
			Grace:    judging.Failover(t),
		}.Guarantee(),
	}
	for i, g := range all {
		all[i].Checker = checker.Func(func(h *history.History) history.Result { return g.Checker.Check(withWear(h)) })
	}
	return append(all, recovery(t))
}

// machineDown returns guarantee A1: high-priority services stay available while one node is down. Some faults reduce a
// region's capacity or automation, such as drains and memory failures: see strain(). If such faults are present, A1
// applies only if strain() returns 1 and [labs.Harmful] finds no other fault.
func machineDown(t nodes.Topology) standard.Outage {
	gold := standard.Matching(func(op *history.Op) bool { _, gold, _ := call(op); return gold })
	o := standard.OneNodeDown(t, standard.Requests{Name: "calls to high-priority services",
		Of: gold, Served: succeeded})
	oneDown := o.Scope
	o.Name, o.Exercised = "available-one-machine-down", nil
	o.Scope = func(h *history.History, f checker.Faults) (string, bool) {
		if n := strain(f.All()); n > 0 {
			return "", n == 1 && len(labs.Harmful(f.All())) == 0
		}
		return oneDown(h, f)
	}
	return o
}

// inEachRegion returns a guarantee that checks the availability requirement o separately for each region. The callback
// when() reports whether the guarantee applies to a region under the given faults. The callback covers() selects the
// calls that count for a region.
func inEachRegion(t nodes.Topology, o standard.Outage, when func(region string, f checker.Faults) bool,
	covers func(op *history.Op, region string) bool,
) labs.Guarantee {
	o.Grace = judging.Failover(t)
	var all checker.All
	for _, region := range t.Regions() {
		o.Requests = calls
		o.Requests.Name = "calls to region " + region
		o.Requests.Of = standard.Matching(func(op *history.Op) bool { return covers(op, region) })
		o.Scope = func(_ *history.History, f checker.Faults) (string, bool) { return region, when(region, f) }
		all = append(all, o)
	}
	g := o.Guarantee()
	g.Checker = checker.Func(func(h *history.History) history.Result {
		var best history.Result // a failure in any region fails; otherwise one region with enough calls passes
		var tally exempt.Tally
		for i, c := range all {
			r := c.Check(h)
			tally.Take(&r)
			if best.Verdict == history.Fail {
				continue
			}
			if i == 0 || best.Verdict == history.NotJudged || r.Verdict == history.Pass || r.Verdict == history.Fail {
				best = r
			}
		}
		tally.AddTo(&best)
		return best
	})
	return g
}

// goldFirst returns guarantee A5: a full region may reject only calls to low-priority services. A5 can fail whenever no
// fault is active. It passes only if at least 20 low-priority calls could not be served in the service's own region.
func goldFirst(t nodes.Topology) labs.Guarantee {
	g := inEachRegion(t, standard.Outage{
		ID: "A5", Name: "gold-first",
		Statement: "While no fault is active, 99% of service calls are served, even in a full region. " +
			"Only calls to low-priority services may be rejected for lack of capacity.",
	}, func(_ string, f checker.Faults) bool { return !disturb(f.All()) },
		func(op *history.Op, region string) bool { of, _, _ := call(op); return of == region })
	served := g.Checker
	g.Checker = checker.Func(func(h *history.History) history.Result {
		faultFree, displaced := judging.FaultFree{Of: judging.Harmful}, 0
		for i := range h.Ops {
			op := &h.Ops[i]
			region, gold, ok := call(op)
			out, done := op.Out.(p.Served)
			if ok && !gold && (!done || labs.RegionOf(string(out.By)) != region) && faultFree.During(h, op) {
				displaced++
			}
		}
		return judging.EnoughInFault(served.Check(h), displaced, 20,
			"calls to low-priority services found their region full")
	})
	return g
}

func usesVolume(op *history.Op) bool {
	switch in := op.In.(type) {
	case p.Store:
		return !invalid(in)
	case p.Read:
		return slices.Contains(volumes, in.Volume)
	}
	return false
}

// uncontrolled reports whether a region has exactly one fault, and that fault keeps all of the region's controllers
// down.
func uncontrolled(region string, f checker.Faults) bool {
	all := felt(region, f.All())
	faults := labs.Harmful(all)
	only := len(faults) == 1 && len(labs.Harmful(felt(region, f.Active))) == 1 && strain(all) == 0
	return only && areControllers(faults[0].Down) && labs.RegionOf(faults[0].Down[0]) == region
}

// areControllers reports whether ids are exactly the controllers of one region.
func areControllers[ID ~string](ids []ID) bool {
	other := func(id ID) bool { return id[0] != ids[0][0] || isMachine(string(id)) }
	return len(ids) == inControl && !slices.ContainsFunc(ids, other)
}

var downsControllers = labs.Lacks("no fault of this run stops exactly the controllers of a region", func(f nemesis.Fault) bool {
	return labs.DownsOne(nemesis.Schedule{f}) == "" && (areControllers(f.Nodes) || strings.HasPrefix(f.Role, everyController))
})

// muted reports whether the loss of telemetry (ops:mute) is the only fault that can affect a region. The fault's window
// does not name its region, so an ops:mute fault counts for every region.
func muted(region string, f checker.Faults) bool {
	active := felt(region, f.Active)
	mutes := slices.ContainsFunc(active, func(w history.Window) bool { return w.Form == "mute" })
	return mutes && strain(active) == 1 && len(labs.Harmful(felt(region, f.All()))) == 0
}

func recovery(t nodes.Topology) labs.Guarantee {
	requests := calls
	requests.Writes = writeKinds
	return standard.Recovery{
		Requests: requests,
		Pairs: func(op *history.Op) []string {
			region, _, _ := call(op)
			return []string{fmt.Sprintf("services of %s for clients in %s", region, op.Region)}
		},
		Unfinished: func(h *history.History) []string { return unread(t, h) },
	}.Guarantee()
}

// unread returns a message for each volume that could not be read in the final phase. It skips a region if the region's
// clients sent no read in that phase.
func unread(t nodes.Topology, h *history.History) (all []string) {
	read, requested := map[string]bool{}, map[string]bool{}
	for i := range h.Ops {
		op := &h.Ops[i]
		if _, reads := op.In.(p.Read); reads && op.Phase == history.Final {
			requested[op.Region] = true
			if e, ok := servedBy(op); ok {
				read[e.Of] = true
			}
		}
	}
	for _, region := range t.Regions() {
		for _, volume := range volumes {
			if name := volumeName(region, volume); requested[region] && !read[name] {
				all = append(all, name+" could not be read")
			}
		}
	}
	return all
}

// writeKinds returns the categories in which a valid Store is counted, and nil for any other operation. These writes
// must be acknowledged, and not merely answered.
var writeKinds = judging.Writes(func(request any) bool {
	_, stores := request.(p.Store)
	return stores && !invalid(request)
})
