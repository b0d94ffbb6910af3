package edge

import (
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
	p "faultlab/nodes/edge"
)

// available are the promises of who is served while what is wrong, and of recovery.
func available(t nodes.Topology, known *labs.Facts[*facts]) []labs.Guarantee {
	const deadline = 1200 * time.Millisecond
	// served judges some requests while something is wrong, and that others are refused.
	served := func(class string, when func(checker.Faults) bool, of, refused func(f *facts, op *history.Op, now checker.Faults) bool) checker.Checker {
		return checker.Func(func(h *history.History) history.Result {
			f := known.In(h)
			a := checker.Availability{
				Class: class, When: when, Deadline: deadline, Settle: 3 * time.Second, Least: 3 * time.Second, AtLeast: 30,
				Of:     func(op *history.Op, now checker.Faults) bool { return of(f, op, now) },
				Served: labs.Answered, Writes: writeKinds,
			}
			if refused != nil {
				not := a
				not.Class, not.Refuse, not.Served = "writes in a region that is cut off", true, nil
				not.Of = func(op *history.Op, now checker.Faults) bool { return refused(f, op, now) }
				if r := not.Check(h); r.Verdict == history.Fail {
					return r
				}
			}
			return a.Check(h)
		})
	}
	cut := func(f checker.Faults) string {
		region, _ := labs.OneRegionCut(checker.Faults{Active: labs.Harmful(f.Active), Recent: labs.Harmful(f.Recent)})
		return region
	}
	users := func(op *history.Op) bool { return !administers(op) }
	down := labs.OneNodeDown(t, "requests", users)
	patient := down.Checker.(checker.Availability)
	patient.Deadline = patience // whoever gave up earlier was not served
	patient.Writes = writeKinds
	down.Checker = patient
	settled := labs.Recovers("requests", p.Groups(t), users)
	settled.Statement += " No object is on its way." + judging.WritesAgain
	recovery := settled.Checker.(checker.Recovery)
	vacant := recovery.Unfinished
	recovery.Unfinished = func(h *history.History) []string { return append(vacant(h), known.In(h).lost()...) }
	recovery.Writes = writeKinds
	settled.Checker = recovery
	return []labs.Guarantee{
		down,
		{
			ID: "A2", Name: "available-region-cut",
			Statement: "While a region is cut off, 99 % of all requests outside are answered from 3 s on, but for its objects; inside, 99 % of those to guests, to the store's copy and to its own objects are, and no put and no deployment is.",
			Under:     labs.SafetyFaults, Exercised: labs.CutsRegion, Inside: true,
			Checker: served("requests that need nobody beyond a cut", func(f checker.Faults) bool { return cut(f) != "" },
				func(f *facts, op *history.Op, now checker.Faults) bool {
					away, object := cut(now), objectOf(op)
					switch in, _ := op.In.(p.Call); {
					case administers(op), in.Method == spreads, in.Method == dives:
						return false // they need another object too
					case object != "":
						lives := f.region(object, op.Call)
						return lives != "" && (lives == away) == (op.Region == away)
					}
					return op.Region != away || !writes(op)
				},
				func(_ *facts, op *history.Op, now checker.Faults) bool {
					return op.Region == cut(now) && labs.RegionOf(op.Node) == op.Region && writes(op) // and not by a PoP beyond the cut
				}),
		}, {
			ID: "A3", Name: "available-without-core",
			Statement: "While all of core is gone, 99 % of all requests to guests, to the store's copies and to objects are answered everywhere, from 3 s on.",
			Under:     labs.SafetyFaults, Exercised: downsCore, Inside: true,
			Checker: served("requests that do not write to the store", func(f checker.Faults) bool { return coreless(t, f) },
				func(f *facts, op *history.Op, _ checker.Faults) bool {
					object := objectOf(op)
					return !writes(op) && !administers(op) && (object == "" || f.region(object, op.Call) != "")
				}, nil),
		},
		settled,
	}
}

// downsCore says why a schedule leaves no time for promises about the loss of core, "" if it may.
func downsCore(s nemesis.Schedule) (why string) {
	if slices.ContainsFunc(s, func(f nemesis.Fault) bool {
		return slices.Contains([]string{"kill", "power-loss", "pause"}, f.Kind) && (f.Role == core.Role || f.Form == "zone")
	}) {
		return ""
	}
	return "no fault of this run takes down all of core"
}

// coreless says that all control nodes are down, and nothing else is wrong.
func coreless(t nodes.Topology, f checker.Faults) bool {
	harm := labs.Harmful(f.All())
	controls := p.Controls(t)
	return len(harm) == 1 && len(labs.Harmful(f.Active)) == 1 && len(harm[0].Down) == len(controls) &&
		!slices.ContainsFunc(controls, func(id nodes.ID) bool { return !slices.Contains(harm[0].Down, string(id)) })
}

// writeKinds names the writes that must be acknowledged, and not merely answered.
var writeKinds = judging.Writes(func(request any) bool {
	call, calls := request.(p.Call)
	_, puts := request.(p.KVPut)
	return puts || calls && call.Method == "add"
})
