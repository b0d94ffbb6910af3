package controlplane

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
	p "faultlab/nodes/controlplane"
	"faultlab/nodes/replicated"
)

// call returns the region of the service that is called, and whether that must always run. What is to be refused is none.
func call(op *history.Op) (region string, gold, ok bool) {
	in, ok := op.In.(p.Call)
	if !ok || mistaken(in) {
		return "", false, false
	}
	return in.Service[:1], in.Service[1:] != "/s3", true
}

// served says that a call was done, or that a bronze service had no room for it.
func served(op *history.Op) bool {
	_, gold, _ := call(op)
	_, told := op.Out.(replicated.NotNow)
	return op.Outcome == history.OK || !gold && told
}

// odd counts the operations that take something from a region. Clients that ask for everything twice, which no forecast knows,
// count for two.
func odd(windows []history.Window) (n int) {
	for _, w := range windows {
		switch {
		case w.Kind == "duplicate-submit":
			n += 2
		case w.Kind == "ops" && slices.Contains([]string{"drain", "wear", "replace", "mute", "freeze"}, w.Form):
			n++
		}
	}
	return n
}

// available are the promises of who is served while what is wrong, and of recovery.
func available(t nodes.Topology, known *labs.Facts[*facts]) []labs.Guarantee {
	inside := func(op *history.Op, region string) bool {
		of, _, calls := call(op)
		return calls && of == region && op.Region == region
	}
	return []labs.Guarantee{
		{
			ID: "A1", Name: "available-one-machine-down",
			Statement: "While no more than one node is down, frozen or cut off, 99 % of all calls to services that must run are served from 3 s on, with no gap over 2 s.",
			Under:     labs.SafetyFaults,
			Checker: checker.Func(func(h *history.History) history.Result {
				return checker.Availability{
					Class: "calls to services that must run, with one node down at most",
					When: func(f checker.Faults) bool {
						harm := labs.Harmful(f.All())
						return odd(f.All()) == 0 && labs.OneDown(len(t.Members), harm) || len(harm) == 0 && odd(f.All()) == 1
					},
					During: judging.NodeDown,
					Of:     func(op *history.Op, _ checker.Faults) bool { _, gold, _ := call(op); return gold },
					Settle: 3 * time.Second,
				}.Check(withWear(h))
			}),
		}, {
			ID: "A2", Name: "available-without-controllers",
			Statement: "While all controllers of a region are gone, 99 % of the calls there are served, or told at once that a bronze service has no room.",
			Under:     labs.SafetyFaults, Exercised: takesControllers,
			Checker: checker.Func(func(h *history.History) history.Result {
				return checker.Availability{
					Class:  "calls in a region without controllers",
					When:   func(f checker.Faults) bool { return uncontrolled(f) != "" },
					Of:     func(op *history.Op, f checker.Faults) bool { return inside(op, uncontrolled(f)) },
					Served: served, Least: 3 * time.Second,
				}.Check(withWear(h))
			}),
		}, {
			ID: "A3", Name: "available-inside-cut",
			Statement: "While a region is cut off, 99 % of the calls of its own clients are served, or told at once that a bronze service has no room; the others see that they hear nothing of it.",
			Under:     labs.SafetyFaults, Exercised: labs.CutsRegion,
			Checker: checker.Func(func(h *history.History) history.Result {
				if res := known.In(h).ages(); res.Verdict == history.Fail {
					return res
				}
				cut := func(f checker.Faults) string {
					region, _ := labs.OnlyCutOff(h.Members, f.Active, f.Recent)
					if odd(f.All()) > 0 {
						return ""
					}
					return region
				}
				return checker.Availability{
					Class:  "calls inside a region that is cut off",
					When:   func(f checker.Faults) bool { return cut(f) != "" },
					Of:     func(op *history.Op, f checker.Faults) bool { return inside(op, cut(f)) },
					Served: served, Least: 3 * time.Second,
				}.Check(withWear(h))
			}),
		}, {
			ID: "A4", Name: "available-without-telemetry",
			Statement: "While the telemetry of a region is lost, 99 % of the calls there are served, or told at once that a bronze service has no room; and no replica is taken away for want of load.",
			Under:     labs.SafetyFaults, Exercised: lacks("ops:mute", "no telemetry is lost in this run"),
			Checker: checker.Func(func(h *history.History) history.Result {
				f := known.In(h)
				if res := f.scalesIn(); res.Verdict == history.Fail {
					return res
				}
				later := withWear(h)
				later.Windows = append(slices.DeleteFunc(later.Windows, func(w history.Window) bool { return w.Form == "mute" }), f.on("mute")...)
				mute := func(f checker.Faults) string {
					for _, region := range regions {
						active := felt(region, f.Active)
						muted := slices.ContainsFunc(active, func(w history.Window) bool { return w.Form == "mute" })
						if muted && odd(active) == 1 && len(labs.Harmful(felt(region, f.All()))) == 0 {
							return region
						}
					}
					return ""
				}
				return checker.Availability{
					Class:  "calls in a region without telemetry",
					When:   func(f checker.Faults) bool { return mute(f) != "" },
					Of:     func(op *history.Op, f checker.Faults) bool { return inside(op, mute(f)) },
					Served: served, Least: 3 * time.Second,
				}.Check(later)
			}),
		}, {
			ID: "A5", Name: "gold-first",
			Statement: "While a region has too little room for all, 99 % of the calls to its services that must run are served, and 99 % of those to others are served or told at once that there is no room.",
			Under:     labs.SafetyFaults, Inside: true,
			Checker: checker.Func(func(h *history.History) history.Result {
				later := withWear(h)
				later.Windows = append(later.Windows, known.In(h).short()...)
				short := func(f checker.Faults, region string) bool {
					return slices.ContainsFunc(f.Active, func(w history.Window) bool { return w.Form == "short" && w.Nodes[0] == region })
				}
				return checker.Availability{
					Class: "calls to a region that is short of room",
					When: func(f checker.Faults) bool {
						return len(labs.Harmful(f.All())) == 0 && odd(f.All()) == 0 && slices.ContainsFunc(f.Active, func(w history.Window) bool { return w.Form == "short" })
					},
					Of: func(op *history.Op, f checker.Faults) bool {
						region, _, calls := call(op)
						return calls && short(f, region)
					},
					Served: served,
				}.Check(later)
			}),
		}, {
			ID: "A6", Name: "prompt",
			Statement: "Where nothing is wrong, all machines of a region go by a new plan within 0.5 s, and replicas and volumes are where it says within 3 s.",
			Under:     labs.SafetyFaults, Inside: true, Timed: true,
			Checker: known.Judge(prompt),
		}, {
			ID: "A7", Name: "volumes",
			Statement: "Where nothing is wrong, 99 % of what is asked of volumes is done.",
			Under:     labs.SafetyFaults, Inside: true,
			Checker: checker.Func(func(h *history.History) history.Result {
				return checker.Availability{
					Class: "requests for volumes",
					When:  func(f checker.Faults) bool { return len(labs.Harmful(f.All())) == 0 && odd(f.All()) == 0 },
					Of: func(op *history.Op, _ checker.Faults) bool {
						switch in := op.In.(type) {
						case p.Store:
							return !mistaken(in)
						case p.Read:
							return slices.Contains(volumes, in.Volume)
						}
						return false
					},
					Settle: 3 * time.Second,
				}.Check(withWear(h))
			}),
		}, quick(t), {
			ID: "A9", Name: "moves-on",
			Statement: "While one machine of a region is gone, and nothing else is wrong there, no more than one of five calls of its clients to services that must run waits for it, from 1 s on.",
			Under:     labs.SafetyFaults, Timed: true, Exercised: troubled,
			Checker: known.Judge(movesOn),
		}, {
			ID: "R1", Name: "recovers",
			Statement: "Within 10 s of the last heal the services of every region answer clients of every region, and from then on 99 % of the calls are served, or told at once that a bronze service has no room; every volume is served, and every controller has its vote." + judging.WritesAgain,
			Under:     labs.SafetyFaults,
			Checker: checker.Recovery{
				Writes: writeKinds, NeedsFault: true,
				Class: "calls", Of: func(op *history.Op) bool { _, _, calls := call(op); return calls }, Served: served,
				Pairs: func(op *history.Op) []string {
					region, _, _ := call(op)
					return []string{fmt.Sprintf("services of %s for clients in %s", region, op.Region)}
				},
				Unfinished: func(h *history.History) []string {
					return append(labs.Unseated(h, func(group string) []nodes.ID { return layoutOf(t).Controllers[group] }), unread(t, h)...)
				},
			},
		},
	}
}

