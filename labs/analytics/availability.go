package analytics

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
	a "faultlab/nodes/analytics"
)

// spread is how long an answer may take to be on all dashboards.
const spread = 10 * time.Second

// available are the promises of who is served while what is wrong, and of recovery.
func available(t nodes.Topology, known *labs.Facts[*facts]) []labs.Guarantee {
	return []labs.Guarantee{
		{
			ID: "A1", Name: "available-one-node-down",
			Statement: "While no more than one node is down, frozen or cut off, and messages between regions take their usual time, 99 % of all requests are answered from 3 s on, with no gap over 2 s.",
			Under:     labs.SafetyFaults, Exercised: labs.DownsOne,
			Checker: checker.Availability{
				Class:  "requests with one node down at most",
				When:   func(f checker.Faults) bool { return inTime(f) && labs.OneDown(len(t.Members), labs.Harmful(f.All())) },
				During: judging.NodeDown,
				Of:     func(op *history.Op, _ checker.Faults) bool { return !early(op) },
				Served: labs.Answered, Writes: writeKinds, Settle: 3 * time.Second, Deadline: deadline,
			},
		}, {
			ID: "A2", Name: "available-around-cut",
			Statement: "While a region is cut off, and messages between the others take their usual time, from 3 s on 99 % of all events are taken everywhere, and of all questions about the others answered there; inside, no question is answered on credit.",
			Under:     labs.SafetyFaults, Exercised: labs.CutsRegion, Timed: true,
			Checker: checker.Func(func(h *history.History) history.Result {
				cut := func(f checker.Faults) string {
					region, _ := labs.OnlyCutOff(h.Members, f.All(), nil)
					return region
				}
				surely := func(f checker.Faults) string {
					region, _ := labs.OnlyCutOff(h.Members, f.Active, f.Recent)
					return region
				}
				credit := checker.Availability{
					Class: "questions inside a region that is cut off", Refuse: true, Deadline: deadline, Least: 2 * time.Second,
					When: func(f checker.Faults) bool { return surely(f) != "" },
					Of: func(op *history.Op, f checker.Faults) bool {
						_, asks := op.In.(a.Ask)
						return asks && op.Region == surely(f)
					},
				}.Check(h)
				if credit.Verdict == history.Fail {
					return credit
				}
				return checker.Availability{
					Class:  "events, and questions about regions that can be reached",
					When:   func(f checker.Faults) bool { return cut(f) != "" },
					Of:     func(op *history.Op, f checker.Faults) bool { return reaches(op, cut(f)) },
					Served: labs.Answered, Writes: writeKinds, Settle: 3 * time.Second, Deadline: deadline, Least: 2 * time.Second, AtLeast: 30,
				}.Check(h)
			}),
		}, {
			ID: "A3", Name: "available-without-budget",
			Statement: "While all nodes that have the budgets are gone, from 3 s on 99 % of all events are taken, and of all earlier answers shown, everywhere.",
			Under:     labs.SafetyFaults, Exercised: losesBudget, Timed: true,
			Checker: checker.Availability{
				Class: "events and dashboards without the budgets",
				When:  func(f checker.Faults) bool { return broke(t, f) },
				Of: func(op *history.Op, _ checker.Faults) bool {
					_, looks := op.In.(a.Dashboard)
					return looks || batchID(op.In) != ""
				},
				Served: labs.Answered, Writes: writeKinds, Settle: 3 * time.Second, Least: 2 * time.Second, AtLeast: 20,
			},
		}, {
			ID: "A4", Name: "prompt",
			Statement: "When nothing has been wrong for 10 s, events and dashboards take 5 ms, proofs 0.15 s and questions 0.45 s, half of those about what no node can read 0.35 s; and members send each other no more than 420 messages a second, and 7 for each request.",
			Under:     labs.SafetyFaults, Timed: true, Inside: true,
			Checker: prompt(),
		}, {
			ID: "R1", Name: "recovers",
			Statement: "Within 10 s of the last heal the clients of every region are served, and from then on 99 % of all requests are answered; what was paid for is answered then, or lost for good, and is on its consumer's dashboard; every group has the members that it had." + judging.WritesAgain,
			Under:     labs.SafetyFaults,
			Checker: checker.Recovery{
				Writes: writeKinds, NeedsFault: true,
				Class: "requests", Served: labs.Answered, Deadline: deadline,
				Of: func(op *history.Op) bool { return !early(op) },
				Unfinished: func(h *history.History) []string {
					return append(labs.Vacant(h, func(name string) []nodes.ID { return votersOf(t, name) }), known.In(h).owed()...)
				},
			},
		},
	}
}

