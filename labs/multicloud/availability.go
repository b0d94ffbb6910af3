package multicloud

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	p "faultlab/nodes/multicloud"
)

const (
	deadline   = 1200 * time.Millisecond // of a request
	elsewhere  = 10 * time.Second        // within which the machines of a lost cloud run elsewhere
	evacuated  = 8 * time.Second         // within which a cloud is emptied
	shortly    = 3 * time.Second         // before which what was wrong plays no part any more
	noticed    = 4 * time.Second         // after which nothing is created any more where an interface is silent
	undecided  = time.Second             // after which nothing is on its way to the log any more, or from there to a control node
	someWhile  = 3 * time.Second
	gatewaysOf = 3 // control nodes
)

// available are the promises of who is served while what is wrong, and of recovery.
func available(t nodes.Topology, known *labs.Facts[*facts]) []labs.Guarantee {
	served := func(a checker.Availability, also func(*facts) history.Result) checker.Checker {
		a.Served, a.Deadline, a.Least, a.AtLeast = labs.Answered, deadline, someWhile, 15
		a.Writes = writeKinds
		return checker.Func(func(h *history.History) history.Result {
			if r := also(known.In(h)); r.Verdict == history.Fail {
				return r
			}
			return a.Check(h)
		})
	}
	members := membersOf(t)
	return []labs.Guarantee{
		{
			ID: "A1", Name: "available-without-a-cloud",
			Statement: "While a cloud is gone, its control node too, 99 % of all requests elsewhere are answered from 3 s on; and its machines that may run anywhere run elsewhere within 10 s, as far as the limit and the quotas allow.",
			Under:     labs.SafetyFaults, Inside: true, Timed: true, Exercised: losesCloud,
			Checker: served(checker.Availability{
				Class:  "requests outside a cloud that is gone",
				When:   func(f checker.Faults) bool { return gone(members, f.All()) != "" },
				Of:     func(op *history.Op, f checker.Faults) bool { return op.Region != gone(members, f.All()) },
				Settle: 3 * time.Second,
			}, failover),
		}, {
			ID: "A2", Name: "available-without-an-interface",
			Statement: "While the interface of a provider is silent, 99 % of all requests are answered, and from 4 s on what may be anywhere is created elsewhere.",
			Under:     labs.SafetyFaults, Inside: true, Timed: true, Exercised: silences,
			Checker: served(checker.Availability{
				Class: "requests while an interface is silent",
				When: func(f checker.Faults) bool {
					return len(labs.Harmful(f.All())) == 0 && slices.ContainsFunc(f.Active, func(w history.Window) bool { return w.Form == "outage" })
				},
				Of: func(*history.Op, checker.Faults) bool { return true },
			}, avoided),
		}, {
			ID: "A3", Name: "available-without-majority",
			Statement: "While two of the three control nodes are gone, 99 % of what clients of the third get is answered, with its age, but for what was made in the second before that; and no machine is given work that only one may do.",
			Under:     labs.SafetyFaults, Inside: true, Timed: true, Exercised: losesControl,
			Checker: checker.Func(func(h *history.History) history.Result {
				return served(checker.Availability{
					Class: "looks at resources beside the last control node",
					When:  func(f checker.Faults) bool { return lastControl(members, f) != "" },
					Of: func(op *history.Op, f checker.Faults) bool {
						in, get := op.In.(p.Get)
						return get && op.Region == lastControl(members, f) && known.In(h).made(in.Resource, labs.Harmful(f.Active)[0].Start-undecided)
					},
				}, func(f *facts) history.Result { return f.halted(members) }).Check(h)
			}),
		}, {
			ID: "A4", Name: "evacuates",
			Statement: "Where nothing else is wrong, the machines that may run anywhere have left a cloud within 8 s of its evacuation, as far as the limit and the quotas allow.",
			Under:     labs.SafetyFaults, Inside: true, Timed: true, Exercised: evacuates,
			Checker: checker.Func(func(h *history.History) history.Result { return emptied(known.In(h)) }),
		}, {
			ID: "A5", Name: "prompt",
			Statement: "Where nothing is wrong, half of all instances are ready within 2.5 s, and half of those that nobody wants any more are gone within 2.5 s; all are within 8 s.",
			Under:     labs.SafetyFaults, Inside: true, Timed: true,
			Checker: known.Judge(prompt),
		}, {
			ID: "R1", Name: "recovers",
			Statement: "Within 10 s of the last heal the clients of every cloud are served, and from then on 99 % of all requests are answered; 20 s after it, and the last change, nothing is half made, and every control node has its vote." + judging.WritesAgain,
			Under:     labs.SafetyFaults, Inside: true,
			Checker: checker.Recovery{
				Writes: writeKinds, NeedsFault: true,
				Class: "requests", Served: labs.Answered, Deadline: deadline,
				Unfinished: func(h *history.History) []string {
					return append(labs.Unseated(h, func(string) []nodes.ID { return p.Groups(t)[0].Voters }), known.In(h).halfMade()...)
				},
			},
		},
	}
}

