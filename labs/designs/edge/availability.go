package edge

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/standard"
	"faultlab/nemesis"
	"faultlab/nodes"
	p "faultlab/nodes/designs/edge"
)

// availability returns the guarantees of availability under faults (A1 to A3) and of recovery (R1).
func availability(t nodes.Topology, known *labs.Facts[*facts]) []labs.Guarantee {
	users := standard.Requests{
		Name: "requests", Writes: writeKinds, Of: standard.Matching(func(op *history.Op) bool { return !administers(op) }),
	}
	patient, local, reads := users, users, users
	patient.Deadline = patience
	local.Name, local.Deadline, local.AtLeast = "requests that need not cross the partition", deadline, 30
	reads.Name, reads.Deadline, reads.AtLeast = "requests that do not write to the key-value store", deadline, 30
	reads.Of = func(h *history.History, op *history.Op) bool {
		object := objectOf(op)
		return !writes(op) && !administers(op) && (object == "" || known.In(h).region(object, op.Call) != "")
	}

	failover := judging.Failover(t)
	cut := standard.RegionCut(t, "A2", "available-region-cut",
		fmt.Sprintf("99%% of the %s are answered on both sides, starting %s into the partition.",
			local.Name, judging.Limit(failover)), local,
		func(h *history.History, op *history.Op, away string, f checker.Faults) bool {
			return known.In(h).staysOnItsSide(op, away) && !lacksCopy(h, op, away, f)
		})
	cut.Settle = failover

	const settle = 3 * time.Second // no election is needed
	coreless := standard.RoleDown(t, "A3", "available-without-core",
		fmt.Sprintf("From %s after all control nodes go down, 99%% of the %s are answered.",
			judging.Limit(settle), reads.Name), reads, core)
	coreless.Settle, coreless.Least = settle, 3*time.Second
	coreless.Exercised = labs.Lacks("no fault of this run stops all control nodes", func(f nemesis.Fault) bool {
		return (judging.Crashes | judging.Pauses).Has(f.Kind) && (f.Role == core.Role || f.Form == "zone")
	})
	return []labs.Guarantee{
		standard.OneNodeDown(t, patient).Guarantee(), cut.Guarantee(), coreless.Guarantee(),
		standard.Recovery{Requests: users}.Guarantee(),
	}
}

// staysOnItsSide reports whether an operation can complete without crossing the partition that cuts off the region
// away.
func (f *facts) staysOnItsSide(op *history.Op, away string) bool {
	if in, _ := op.In.(p.Call); in.Method == spreads || in.Method == dives {
		return false // these methods also call another object
	}
	if object := objectOf(op); object != "" {
		lives := f.region(object, op.Call)
		return lives != "" && (lives == away) == (op.Region == away)
	}
	return op.Region != away || !writes(op)
}

// lacksCopy reports whether op went to a PoP in the cut-off region that restarted with an empty disk during the
// partition. The parameter away names that region. Such a PoP cannot get the releases and values until the partition
// heals.
func lacksCopy(h *history.History, op *history.Op, away string, f checker.Faults) bool {
	return labs.RegionOf(op.Node) == away && slices.ContainsFunc(h.Windows, func(w history.Window) bool {
		lost := judging.LosesData.Has(w.Kind) && slices.Contains(w.Down, op.Node) && w.End <= op.Call
		return lost && slices.ContainsFunc(f.Active, func(cut history.Window) bool {
			return len(cut.Cuts) > 0 && cut.Start <= w.End
		})
	})
}

// noWritesInCut returns E19: the PoPs of a region that is cut off acknowledge no key-value write and no deployment.
func noWritesInCut(t nodes.Topology) labs.Guarantee {
	requests := standard.Requests{Name: "writes in the partitioned region",
		Of: standard.Matching(writes), Deadline: deadline, AtLeast: 5}
	cut := standard.RegionCut(t, "E19", "no-writes-inside-cut",
		"its edge servers acknowledge no key-value write and no deployment.", requests,
		func(_ *history.History, op *history.Op, away string, _ checker.Faults) bool {
			return op.Region == away && labs.RegionOf(op.Node) == away
		})
	cut.Refuse, cut.Settle = true, 3*time.Second
	g := cut.Guarantee()
	g.Checker = judging.Supplementary(cut) // samples are few: clients soon switch to the PoPs of another region
	return g
}

// writeKinds returns the categories in which the availability checks count a put or a call of add, or nil for any other
// operation. Such a write must be acknowledged, and not merely answered.
var writeKinds = judging.Writes(func(request any) bool {
	call, calls := request.(p.Call)
	_, puts := request.(p.KVPut)
	return puts || calls && call.Method == "add"
})
