package cdn

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	"faultlab/nodes/cdn"
)

const (
	servedFor = 10 * time.Second // what an edge holds, once the core is out of reach
	publishIn = 6 * time.Second
)

// available are the promises of who is served while what is wrong, and of recovery.
func available(t nodes.Topology, known *labs.Facts[*facts]) []labs.Guarantee {
	gets := func(a checker.Availability) checker.Availability {
		a.Served, a.Deadline = labs.Answered, deadline
		return a
	}
	return []labs.Guarantee{
		{
			ID: "A1", Name: "available-one-node-down",
			Statement: "While no more than one node is down, frozen or cut off, 99 % of all gets are answered from 3 s on, with no gap over 2 s. Each cut of a flapping core node restarts the 3 s.",
			Under:     labs.SafetyFaults, Exercised: labs.DownsOne,
			Checker: gets(checker.Availability{
				Class: "gets with one node down at most",
				When: func(f checker.Faults) bool {
					return labs.OneDown(len(t.Members), labs.Harmful(f.All())) && !slices.ContainsFunc(f.All(), flapsCore)
				},
				During: judging.NodeDown,
				Of:     func(op *history.Op, _ checker.Faults) bool { return isGet(op) },
				Settle: 3 * time.Second,
			}),
		}, {
			ID: "A2", Name: "available-around-cut",
			Statement: "While a region is cut off, 99 % of all gets elsewhere are answered from 3 s on, and objects are published there within 6 s unless messages are delayed; inside, 99 % of what its edges hold is answered for 10 s, and nothing is published.",
			Under:     labs.SafetyFaults, Exercised: labs.CutsRegion, Inside: true, Timed: true,
			Checker: checker.Func(func(h *history.History) history.Result {
				f := known.In(h)
				if r := f.publishing(); r.Verdict == history.Fail {
					return r
				}
				if r := f.holding(func(w history.Window) (string, bool) { return labs.CutOff(h.Members, w) }); r.Verdict == history.Fail {
					return r
				}
				return gets(checker.Availability{
					Class: "gets outside a region that is cut off",
					When: func(f checker.Faults) bool {
						_, cut := labs.OnlyCutOff(h.Members, f.All(), nil)
						return cut
					},
					Of: func(op *history.Op, f checker.Faults) bool {
						cut, _ := labs.OnlyCutOff(h.Members, f.All(), nil)
						return isGet(op) && op.Region != cut
					},
					Settle: 3 * time.Second, Least: 2 * time.Second,
				}).Check(h)
			}),
		}, {
			ID: "A3", Name: "available-without-core",
			Statement: "While all core nodes are gone, 99 % of what edges hold is answered for 10 s.",
			Under:     labs.SafetyFaults, Exercised: killsCore, Inside: true, Timed: true,
			Checker: checker.Func(func(h *history.History) history.Result {
				return known.In(h).holding(func(w history.Window) (string, bool) { return "", coreless(h.Members, w) })
			}),
		}, {
			ID: "R1", Name: "recovers",
			Statement: "Within 10 s of the last heal the users of every region are served, and from then on 99 % of all gets are answered, with no part of a version fetched more than three times at once; every core node has its vote." + judging.WritesAgain,
			Under:     labs.SafetyFaults, Inside: true,
			Checker: checker.Recovery{
				Writes: writeKinds, NeedsFault: true,
				Class: "gets", Of: isGet, Served: labs.Answered, Deadline: deadline,
				Unfinished: func(h *history.History) []string {
					return append(labs.Unseated(h, func(string) []nodes.ID { return cdn.Groups(t)[0].Voters }), known.In(h).herd()...)
				},
			},
		},
	}
}

// flapsCore reports whether a window cuts off a core node repeatedly. Each cut is a new failure. If the node leads and the cuts
// are shorter than the election timeout, it stays the leader, and the core is unreachable for half of the window.
func flapsCore(w history.Window) bool {
	return w.Form == "flapping" && slices.ContainsFunc(w.Nodes, isCore)
}

// coreless says that a window takes all core nodes, and no other.
func coreless(members []history.Member, w history.Window) bool {
	return !slices.ContainsFunc(members, func(m history.Member) bool { return isCore(m.ID) != slices.Contains(w.Down, m.ID) })
}

// alone says that nothing else was wrong from shortly before a window until a time. Clocks and small disks count: leases and what
// edges hold depend on them.
func (f *facts) alone(w history.Window, until time.Duration) bool {
	n := 0
	for _, o := range f.h.Windows {
		if o.Took && o.Start < until && o.End+3*time.Second > w.Start && (o.Form == "resize" || o.Kind == "clock" || len(labs.Harmful([]history.Window{o})) > 0) {
			n++
		}
	}
	return n == 1
}