func membersOf(t nodes.Topology) (all []history.Member) {
	for _, m := range t.Members {
		all = append(all, history.Member{ID: string(m.ID), Region: m.Region, Zone: m.Zone})
	}
	return all
}

// gone returns the cloud that is cut off, or down with its control node, if nothing else is wrong.
func gone(members []history.Member, windows []history.Window) string {
	harm := labs.Harmful(windows)
	if len(harm) != 1 {
		return ""
	}
	if region, cut := labs.CutOff(members, harm[0]); cut {
		return region
	}
	region, down := "", 0
	for _, m := range members {
		if slices.Contains(harm[0].Down, m.ID) {
			down++
			region = m.Region
		}
	}
	for _, m := range members {
		if m.Region == region && !slices.Contains(harm[0].Down, m.ID) || down != 2 {
			return ""
		}
	}
	return region
}

// lastControl returns where the one control node stands that is left, if nothing else is wrong.
func lastControl(members []history.Member, f checker.Faults) (region string) {
	harm := labs.Harmful(f.All())
	if len(harm) != 1 || len(labs.Harmful(f.Active)) != 1 || len(harm[0].Down) != gatewaysOf-1 {
		return ""
	}
	left := 0
	for _, m := range members {
		if !p.IsCloud(nodes.ID(m.ID)) && !slices.Contains(harm[0].Down, m.ID) {
			left++
			region = m.Region
		}
	}
	if left != 1 {
		return ""
	}
	return region
}

// meets are the windows that overlap a time.
func (f *facts) meets(from, to time.Duration) []history.Window {
	return slices.DeleteFunc(slices.Clone(f.h.Windows), func(w history.Window) bool { return !w.Took || w.Start >= to || w.End <= from })
}

// failover wants the machines of a lost cloud elsewhere.
func failover(f *facts) history.Result {
	return f.leave(elsewhere, func(w history.Window) string { return gone(f.h.Members, []history.Window{w}) })
}

// emptied wants those of a cloud elsewhere that is evacuated.
func emptied(f *facts) history.Result {
	return f.leave(evacuated, func(w history.Window) string {
		if w.Form != "evacuate" {
			return ""
		}
		return w.Nodes[0]
	})
}

// leave wants the machines that may run anywhere to run elsewhere so long after a window began that takes their cloud from them,
// with nothing else wrong.
func (f *facts) leave(within time.Duration, cloudOf func(history.Window) string) history.Result {
	moved := 0
	for _, w := range f.h.Windows {
		by := w.Start + within
		cloud := cloudOf(w)
		if cloud == "" || !w.Took || w.End < by || len(f.meets(w.Start-shortly, by)) > 1 {
			continue
		}
		left := map[uint64]p.Key{}
		where := map[uint64]bool{}
		for _, e := range f.log {
			n := e.Key.Resource
			switch {
			case e.at > by:
			case e.What == p.LogPlaced:
				where[n] = e.Where == "any" && e.Kind == "machine"
			case e.What == p.LogReady && e.Cloud == cloud && e.at < w.Start && where[n]:
				left[n] = e.Key
			case e.What == p.LogReady, e.What == p.LogDeleted, e.What == p.LogShort && e.at > w.Start:
				if _, was := left[n]; was && e.at > w.Start {
					moved++
				}
				delete(left, n)
			}
		}
		for _, l := range f.lives { // what had died by then has nobody who would miss it
			if l.to < w.Start && left[l.key.Resource] == l.key {
				delete(left, l.key.Resource)
			}
		}
		for _, e := range f.log {
			if k, is := left[e.Key.Resource]; is && e.Key == k {
				return history.Refuted(nil, "%v was in %s, which it was to leave from %.3f s on, and %v later it ran nowhere else", k, cloud, w.Start.Seconds(), within)
			}
		}
	}
	if moved == 0 {
		return history.Skipped("no machine had to leave a cloud while nothing else was wrong")
	}
	return history.Passed("%d machines ran elsewhere in time", moved)
}

// made says whether there was a resource by a time.
func (f *facts) made(resource string, by time.Duration) bool {
	number := p.KeyOf(resource).Resource
	return f.has(by, func(e *entry) bool { return e.What == p.LogCreated && e.Key.Resource == number })
}

