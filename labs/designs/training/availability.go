package training

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/standard"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/designs/training"
)

// pace is the longest time that the checks allow between two steps while no worker has a fault.
const pace = 4 * slowestStep

func availability(known *labs.Facts[*facts]) []labs.Guarantee {
	// Stores need no leader to answer, so this bound does not depend on the election timeout.
	letters := standard.OneNodeDown(nodes.Topology{},
		standard.Requests{Name: "prediction requests", Of: standard.Matching(isNext)})
	letters.Name, letters.Settle = "available-without-workers", time.Second
	letters.Statement = "Starting 1 s after workers or a rack fail, the storage nodes that are not cut off answer " +
		"99% of prediction requests. At most 2 s pass between answers."
	letters.Scope = func(_ *history.History, f checker.Faults) (string, bool) { return "", storesServe(f.All()) }
	letters.Unless = nil
	letters.Covers = func(h *history.History, op *history.Op, _ string, f checker.Faults) bool {
		return !isCutOff(h.Members, op.Node, f.All())
	}
	kills := func(role byte, name string) func(nemesis.Schedule) string {
		why := "no fault of this run kills all " + name + " for " + judging.Limit(2*pace)
		return labs.Lacks(why, func(f nemesis.Fault) bool { return killsAll(f, role) })
	}
	claim := " are down and no other fault is active, training continues. " +
		"The time between two steps is at most " + judging.Limit(pace) + "."
	return []labs.Guarantee{
		letters.Guarantee(),
		{
			// Only coordinators report a job's step, so clients cannot see it while they are down.
			ID: "A2", Name: "steps-without-coordinators", Inside: true, Timed: true, Exercised: kills(coordinator,
				"coordinators"),
			Statement: "While all coordinators" + claim, Checker: known.Judge(stepsWithoutCoordinators),
		}, {
			ID: "A3", Name: "steps-without-stores", Timed: true, Exercised: kills(store, "storage nodes"),
			Statement: "While all storage nodes" + claim, Checker: known.Judge(stepsWithoutStores),
		},
		standard.Recovery{
			Requests: standard.Requests{Name: "status, submit and prediction requests",
				Of: standard.Matching(isQuestion), Writes: writeKinds},
			Unfinished: func(h *history.History) []string {
				_, stalls := progress(h, span{h.Healed + judging.Recovery, h.End})
				return stalls
			},
		}.Guarantee(),
	}
}

// isCutOff reports whether a store may lack a job's first checkpoint during the given faults. That is so if it cannot
// reach a coordinator that may lead, or if it can reach no other store.
func isCutOff(members []history.Member, id string, windows []history.Window) bool {
	cut := func(a, b string) bool {
		return slices.ContainsFunc(windows, func(w history.Window) bool {
			return slices.Contains(w.Cuts, history.Link{From: a, To: b}) || slices.Contains(w.Cuts, history.Link{From: b, To: a})
		})
	}
	hasPeer := func(a string) bool {
		return slices.ContainsFunc(members, func(m history.Member) bool { return m.ID[0] == a[0] && m.ID != a && !cut(a, m.ID) })
	}
	return !hasPeer(id) || slices.ContainsFunc(members, func(m history.Member) bool {
		return m.ID[0] == coordinator && cut(id, m.ID) && hasPeer(m.ID)
	})
}

func isNext(op *history.Op) bool {
	_, is := op.In.(training.Next)
	return is
}

func isQuestion(op *history.Op) bool {
	switch op.In.(type) {
	case training.Status, training.Submit:
		return true
	}
	return isNext(op)
}

// storesServe reports whether the stores must stay available during the given faults. Every harmful fault must be a
// partition, kill, power loss or pause. Together, the faults must affect at most one store. All partitions together
// count as one affected store.
func storesServe(windows []history.Window) bool {
	lost := map[string]bool{}
	for _, w := range labs.Harmful(windows) {
		if !slices.Contains([]string{"partition", "kill", "power-loss", "pause"}, w.Kind) {
			return false
		}
		for _, id := range w.Down {
			if id[0] == store {
				lost[id] = true
			}
		}
		if len(w.Cuts) > 0 {
			lost["a store behind the cut"] = true
		}
	}
	return len(lost) <= 1
}

// killsAll reports whether the fault f kills all nodes of a role for at least 2*pace. A role is identified by the first
// letter of its nodes' names.
func killsAll(f nemesis.Fault, role byte) bool {
	other := func(id nodes.ID) bool { return id[0] != role }
	return f.Is("kill:zone") && f.For >= 2*pace && !slices.ContainsFunc(f.Nodes, other)
}