// timely reports whether a window lasted beyond a deadline, and no other fault lost or delayed messages until then.
func (f *facts) timely(w history.Window, deadline time.Duration) bool {
	return deadline < w.End && f.alone(w, deadline) && !judging.Reordered(f.h, w.Start, deadline)
}

// publishing wants publishes to go on outside a region that is cut off, and none inside.
func (f *facts) publishing() history.Result {
	for _, w := range f.h.Windows {
		region, cut := labs.CutOff(f.h.Members, w)
		w = w.Surely()
		for i := range f.h.Ops {
			op := &f.h.Ops[i]
			_, publishes := op.In.(cdn.Publish)
			switch {
			case !publishes || senseless(op.In) || !cut || !w.Took || op.Call < w.Start:
			case op.Region == region && op.Outcome == history.OK && op.Return < w.End:
				return history.Refuted([]int{i}, "an object was published in region %s, which was cut off", region)
			case op.Region != region && f.timely(w, op.Call+publishIn) && (op.Outcome != history.OK || op.Return > op.Call+publishIn):
				return history.Refuted([]int{i}, "an object was not published within 6 s, though region %s alone was cut off", region)
			}
		}
	}
	return history.Passed("objects were published outside alone")
}

// holding wants edges to answer what they hold while a window keeps them from the core: that of a region, or all if it is "".
// What an edge answered shortly before, it holds, unless it has changed since.
func (f *facts) holding(cuts func(history.Window) (region string, ok bool)) history.Result {
	type part struct {
		node, name, lang string
		number           int
	}
	asked, served, missed := 0, 0, -1
	for _, w := range f.h.Windows {
		region, cut := cuts(w)
		w = w.Surely()
		if !cut || !w.Took || !f.alone(w, min(w.End, w.Start+servedFor)) {
			continue
		}
		held := map[part]bool{}
		for i := range f.h.Ops {
			op := &f.h.Ops[i]
			in, gets := op.In.(cdn.Get)
			if !gets || senseless(in) || region != "" && op.Region != region || cdn.Founded(in.Name).Private {
				continue
			}
			from, to := 0, 0
			if len(in.Range) > 0 {
				from = in.Range[0] / cdn.PartSize
				to = max(from, min(in.Range[1], cdn.MostSize-1)/cdn.PartSize) // a user may ask for more than there can be
			}
			all := true
			for n := from; n <= to; n++ {
				p := part{op.Node, in.Name, in.Lang, n}
				if _, ok := op.Out.(cdn.Object); ok && op.Return < w.Start && op.Call > w.Start-5*time.Second {
					held[p] = true
				}
				all = all && held[p]
			}
			if !all || op.Call < w.Start || op.Call > w.Start+servedFor || op.Call+deadline > w.End || !isGet(op) || f.changes(in.Name, w.Start-8*time.Second, op.Return) {
				continue
			}
			asked++
			if op.Outcome == history.OK {
				served++
			} else {
				missed = i
			}
		}
	}
	if asked > 0 && 100*served < 99*asked && missed >= 0 && asked-served > 1 {
		return history.Refuted([]int{missed}, "of %d gets of what edges held, without the core, %d were answered", asked, served)
	}
	return judging.EnoughInFault(history.Passed("%d of %d gets of what edges held were answered without the core", served, asked), asked, 20, "gets were of what edges held without the core")
}

// herd names what was fetched from the core more than three times at once after the last heal: once by each cluster.
func (f *facts) herd() (all []string) {
	type part struct {
		cdn.Want
		changed uint64
	}
	recent := map[part][]time.Duration{}
	for i := range f.h.Events {
		b, ok := f.h.Events[i].Event.(cdn.Served)
		at := f.h.Events[i].At
		if !ok || b.Once || b.User != "" || at < f.h.Healed {
			continue
		}
		p := part{b.Want, b.Changed}
		recent[p] = append(slices.DeleteFunc(recent[p], func(t time.Duration) bool { return t < at-100*time.Millisecond }), at)
		if len(recent[p]) == 4 {
			all = append(all, fmt.Sprintf("part %d of %s was fetched four times within 100 ms at %.3f s", b.Number, b.Name, at.Seconds()))
		}
	}
	return all
}

// writeKinds names the writes that must be acknowledged, and not merely answered.
var writeKinds = judging.Writes(func(request any) bool {
	switch request.(type) {
	case cdn.Publish, cdn.Purge:
		return !senseless(request)
	}
	return false
})