// avoided wants nothing to be created where an interface has been silent for a while.
func avoided(f *facts) history.Result {
	for _, w := range f.h.Windows {
		ends := func(o history.Window) bool { return o.Form == "outage" && o.Nodes[0] == w.Nodes[0] && o.End < w.End }
		if w.Form != "outage" || !w.Took || slices.ContainsFunc(f.meets(w.Start, w.End), ends) { // two that overlap end together
			continue
		}
		if len(labs.Harmful(f.meets(w.Start-3*time.Second, w.End))) > 0 {
			continue
		}
		for _, e := range f.log {
			if e.What == p.LogPlaced && e.Where == "any" && e.at > w.Start+noticed && e.at < w.End && slices.Contains(w.Nodes, e.Cloud) {
				return history.Refuted(nil, "%v was to be made in %s at %.3f s, whose interface had been silent for 4 s", e.Key, e.Cloud, e.at.Seconds())
			}
		}
		for at := w.Start + quiet; at < w.End; at += time.Second {
			if cloud := w.Nodes[0]; f.runs(cloud, at-quiet, at) && !f.gaveWork(cloud, at) {
				return history.Refuted(nil, "the machines of %s were given no work in the 2 s before %.3f s, though its interface alone was silent", cloud, at.Seconds())
			}
		}
	}
	return history.Passed("nothing was created there")
}

// halted wants no work of singles in the log while there is no majority.
func (f *facts) halted(members []history.Member) history.Result {
	for _, w := range f.h.Windows {
		if !w.Took || lastControl(members, checker.Faults{Active: []history.Window{w}}) == "" {
			continue
		}
		for i := range f.h.Ops {
			op := &f.h.Ops[i]
			is, told := op.Out.(p.Is)
			if !told || op.Call < w.Start+undecided || op.Return > w.End {
				continue
			}
			// A node counts in tenths of a second, by a clock that may be slow, and the last entry may have been some time before.
			age, least := time.Duration(is.AgeMs)*time.Millisecond, (op.Call-w.Start)*8/10-400*time.Millisecond
			if age < least || age > (op.Return-w.Start)*12/10+3*time.Second && len(f.meets(w.Start-5*time.Second, w.End)) == 1 {
				return history.Refuted([]int{i}, "operation %d is told what was known %v ago, and most control nodes had been gone for %v", i, age, op.Call-w.Start)
			}
		}
		for _, e := range f.log {
			if len(e.Singles) > 0 && e.at > w.Start+undecided && e.at < w.End {
				return history.Refuted(nil, "%v was given work at %.3f s, when most control nodes were gone", e.Singles[0], e.at.Seconds())
			}
		}
	}
	return history.Passed("no single resource worked")
}

// halfMade names what is not ready though all was well for long enough.
func (f *facts) halfMade() (all []string) {
	if f.h.End < f.h.Healed+settled {
		return nil
	}
	for _, cloud := range p.Clouds {
		if f.runs(cloud, f.h.End-settled, f.h.End) && !f.gaveWork(cloud, f.h.End) {
			all = append(all, "the machines of "+cloud+" get no work")
		}
	}
	for _, x := range f.things() {
		if x.short > f.h.End-shortly-someWhile && f.full(x.cloud) { // it may be nowhere else, and is tried every 3 s
			continue
		}
		if !x.deleted && x.single && x.worked < f.h.End-someWhile && x.asked < f.h.End-settled {
			all = append(all, fmt.Sprintf("%v gets no work", x.key))
		}
		if !x.deleted && x.ready != x.key && x.asked < f.h.End-settled {
			all = append(all, fmt.Sprintf("%v was to be made in %s and is not ready", x.key, x.cloud))
		}
	}
	return all
}

// full says whether a cloud has no quota left in the end.
func (f *facts) full(cloud string) bool {
	n := 0
	for i := range f.lives {
		if l := &f.lives[i]; l.cloud == cloud && l.to > f.h.End {
			n++
		}
	}
	return n >= p.Quotas[cloud]
}

// runs says whether a cloud has a machine that was ready all the time.
func (f *facts) runs(cloud string, from, to time.Duration) bool {
	return slices.ContainsFunc(f.lives, func(l life) bool {
		return l.cloud == cloud && l.Kind == "machine" && l.from < from && l.to > to &&
			f.has(from, func(e *entry) bool { return e.What == p.LogReady && e.Key == l.key }) &&
			!f.has(to, func(e *entry) bool {
				return e.Key.Resource == l.key.Resource && (e.What == p.LogDeleted || e.Key.Generation > l.key.Generation)
			})
	})
}

// writeKinds names the writes that must be acknowledged, and not merely answered. A rejected create is left out: with enough
// clients or a lost cloud, the price limit and the quotas rule out every create.
func writeKinds(op *history.Op) []string {
	switch in := op.In.(type) {
	case p.Create:
		if op.Outcome != history.Failed {
			return []string{"Create requests"}
		}
	case p.Delete:
		if !slices.Contains(nobodys, in.Resource) {
			return []string{"Delete requests"}
		}
	}
	return nil
}
