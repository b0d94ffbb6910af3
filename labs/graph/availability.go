package graph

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
	"faultlab/nodes/graph"
	"faultlab/nodes/replicated"
)

// available are the promises of who is served while what is wrong, and of recovery.
func available(t nodes.Topology, known *labs.Facts[*facts]) []labs.Guarantee {
	one := labs.OneNodeDown(t, "requests", atOnce)
	one.Statement += " While messages overtake each other that is said of requests that stay in their region alone."
	inOrder := one.Checker.(checker.Availability)
	inOrder.Writes = writeKinds
	one.Checker = checker.Func(func(h *history.History) history.Result {
		f, a := known.In(h), inOrder
		a.Of = func(op *history.Op, faults checker.Faults) bool {
			region, stays := f.stays(op)
			return atOnce(op) && (!overtake(faults) || stays && region == op.Region)
		}
		return a.Check(h)
	})
	return []labs.Guarantee{
		one,
		{
			ID: "A2", Name: "available-around-cut",
			Statement: "While a region is cut off, 99 % of all writes and looks that stay on one side are served from 3 s on, on both sides, and so are questions for results outside; who looks across the cut hears not_now.",
			Under:     labs.SafetyFaults, Exercised: labs.CutsRegion, Inside: true, Timed: true,
			Checker: checker.Func(func(h *history.History) history.Result {
				f := known.In(h)
				if r := f.across(); r.Verdict == history.Fail {
					return r
				}
				return checker.Availability{
					Class: "requests that stay on one side of a cut",
					When: func(faults checker.Faults) bool {
						_, cut := labs.OnlyCutOff(h.Members, faults.All(), nil)
						return cut
					},
					Of: func(op *history.Op, faults checker.Faults) bool {
						cut, _ := labs.OnlyCutOff(h.Members, faults.All(), nil)
						if _, asks := op.In.(graph.Result); asks {
							return op.Region != cut
						}
						region, one := f.stays(op)
						return one && (region == cut) == (op.Region == cut)
					},
					Served: labs.Answered, Writes: writeKinds, Settle: 3 * time.Second, Least: 2 * time.Second,
				}.Check(h)
			}),
		}, {
			ID: "A3", Name: "available-without-jobs",
			Statement: "While all of S is gone, 99 % of all writes and looks are served from 3 s on, everywhere.",
			Under:     labs.SafetyFaults, Inside: true, Timed: true,
			Exercised: labs.Lacks("no fault of this run takes down all of S", func(f nemesis.Fault) bool {
				return f.Role == coordinators.Role && (f.Kind == "kill" || f.Kind == "power-loss")
			}),
			Checker: checker.Func(func(h *history.History) history.Result {
				return checker.Availability{
					Class: "writes and looks without S",
					When: func(faults checker.Faults) bool {
						all := labs.Harmful(faults.All())
						return len(all) == 1 && !overtake(faults) && without(h.Members, all[0])
					},
					Of: func(op *history.Op, _ checker.Faults) bool {
						_, result := op.In.(graph.Result)
						return atOnce(op) && !result
					},
					Served: labs.Answered, Writes: writeKinds, Settle: 3 * time.Second, Least: 2 * time.Second,
				}.Check(h)
			}),
		}, {
			ID: "R1", Name: "recovers",
			Statement: "Within 10 s of the last heal the clients of every region are served, and each job that had begun is over; no edge waits for its other end; from then on 99 % of all requests are answered, and every group has the members that it had." + judging.WritesAgain,
			Under:     labs.SafetyFaults, Inside: true,
			Checker: checker.Recovery{
				Writes: writeKinds, NeedsFault: true,
				Class: "requests", Of: atOnce, Served: labs.Answered,
				Unfinished: func(h *history.History) []string {
					return append(labs.Unseated(h, func(name string) []nodes.ID {
						all := graph.Groups(t)
						return all[slices.IndexFunc(all, func(g replicated.Group) bool { return g.Name == name })].Voters
					}), known.In(h).unfinished()...)
				},
			},
		},
	}
}