// unread names the volumes that nobody could read in the end.
func unread(t nodes.Topology, h *history.History) (all []string) {
	read, asked := map[string]bool{}, map[string]bool{}
	for i := range h.Ops {
		if _, reads := h.Ops[i].In.(p.Read); reads && h.Ops[i].Phase == history.Final {
			asked[h.Ops[i].Region] = true
		}
		if e, ok := servedBy(&h.Ops[i]); ok && h.Ops[i].Phase == history.Final {
			read[e.Of] = true
		}
	}
	for _, region := range t.Regions() {
		for _, volume := range volumes {
			if asked[region] && !read[region+" "+volume] {
				all = append(all, fmt.Sprintf("nobody could read volume %s of region %s in the end", volume, region))
			}
		}
	}
	return all
}

func takesControllers(s nemesis.Schedule) string {
	if slices.ContainsFunc(s, func(f nemesis.Fault) bool {
		return slices.Contains([]string{"kill", "power-loss", "pause"}, f.Kind) && (controlled(names(f.Nodes)) != "" || strings.HasPrefix(f.Role, everyController))
	}) {
		return ""
	}
	return "no fault of this run takes all controllers of a region, and them alone"
}

func names(ids []nodes.ID) (all []string) {
	for _, id := range ids {
		all = append(all, string(id))
	}
	return all
}

