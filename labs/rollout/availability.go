package rollout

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
	r "faultlab/nodes/rollout"
)

const heard = 2 * time.Second // after a cut began, the leader may still go by what it heard before

func isAsk(op *history.Op) bool {
	_, asks := op.In.(r.Ask)
	return asks
}

// available are the promises of who is served while what is wrong, and of recovery.
func available(t nodes.Topology, known *labs.Facts[*facts]) []labs.Guarantee {
	server := func(op *history.Op) string { return "at " + op.Node }
	return []labs.Guarantee{
		{
			ID: "A1", Name: "available-always",
			Statement: "Whatever is released, good or bad, flipped, rolled back or frozen, and with one node down, 99 % of what users ask is answered, with no gap over 1 s at any server.",
			Under:     labs.SafetyFaults,
			Checker: checker.Availability{
				Class: "requests of users, with one node down at most",
				When:  func(f checker.Faults) bool { return labs.OneDown(len(t.Members), labs.Harmful(f.All())) },
				Of:    func(op *history.Op, _ checker.Faults) bool { return isAsk(op) }, Per: server, Gap: time.Second,
			},
		}, {
			ID: "A2", Name: "available-inside-cut",
			Statement: "While a region is cut off, 99 % of what its users ask is answered, with no gap over 1 s at any server, and no version comes to that region.",
			Under:     labs.SafetyFaults, Exercised: labs.CutsRegion,
			Checker: checker.Func(func(h *history.History) history.Result {
				if res := known.In(h).comesToNobody(); res.Verdict == history.Fail {
					return res
				}
				return checker.Availability{
					Class: "requests of users in a region that is cut off",
					When:  func(f checker.Faults) bool { _, cut := labs.OnlyCutOff(h.Members, f.Active, f.Recent); return cut },
					Of: func(op *history.Op, f checker.Faults) bool {
						cut, _ := labs.OnlyCutOff(h.Members, f.Active, f.Recent)
						return isAsk(op) && op.Region == cut
					},
					Per: server, Gap: time.Second, Least: 3 * time.Second,
				}.Check(h)
			}),
		}, {
			ID: "A3", Name: "available-without-controllers",
			Statement: "While all controllers are gone, 99 % of what users ask is answered, with no gap over 1 s at any server, and nothing can be released.",
			Under:     labs.SafetyFaults, Exercised: killsControllers,
			Checker: checker.Func(func(h *history.History) history.Result {
				if res := known.In(h).releasesNothing(); res.Verdict == history.Fail {
					return res
				}
				return checker.Availability{
					Class: "requests of users without controllers",
					When:  func(f checker.Faults) bool { return uncontrolled(h.Members, f) },
					Of:    func(op *history.Op, _ checker.Faults) bool { return isAsk(op) },
					Per:   server, Gap: time.Second, Least: 3 * time.Second,
				}.Check(h)
			}),
		}, {
			ID: "R1", Name: "recovers",
			Statement: "Within 10 s of the last heal the users of every region are served, and from then on 99 % of what they ask is answered; all servers are at the same entry, and every controller has its vote." + judging.WritesAgain,
			Under:     labs.SafetyFaults, Inside: true,
			Checker: checker.Recovery{
				Writes: writeKinds, NeedsFault: true,
				Class: "requests of users", Of: isAsk,
				Unfinished: func(h *history.History) []string {
					return append(labs.Unseated(h, func(string) []nodes.ID { return r.NewLayout(t).Controllers }), known.In(h).behind()...)
				},
			},
		},
	}
}

func cuts(s nemesis.Schedule) string {
	if slices.ContainsFunc(s, func(f nemesis.Fault) bool { return f.Kind == "partition" }) {
		return ""
	}
	return "no fault of this run cuts anything off"
}

func killsControllers(s nemesis.Schedule) string {
	if slices.ContainsFunc(s, func(f nemesis.Fault) bool {
		return f.Role == crew.Role || f.Kind == "kill" && len(f.Nodes) == 3 && !slices.ContainsFunc(f.Nodes, func(id nodes.ID) bool { return !controls(string(id)) })
	}) {
		return ""
	}
	return "no fault of this run kills all controllers"
}

// uncontrolled says that all controllers are down, and that nothing else is wrong.
func uncontrolled(members []history.Member, f checker.Faults) bool {
	harm := labs.Harmful(f.All())
	return len(harm) == 1 && len(labs.Harmful(f.Active)) == 1 && gone(members, harm[0])
}

// gone says that a window takes all controllers, and no server.
func gone(members []history.Member, w history.Window) bool {
	for _, m := range members {
		if controls(m.ID) != slices.Contains(w.Down, m.ID) {
			return false
		}
	}
	return true
}

// comesToNobody wants no version to have come to a region that was cut off.
func (f *facts) comesToNobody() history.Result {
	for _, w := range f.h.Windows {
		region, cut := labs.CutOff(f.h.Members, w)
		w = w.Surely()
		for i := range f.entries {
			e := &f.entries[i]
			if !cut || !w.Took || e.at < w.Start+heard || e.at > w.End || e.What != "Advance" {
				continue
			}
			if comes := e.Trial != 0 && e.Step == whole+slices.Index(f.regions, region); comes || e.Proven != f.entries[i-1].Proven {
				return history.Refuted(nil, "a version came to region %s, or past it, with entry %d, at %.3f s, when that was cut off", region, e.Entry, e.at.Seconds())
			}
		}
	}
	return history.Passed("no version came to a region that was cut off")
}

// releasesNothing wants nothing to have been entered in the log while all controllers were down.
func (f *facts) releasesNothing() history.Result {
	for _, w := range f.h.Windows {
		if w.Took && gone(f.h.Members, w) {
			w = w.Surely()
			for i := range f.entries {
				if e := &f.entries[i]; e.at > w.Start && e.at < w.End {
					return history.Refuted(nil, "entry %d was made at %.3f s, when all controllers were down", e.Entry, e.at.Seconds())
				}
			}
		}
	}
	return history.Passed("nothing was released")
}

// behind are the servers that do not know, in the end, what had been entered 2 s before.
func (f *facts) behind() (all []string) {
	last, due := map[string]uint64{}, uint64(0)
	for i := range f.entries {
		if e := &f.entries[i]; e.at < f.h.End-2*time.Second {
			due = e.Entry
		}
	}
	for i := range f.h.Events {
		if e, ok := f.h.Events[i].Event.(r.Follows); ok {
			last[f.h.Events[i].Node] = max(last[f.h.Events[i].Node], e.Entry)
		}
	}
	for _, m := range f.h.Members {
		if !controls(m.ID) && last[m.ID] < due {
			all = append(all, fmt.Sprintf("server %s is at entry %d, and the log was at %d", m.ID, last[m.ID], due))
		}
	}
	return all
}

// writeKinds names the writes that must be acknowledged, and not merely answered.
var writeKinds = judging.Writes(func(request any) bool {
	switch request.(type) {
	case r.Publish, r.Freeze:
		return true
	}
	return false
})