// atOnce says that a client expects an answer at once: what S does may have to wait for a job.
func atOnce(op *history.Op) bool {
	switch op.In.(type) {
	case graph.Run, graph.Checkpoint, graph.Move:
		return false
	}
	return true
}

// overtake says that messages may be held back, by up to ten times what they take: between regions that is longer than whoever looks
// waits.
func overtake(faults checker.Faults) bool {
	return slices.ContainsFunc(faults.All(), func(w history.Window) bool { return w.Kind == "reorder" })
}

// without says that a window takes down all of S, and nobody else.
func without(members []history.Member, w history.Window) bool {
	return !slices.ContainsFunc(members, func(m history.Member) bool {
		return coordinators.Has(nodes.ID(m.ID)) != slices.Contains(w.Down, m.ID)
	})
}

// stays returns the only region that a request has to reach, if it is certain that there is but one.
func (f *facts) stays(op *history.Op) (region string, one bool) {
	vertex := 0
	switch in := op.In.(type) {
	case graph.Link:
		vertex = in.From
	case graph.Unlink:
		vertex = in.From
	case graph.Drop:
		vertex = in.Vertex
	case graph.Near:
		if in.Hops == 1 {
			vertex = in.Of
		}
	}
	if !graph.Is(vertex) || f.moves[graph.CommunityOf(vertex)] {
		return "", false
	}
	return regionOf(vertex), true
}

// across wants whoever looks across a cut to be told that it is not possible now.
func (f *facts) across() history.Result {
	for _, w := range f.h.Windows {
		cut, is := labs.CutOff(f.h.Members, w)
		w = w.Surely()
		if !is || !w.Took || !f.alone(w, w.End) {
			continue
		}
		asked, told, silent := 0, 0, -1
		for i := range f.h.Ops {
			op := &f.h.Ops[i]
			if _, looks := op.In.(graph.Near); !looks || op.Call < w.Start+time.Second || op.Call+time.Second > w.End {
				continue
			}
			region, one := f.stays(op)
			if !one || (region == cut) == (op.Region == cut) {
				continue
			}
			asked++
			if _, no := op.Out.(replicated.NotNow); no {
				told++
			} else {
				silent = i
			}
		}
		if 10*told < 9*asked {
			return history.Refuted([]int{silent}, "of %d looks across a cut %d were told that it is not possible now", asked, told)
		}
	}
	return history.Passed("all who looked across a cut were told")
}

// unfinished names the jobs that had begun by the last heal, and were not over 10 s later.
func (f *facts) unfinished() (all []string) {
	if since := f.h.Healed + 5*time.Second; f.h.End > since+7*time.Second && !slices.ContainsFunc(f.jobs, func(j *job) bool {
		return slices.ContainsFunc(j.steps, func(s step) bool { return s.at > since })
	}) && slices.ContainsFunc(f.h.Ops, func(op history.Op) bool {
		_, runs := op.In.(graph.Run)
		_, refused := op.Out.(replicated.Refused)
		return runs && !refused && op.Phase == history.Recovery && since < op.Call && op.Call < f.h.End-7*time.Second
	}) {
		all = append(all, "no job did a step from 5 s after the last heal on, though clients ask for one after another")
	}
	if f.left != "" {
		all = append(all, f.left)
	}
	for _, j := range f.jobs {
		if until := f.h.Healed + 10*time.Second; j.What != "" && j.at < f.h.Healed && f.h.End > until && (j.ended == nil || j.end > until) {
			all = append(all, fmt.Sprintf("job %d, which began at %.3f s, was not over 10 s after the last heal", j.Job, j.at.Seconds()))
		}
	}
	return all
}

// writeKinds names the writes that must be acknowledged, and not merely answered.
var writeKinds = judging.Writes(func(request any) bool {
	switch request.(type) {
	case graph.Link, graph.Unlink:
		return possible(request)
	}
	return false
})