// without returns the intervals in which all nodes of a role were down, and no other harmful fault was active. It omits
// outages that are shorter than 2*pace. A role is identified by the first letter of its nodes' names.
func (f *facts) without(role byte) (all []span) {
	for i, w := range f.h.Windows {
		differs := func(m history.Member) bool { return (m.ID[0] == role) != slices.Contains(w.Down, m.ID) }
		if !w.Took || w.End-w.Start < 2*pace || slices.ContainsFunc(f.h.Members, differs) {
			continue
		}
		others := *f.h
		others.Windows = slices.Delete(slices.Clone(f.h.Windows), i, i+1)
		if (judging.FaultFree{Of: judging.Harmful, Grace: f.failover}).Between(&others, w.Start, w.End) {
			w = w.Surely()
			all = append(all, span{w.Start, w.End})
		}
	}
	return all
}

func stepsWithoutCoordinators(f *facts) history.Result {
	steps := 0
	for _, down := range f.without(coordinator) {
		for _, s := range f.waits() {
			// A job that has done its last step waits for its checkpoint.
			if g := f.during(s.from); s.meet(down) > pace && g != nil && !g.endedBy(s.from) {
				return history.Refuted(nil,
					"no training step completed from %s to %s, while only the coordinators were down",
					seconds(s.from), seconds(s.to))
			}
		}
		for _, at := range f.done {
			if down.from < at && at < down.to {
				steps++
			}
		}
	}
	r := history.Passed("workers completed %s while all coordinators were down", plural.Count(steps, "training step"))
	return judging.EnoughInFault(r, steps, 10, "training steps completed while all coordinators were down")
}

// stepsWithoutStores judges A3: training continues while all stores are down. It uses only the operations and the fault
// windows of f, so it needs no events.
func stepsWithoutStores(f *facts) history.Result {
	steps := 0
	for _, down := range f.without(store) {
		n, stalls := progress(f.h, down)
		if steps += n; len(stalls) > 0 {
			return history.Refuted(nil, "%s, while only the storage nodes were down", stalls[0])
		}
	}
	r := history.Passed("clients saw training advance by %s while all storage nodes were down",
		plural.Count(steps, "step"))
	return judging.EnoughInFault(r, steps, 10, "training steps were observed while all storage nodes were down")
}

// progress returns the number of training steps that clients observed in the given interval. It also describes each
// stall. A job stalls if it is unfinished and stays at one step for longer than the constant named pace.
//
// Before the last heal, a job that stays at the step of its checkpoint does not count as stalled. The workers cannot
// load that checkpoint while the stores are down.
func progress(h *history.History, in span) (steps int, stalls []string) {
	type sighting struct {
		step    int
		since   time.Duration
		stalled bool
	}
	jobs, last := submitted(h), map[int]*sighting{} // by generation
	for i := range h.Ops {
		op := &h.Ops[i]
		out, ok := op.Out.(training.At)
		if !ok || out.Workers == 0 || op.Call < in.from || op.Return > in.to {
			continue
		}
		job, s := op.In.(training.Status).Job, last[out.Generation]
		task, known := jobs[job]
		excused := !known || out.Step == task.Steps || out.Step == out.Saved && op.Call < h.Healed
		switch {
		case s == nil:
			last[out.Generation] = &sighting{step: out.Step, since: op.Return}
		case out.Step > s.step:
			steps += out.Step - s.step
			s.step, s.since = out.Step, op.Return
		case op.Call > s.since+pace && !s.stalled && !excused:
			s.stalled = true
			stalls = append(stalls, fmt.Sprintf("job %s stayed at step %d from %s to %s",
				job, s.step, seconds(s.since), seconds(op.Call)))
		}
	}
	return steps, stalls
}

func haltsSaving(f *facts) history.Result {
	uncoordinated := f.without(coordinator)
	outages := append(f.without(store), uncoordinated...)
	during := func(all []span, at time.Duration) bool {
		return slices.ContainsFunc(all, func(s span) bool { return s.from+pace < at && at < s.to })
	}
	for _, g := range f.generations {
		if during(uncoordinated, g.at) {
			return history.Refuted(nil, "worker generation %d started at %s, while all coordinators were down",
				g.Generation, seconds(g.at))
		}
	}
	for _, c := range f.kept {
		if during(outages, c.at) {
			return history.Refuted(nil, "the checkpoint of job %s at step %d completed at %s, "+
				"while all coordinators or all storage nodes were down",
				c.job, c.step, seconds(c.at))
		}
	}
	r := history.Passed("no checkpoint completed during %s of all coordinators or all storage nodes",
		plural.Count(len(outages), "outage"))
	return judging.EnoughInFault(r, len(outages), 1,
		"outages of all coordinators or all storage nodes occurred without another fault")
}

// writeKinds selects the writes that must be acknowledged, and not merely answered: valid Submit and Save requests.
var writeKinds = judging.Writes(func(request any) bool {
	switch request.(type) {
	case training.Submit, training.Save:
		return possible(request)
	}
	return false
})