// inTime says that no message between regions is held back, which may take ten times as long as it usually does. A question takes six
// ways between regions, one after another.
func inTime(f checker.Faults) bool {
	return !slices.ContainsFunc(f.All(), func(w history.Window) bool { return w.Kind == "reorder" })
}

func votersOf(t nodes.Topology, name string) []nodes.ID {
	for _, g := range a.Groups(t) {
		if g.Name == name {
			return g.Voters
		}
	}
	return nil
}

// reaches says whether a request needs nothing of a region that is cut off, or everything.
func reaches(op *history.Op, cut string) bool {
	switch b := op.In.(type) {
	case a.Events, a.Shared:
		return !abroad(op)
	case a.Ask:
		return !early(op) && op.Region != cut && !slices.Contains(b.Regions, cut)
	}
	return false
}

var losesBudget = labs.Lacks("no fault of this run takes all nodes that have the budgets, and them alone", func(f nemesis.Fault) bool {
	return f.Kind == "kill" && (f.Role == purse.Role || len(f.Nodes) == 3 && !slices.ContainsFunc(f.Nodes, func(id nodes.ID) bool { return !purse.Has(id) }))
})

// broke says that all nodes with the budgets are gone, and nothing else is wrong.
func broke(t nodes.Topology, f checker.Faults) bool {
	harm := labs.Harmful(f.All())
	return len(harm) == 1 && len(labs.Harmful(f.Active)) == 1 && !slices.ContainsFunc(t.IDs(), func(id nodes.ID) bool {
		return purse.Has(id) != slices.Contains(harm[0].Down, string(id))
	})
}

// owed names questions that were asked and never answered, though clients asked again until the end, and answers that a dashboard
// lacks in the end. Nobody can show what its only holder lost with its disk.
func (f *facts) owed() (all []string) {
	shown, looked := map[string]bool{}, map[string]time.Duration{}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if b, looks := op.In.(a.Dashboard); looks && op.Phase == history.Final && op.Outcome == history.OK {
			looked[b.Consumer] = op.Call
			for _, k := range op.Out.(a.Answers).Answers {
				shown[k.ID] = true
			}
		}
	}
	for _, id := range f.order {
		b := f.asks[id]
		out, at := f.first(b)
		if at < 0 {
			all = append(all, fmt.Sprintf("question %s is not answered", id))
			continue
		}
		op := &f.h.Ops[at]
		if _, told := out.(a.Answer); !told || shown[id] || looked[b.Consumer] < op.Return+spread || looked[b.Consumer] < f.h.Healed+spread {
			continue
		}
		if !slices.ContainsFunc(f.h.Windows, func(w history.Window) bool {
			return slices.Contains([]string{"wipe", "disk", "power-loss", "restart-all"}, w.Kind) && w.End > op.Return-time.Second && w.Start < op.Return+spread
		}) {
			all = append(all, fmt.Sprintf("answer %s is on no dashboard", id))
		}
	}
	return all
}

// writeKinds names the writes that must be acknowledged, and not merely answered.
var writeKinds = judging.Writes(func(request any) bool {
	switch request.(type) {
	case a.Events, a.Shared:
		return !isSenseless(request)
	}
	return false
})