// controlled returns the region whose controllers these are, all of them and nobody else.
func controlled(ids []string) string {
	if len(ids) != inControl || slices.ContainsFunc(ids, func(id string) bool { return id[0] != ids[0][0] || id[1] == 'm' }) {
		return ""
	}
	return labs.RegionOf(ids[0])
}

// uncontrolled returns the region without controllers, if nothing else is wrong there.
func uncontrolled(f checker.Faults) string {
	for _, region := range regions {
		all := felt(region, f.All())
		harm := labs.Harmful(all)
		if len(harm) == 1 && len(labs.Harmful(felt(region, f.Active))) == 1 && odd(all) == 0 && controlled(harm[0].Down) == region {
			return region
		}
	}
	return ""
}

var regions = []string{"A", "B", "C"}

// ages wants the others to see that they hear nothing of a region that is cut off.
func (f *facts) ages() history.Result {
	looks := 0
	for _, w := range f.h.Windows {
		region, cut := labs.CutOff(f.h.Members, w)
		w = w.Surely()
		w.Start = f.keptBack(w.Start)
		for i := range f.h.Ops {
			op := &f.h.Ops[i]
			out, ok := op.Out.(p.Seen)
			if !cut || !w.Took || !ok || op.Region == region || op.Call < w.Start || op.Return > w.End {
				continue
			}
			for _, s := range out.Regions {
				looks++
				// What was on its way may come 0.2 s later, and a controller counts in tenths of a second, by a clock that may be slow.
				if least := (op.Call-w.Start)*8/10 - 400*time.Millisecond; s.Region == region && time.Duration(s.AgeMs)*time.Millisecond < least {
					return history.Refuted([]int{i}, "operation %d is told how region %s was %d ms ago, and that had been cut off for %.3f s", i, region, s.AgeMs, (op.Call - w.Start).Seconds())
				}
			}
		}
	}
	return history.Passed("%d looks at a region that was cut off showed its age", looks)
}

// keptBack is until when something may come that was sent before some time: links and members that are stuck then keep it until
// they go on.
func (f *facts) keptBack(at time.Duration) time.Duration {
	until := at
	for _, w := range f.h.Windows {
		if slices.Contains([]string{"clog", "pause", "slow"}, w.Kind) && w.Start <= at+lately && w.End > at {
			until = max(until, w.End)
		}
	}
	return until
}

// scalesIn wants no replica to be taken away for want of load while there is no telemetry.
func (f *facts) scalesIn() history.Result {
	for _, w := range f.on("mute") {
		for _, name := range slices.Sorted(keys(f.plans)) {
			all := f.plans[name]
			for i, x := range all {
				if i > 0 && x.region == w.Nodes[0] && x.at > w.Start+2*time.Second && x.at < w.End && x.Cause == "load" && x.Target < all[i-1].Target && x.Decision != all[i-1].Decision {
					return history.Refuted(nil, "plan %d of %s at %.3f s has %d replicas in place of %d, and nobody knew the load", x.Generation, x.Service, x.at.Seconds(), x.Target, all[i-1].Target)
				}
			}
		}
	}
	return history.Passed("no replica was taken away")
}

// short are the times in which a region had no room for all that was to run.
func (f *facts) short() (all []history.Window) {
	for _, region := range f.layout.Regions {
		plans := f.plans[region+" "+region+"/s3"]
		for i, x := range plans {
			end := f.h.End
			if i+1 < len(plans) {
				end = plans[i+1].at
			}
			if len(x.Replicas) < x.Target && end > x.at {
				all = append(all, history.Window{Kind: "ops", Form: "short", Nodes: []string{region}, Start: x.at, End: end, Took: true})
			}
		}
	}
	return all
}

// writeKinds names the writes that must be acknowledged, and not merely answered.
var writeKinds = judging.Writes(func(request any) bool {
	_, stores := request.(p.Store)
	return stores && !mistaken(request)
})
