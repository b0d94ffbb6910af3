package recommender

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
	r "faultlab/nodes/recommender"
	"faultlab/nodes/replicated"
)

const (
	jobIn     = 3 * time.Second  // with nothing wrong
	recoverIn = 10 * time.Second // after the last heal
)

// available are the promises of who is served while what is wrong, and of recovery.
func available(t nodes.Topology, known *labs.Facts[*facts]) []labs.Guarantee {
	return []labs.Guarantee{
		{
			ID: "A1", Name: "available-one-node-down",
			Statement: "While no more than one node is down, frozen or cut off, 99 % of all recommendations are made from 3 s on, with no gap over 2 s.",
			Under:     labs.SafetyFaults, Exercised: labs.DownsOne,
			Checker: checker.Availability{
				Class:  "recommendations with one node down at most",
				When:   func(f checker.Faults) bool { return labs.OneDown(len(t.Members), labs.Harmful(f.All())) },
				During: judging.NodeDown,
				Of:     func(op *history.Op, _ checker.Faults) bool { return recommends(op) },
				Settle: 3 * time.Second,
			},
		},
		{
			ID: "A2", Name: "available-cut-off",
			Statement: "While a region is cut off, 99 % of all recommendations and events are answered from 3 s on, inside too; and inside no model is promoted.",
			Under:     labs.SafetyFaults, Exercised: labs.CutsRegion,
			Checker: checker.Func(func(h *history.History) history.Result {
				for i := range h.Ops {
					op := &h.Ops[i]
					if _, promotes := op.In.(r.Promote); !promotes || op.Outcome != history.OK {
						continue
					}
					for _, w := range h.Windows {
						region, cut := labs.CutOff(h.Members, w)
						if w = w.Surely(); cut && w.Took && op.Region == region && op.Call > w.Start && op.Return < w.End {
							return history.Refuted([]int{i}, "a model was promoted in region %s, which was cut off", region)
						}
					}
				}
				return checker.Availability{
					Class: "recommendations and events with a region cut off",
					When: func(f checker.Faults) bool {
						_, cut := labs.OnlyCutOff(h.Members, f.All(), nil)
						return cut
					},
					Of:     func(op *history.Op, _ checker.Faults) bool { return recommends(op) || reports(op) },
					Served: served, Writes: writeKinds, Settle: 3 * time.Second, Least: 2 * time.Second,
				}.Check(h)
			}),
		}, {
			ID: "A3", Name: "available-without-registry",
			Statement: "While all nodes of the registry are gone, 99 % of all recommendations are made from 3 s on.",
			Under:     labs.SafetyFaults,
			Exercised: labs.Lacks("no fault of this run takes down all nodes of the registry", func(f nemesis.Fault) bool {
				return f.Role == core.Role && (f.Kind == "kill" || f.Kind == "power-loss")
			}),
			Checker: checker.Availability{
				Class: "recommendations without the registry",
				When: func(f checker.Faults) bool {
					harm := labs.Harmful(f.All())
					return len(harm) == 1 && !slices.ContainsFunc(t.IDs(), func(id nodes.ID) bool { return core.Has(id) != slices.Contains(harm[0].Down, string(id)) })
				},
				Of:     func(op *history.Op, _ checker.Faults) bool { return recommends(op) },
				Settle: 3 * time.Second, Least: 2 * time.Second, AtLeast: 30,
			},
		}, {
			ID: "A4", Name: "prompt",
			Statement: "When nothing has been wrong for 10 s, a recommendation takes 2 ms and an event 5 ms; and members send each other no more than 450 messages a second, and 4 for each request.",
			Under:     labs.SafetyFaults, Timed: true, Inside: true,
			Checker: prompt(),
		}, {
			ID: "R1", Name: "recovers",
			Statement: "Within 10 s of the last heal the clients of every region are served, and from then on 99 % of all recommendations, events and reports are answered; every group has the members that it had, jobs end within 3 s, and every model that was offered was tested." + judging.WritesAgain,
			Under:     labs.SafetyFaults, Inside: true,
			Checker: checker.Func(func(h *history.History) history.Result {
				f := known.In(h)
				return checker.Recovery{
					Writes: writeKinds, NeedsFault: true,
					Class: "requests", Served: served,
					Of: func(op *history.Op) bool {
						in, asks := op.In.(r.Report)
						x, runs := f.started[in.Experiment]
						return recommends(op) || reports(op) || asks && runs && op.Call > x.from+2*time.Second
					},
					Unfinished: func(h *history.History) []string {
						return append(labs.Vacant(h, func(name string) []nodes.ID { return votersOf(t, name) }), f.unfinished()...)
					},
				}.Check(h)
			}),
		},
	}
}

func votersOf(t nodes.Topology, group string) []nodes.ID {
	all := r.Groups(t)
	return all[slices.IndexFunc(all, func(g replicated.Group) bool { return g.Name == group })].Voters
}

// recommends says that an operation is a look of a user who is at home.
func recommends(op *history.Op) bool {
	_, is := op.In.(r.Recommend)
	return is && labs.RegionOf(op.Node) == op.Region && !isSenseless(op.In)
}

// reports says that an operation is an event of a user.
func reports(op *history.Op) bool {
	switch op.In.(type) {
	case r.Seen, r.Click:
		return !isSenseless(op.In)
	}
	return false
}

// served says that a request was done, or was a click that is refused for what it is.
func served(op *history.Op) bool {
	_, clicks := op.In.(r.Click)
	return op.Outcome == history.OK || clicks && labs.Answered(op)
}

// unfinished names jobs that nobody ended in time, reports that nobody gave, and models that nobody tested.
func (f *facts) unfinished() (all []string) {
	begun, ended := map[int]time.Duration{}, map[string]bool{}
	end := func(number int, at time.Duration) {
		if from, began := begun[number]; began && len(f.h.Stalls) == 0 && at > max(from+jobIn, f.h.Healed+recoverIn) {
			all = append(all, fmt.Sprintf("job %d, which began at %.3f s", number, from.Seconds()))
		}
		delete(begun, number)
	}
	for _, x := range f.records {
		if x.What == "begun" {
			begun[x.Job.Number] = x.at
		}
		if x.Proof != nil {
			end(x.Job.Number, x.at)
			ended[x.Job.Offered] = true
		}
	}
	for _, number := range slices.Sorted(maps.Keys(begun)) {
		end(number, f.h.End)
	}
	reported := map[string]bool{} // experiments that were asked about in the end, and whether anybody was answered
	for i := range f.h.Ops {
		if in, asks := f.h.Ops[i].In.(r.Report); asks && f.h.Ops[i].Phase == history.Final {
			reported[in.Experiment] = reported[in.Experiment] || f.h.Ops[i].Outcome == history.OK
		}
	}
	for _, name := range slices.Sorted(maps.Keys(reported)) {
		if _, began := f.started[name]; began && !reported[name] {
			all = append(all, "the report of "+name)
		}
	}
	for i := range f.h.Ops {
		if out, ok := f.h.Ops[i].Out.(r.Offered); ok && !ended[out.Model] && f.h.End > max(f.h.Ops[i].Return, f.h.Healed)+recoverIn {
			all = append(all, fmt.Sprintf("the test of model %s, which was offered at %.3f s", out.Model, f.h.Ops[i].Return.Seconds()))
		}
	}
	return all
}

// writeKinds names the writes that must be acknowledged, and not merely answered.
var writeKinds = judging.Writes(func(request any) bool {
	return reports(&history.Op{In: request})
})
