package controlplane

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	p "faultlab/nodes/controlplane"
)

func guarantees(t nodes.Topology) []labs.Guarantee {
	known := &labs.Facts[*facts]{Of: factsOf(t)}
	steady := labs.Steady(p.Groups(t), [4]string{"H13", "H14", "H15", "H16"})
	steady[2] = unlessHeldBack(steady[2], known)
	return append([]labs.Guarantee{
		{
			ID: "H1", Name: "no-stale-plan",
			Statement: "Once a machine has confirmed a plan of a service, no older one takes effect there, and no plan in force is deleted.",
			Under:     labs.SafetyFaults, Inside: true,
			Checker: checker.All{known.Judge(noStalePlan), checker.Epochs{View: servedUnder, AtLeast: 20}},
		}, {
			ID: "H2", Name: "never-below-min",
			Statement: "No plan, repair, drain or drill stops a ready replica unless as many others as the service must have were ready within the second before. One machine at a time has leave to stop one of a service, and uses that within half a second of asking or not at all.",
			Under:     labs.SafetyFaults, Inside: true,
			Checker: known.InTime(neverBelowMin),
		}, {
			ID: "H3", Name: "guardrails",
			Statement: "At most one machine of a region is under repair; after three failed repairs of one within 30 s there is no fourth for 30 s unless an administrator drains it; and none begins where half of the machines have been silent, or all is frozen. What an administrator has emptied stays empty until that is taken back.",
			Under:     labs.SafetyFaults, Inside: true, Exercised: troubled,
			Checker: known.InTime(guardrails),
		}, {
			ID: "H4", Name: "converges-no-leak",
			Statement: "10 s after the last heal each machine runs what the newest plans say, and nothing else.",
			Under:     labs.SafetyFaults, Inside: true,
			Checker: known.InTime(converges),
		}, {
			ID: "H5", Name: "volumes-durable",
			Statement: "Every value that was stored is in all later reads, once; and a volume is served by machines that have all of it, and by no others after them.",
			Under:     labs.SafetyFaults,
			Checker:   append(checker.All{known.InTime(servedWhole), checker.Epochs{View: servedBy, AtLeast: 1}}, durable(t)...),
		}, {
			ID: "H6", Name: "shadow-is-silent",
			Statement: "A policy of scaling that is only tried has no effect, and each decision is what its policy makes of the readings that it names.",
			Under:     labs.SafetyFaults, Inside: true, Exercised: lacks("ops:shadow", "no other policy is tried in this run"),
			Checker: checker.Oracle{AtLeast: 20, Answers: func(h *history.History) ([]checker.Answer, error) { return known.In(h).decisions(), nil }},
		}, {
			ID: "H7", Name: "foresees",
			Statement: "Where nothing else is wrong, machines that wear out are empty when they die, and no other is drained as worn.",
			Under:     labs.SafetyFaults, Inside: true, Timed: true, Exercised: troubled,
			Checker: known.Judge(foresees),
		}, {
			ID: "H8", Name: "one-cause",
			Statement: "A machine that is killed, paused or cut off for 4 s, with nothing else wrong for 3 s before, gives one incident within 3 s, which names it; calm gives none.",
			Under:     labs.SafetyFaults, Inside: true, Timed: true,
			Checker: known.Judge(oneCause),
		}, {
			ID: "H9", Name: "truthful",
			Statement: "Who is said to have served a call had a ready replica then; and where nothing is wrong, what is told of the regions is how they are.",
			Under:     labs.SafetyFaults, Inside: true,
			Checker: known.InTime(truthful),
		}, {
			ID: "H10", Name: "by-policy",
			Statement: "Each decision on scaling is what its policy makes of the readings that it names; and where nothing is wrong, these are what clients have asked for.",
			Under:     labs.SafetyFaults, Inside: true,
			Checker: known.InTime(byPolicy),
		}, {
			ID: "H11", Name: "refuses",
			Statement: "What a region cannot have is refused when it is wanted, and so is what is wanted on condition that nothing else was since, if something was; and so is any request that speaks of what there is not. All else is taken.",
			Under:     labs.SafetyFaults, Since: 1,
			Checker: known.Judge(refuses),
		}, {
			ID: "H12", Name: "helps-out",
			Statement: "Where nothing is wrong, a service without room in its region has replicas in another within 5 s, if there is room, and none there 6 s after it needs them no more.",
			Under:     labs.SafetyFaults, Inside: true, Timed: true,
			Checker: known.Judge(helpsOut),
		},
	}, append(steady, available(t, known)...)...)
}

// troubled says that a schedule without faults has no place for a promise of what is done about them.
func troubled(s nemesis.Schedule) string {
	if len(s) == 0 {
		return "nothing is wrong in this run"
	}
	return ""
}

// lacks says why a schedule has no place for a promise: it has no such operation.
func lacks(spec, why string) func(nemesis.Schedule) string {
	return labs.Lacks(why, func(f nemesis.Fault) bool { return f.Is(spec) })
}

// servedUnder is the plan that a machine went by when it served a call.
func servedUnder(op *history.Op) (checker.Epoch, bool) {
	out, ok := op.Out.(p.Served)
	if !ok {
		return checker.Epoch{}, false
	}
	return checker.Epoch{Of: op.In.(p.Call).Service + " on " + string(out.By), Number: int64(out.Plan)}, true
}

func noStalePlan(f *facts) history.Result {
	type where struct{ machine, service string }
	force, overtaken := map[where]uint64{}, 0
	for i := range f.h.Events {
		e := &f.h.Events[i]
		switch b := e.Event.(type) {
		case p.Enacted:
			at := where{e.Node, b.Service}
			if b.Generation < force[at] {
				return history.Refuted(nil, "%s goes by plan %d of %s from %.3f s on, and had gone by plan %d", e.Node, b.Generation, b.Service, e.At.Seconds(), force[at])
			}
			force[at] = b.Generation
		case p.Overtaken:
			overtaken++
		case p.Deleted:
			for _, id := range f.layout.Machines[labs.RegionOf(e.Node)] {
				if force[where{string(id), b.Service}] == b.Generation {
					return history.Refuted(nil, "plan %d of %s was deleted at %.3f s, and %s goes by it", b.Generation, b.Service, e.At.Seconds(), id)
				}
			}
		}
	}
	switch n := f.changes(); {
	case n < 20:
		return history.Scarce("only %d plans were made; 20 are needed", n)
	case overtaken == 0:
		return history.Scarce("no plan came to a machine after a newer one")
	default:
		return history.Passed("%d plans were made, and %d times one came to a machine after a newer one, which stayed in force", n, overtaken)
	}
}

// least is how many replicas a service had to have when the log came to something.
func (f *facts) least(region, service string, at time.Duration) int {
	least := 0
	for _, x := range f.plans[region+" "+service] {
		if x.at < at {
			least = x.Min
		} else if x.at == at { // before it or after it
			least = min(least, x.Min)
		}
	}
	return least
}

// leaves wants one machine at a time to have leave to stop a replica of a service, and enough others to have been ready then.
func (f *facts) leaves() history.Result {
	last := map[string]*granted{}
	for i := range f.grants {
		g := &f.grants[i]
		region := labs.RegionOf(string(g.Machine))
		name := region + " " + g.Service
		if before := last[name]; before != nil && g.at-before.at < usable {
			return history.Refuted(nil, "%s had leave to stop its replica of %s from %.3f s on, and %s from %.3f s on", before.Machine, g.Service, before.at.Seconds(), g.Machine, g.at.Seconds())
		}
		if least := f.least(region, g.Service, g.at); g.Others < least {
			return history.Refuted(nil, "%s had leave to stop its replica of %s at %.3f s, when %d others were ready, and %d must be", g.Machine, g.Service, g.at.Seconds(), g.Others, least)
		}
		last[name] = g
	}
	return history.Passed("%d times a machine had leave to stop a replica", len(f.grants))
}

func neverBelowMin(f *facts) history.Result {
	if r := f.leaves(); r.Verdict == history.Fail {
		return r
	}
	stopped := 0
	for i := range f.h.Events {
		e := &f.h.Events[i]
		b, stops := e.Event.(p.Stopped)
		if !stops {
			continue
		}
		region := labs.RegionOf(e.Node)
		g := f.grant(b.Service, e.Node, b.Number)
		if g == nil {
			return history.Refuted(nil, "%s stopped its replica of %s at %.3f s without leave", e.Node, b.Service, e.At.Seconds())
		} else if e.At > g.at+time.Second {
			return history.Refuted(nil, "%s stopped its replica of %s at %.3f s, by a leave of %.3f s", e.Node, b.Service, e.At.Seconds(), g.at.Seconds())
		}
		if at, known := f.asks[ask{e.Node, b.Service, b.Number}]; known && e.At > at+inTime && !f.clocks(at, e.At) {
			return history.Refuted(nil, "%s stopped its replica of %s at %.3f s, by a leave that it had asked for at %.3f s", e.Node, b.Service, e.At.Seconds(), at.Seconds())
		}
		least := f.least(region, b.Service, g.at)
		if least == 0 {
			continue
		}
		stopped++
		ready := 0
		for _, id := range f.layout.Machines[region] {
			if string(id) != e.Node && f.wasReady(string(id), b.Service, e.At-time.Second, e.At) {
				ready++
			}
		}
		if ready < least {
			return history.Refuted(nil, "%s stopped its replica of %s at %.3f s, when %d others had been ready within a second, and %d must be", e.Node, b.Service, e.At.Seconds(), ready, least)
		}
	}
	if stopped < 10 {
		return history.Scarce("only %d replicas were stopped of services that must run; 10 are needed", stopped)
	}
	return history.Passed("%d replicas were stopped, and each time enough others were ready", stopped)
}

const (
	usable    = 350 * time.Millisecond // a leave, by whatever clock
	inTime    = 500 * time.Millisecond // the same, of one that is right
	takesBack = 2 * time.Second        // to ask for the end of a drain, until all know of it
	breaker   = 30 * time.Second
	surely    = 2500 * time.Millisecond // after which the controllers have not heard a machine for a second, whatever was on its way
)

func guardrails(f *facts) history.Result {
	under, failed := map[string]string{}, map[string][]time.Duration{}
	muted, frozen, begun, masses := f.on("mute"), f.on("freeze"), 0, 0
	for _, e := range f.log {
		switch b := e.event.(type) {
		case p.Repairs:
			id := string(b.Repair.Machine)
			begun++
			if other := under[b.Region]; other != "" {
				return history.Refuted(nil, "%s came under repair at %.3f s, and %s was", id, e.at.Seconds(), other)
			}
			if automatic := b.Repair.Symptom != "asked"; automatic && breakerOpen(failed[id], e.at) {
				return history.Refuted(nil, "%s was repaired again at %.3f s, when three repairs had just failed", id, e.at.Seconds())
			}
			if n := f.silent(b.Region, e.at, muted); 2*n >= len(f.layout.Machines[b.Region]) {
				return history.Refuted(nil, "%s came under repair at %.3f s, when %d machines of region %s were silent", id, e.at.Seconds(), n, b.Region)
			}
			if slices.ContainsFunc(frozen, func(w history.Window) bool { return w.Nodes[0] == b.Region && w.Start < e.at && e.at < w.End }) {
				return history.Refuted(nil, "%s came under repair at %.3f s, when all was frozen", id, e.at.Seconds())
			}
			under[b.Region] = id
		case p.Repaired:
			delete(under, b.Region)
			id := string(b.Repair.Machine)
			if b.OK && b.Repair.Remedy == "restart" && slices.ContainsFunc(f.h.Windows, func(w history.Window) bool {
				return down(w, id) && w.Start+surely < e.at && e.at < w.End && !f.unclogged(w.Start, e.at)
			}) {
				return history.Refuted(nil, "%s was said to be repaired at %.3f s, and was gone", id, e.at.Seconds())
			}
			if has := f.hasAt(id, e.at); b.OK && b.Repair.Remedy == "move" && len(has.Ready)+len(has.Copies) > 0 && f.hears(id, e.at) {
				return history.Refuted(nil, "%s was said to be empty at %.3f s, and had %v %v", id, e.at.Seconds(), has.Ready, has.Copies)
			}
			if !b.OK {
				failed[id] = append(failed[id], e.at)
			}
		}
	}
	if r := f.emptied(); r.Verdict == history.Fail {
		return r
	}
	for _, w := range slices.Concat(muted, f.h.Windows) {
		if w.Took && w.End-w.Start > surely && len(w.Nodes) > 0 {
			region := w.Nodes[0][:1]
			if w.Form != "mute" {
				region = labs.RegionOf(w.Nodes[0])
			}
			if 2*f.silent(region, w.End, muted) >= len(f.layout.Machines[region]) {
				masses++
			}
		}
	}
	switch {
	case begun == 0:
		return history.Skipped("nothing was repaired")
	case begun < 3:
		return history.Skipped("only %d machines were repaired; 3 are needed", begun)
	}
	res := history.Passed("%d repairs kept to the bounds; %d times half of a region was silent", begun, masses)
	res.Evidence = map[string]any{"repairs": begun, "silences": masses}
	return res
}

// breakerOpen reports whether the circuit breaker forbids an automatic repair of a machine, given when its repairs failed.
func breakerOpen(failed []time.Duration, at time.Duration) bool {
	n := len(failed)
	return n >= 3 && failed[n-1]-failed[n-3] <= breaker && at-failed[n-1] < breaker
}

// unclogged says whether links that were stuck at some time have just let go what they had kept: who is gone is then heard once more.
func (f *facts) unclogged(then, at time.Duration) bool {
	return slices.ContainsFunc(f.h.Windows, func(w history.Window) bool {
		return w.Kind == "clog" && w.Start < then && then < w.End && w.End < at && at < w.End+surely
	})
}

// drains says whether somebody wants a machine emptied as long as a window lasts.
func drains(w history.Window) bool { return w.Took && (w.Form == "drain" || w.Form == "replace") }

// emptied wants nothing to run on a machine that an administrator has had emptied, until that is taken back.
func (f *facts) emptied() history.Result {
	for _, w := range f.h.Windows {
		if !drains(w) {
			continue
		}
		until := w.End
		for _, o := range f.h.Windows { // the first who takes it back does so for all
			if drains(o) && o.Nodes[0] == w.Nodes[0] && o.End > w.Start {
				until = min(until, o.End)
			}
		}
		for _, e := range f.log {
			b, begins := e.event.(p.Repairs)
			if !begins || b.Repair.Symptom != "asked" || string(b.Repair.Machine) != w.Nodes[0] || e.at < w.Start || e.at > until {
				continue
			}
			end := min(until-takesBack, f.undrained(b.Repair))
			for _, name := range slices.Sorted(keys(f.plans)) {
				for _, x := range f.plans[name] {
					if x.at > e.at && x.at < end && slices.Contains(x.Replicas, b.Repair.Machine) {
						return history.Refuted(nil, "%s was to be empty from %.3f s on, and plan %d of %s had a replica there at %.3f s", b.Repair.Machine, e.at.Seconds(), x.Generation, x.Service, x.at.Seconds())
					}
				}
			}
		}
	}
	return history.Passed("what was emptied stayed empty")
}

// undrained returns when a request to end the drain r took effect, or the end of the run. The windows do not show that time:
// a fault can delay the request that ends an earlier drain of the machine until r is under way.
func (f *facts) undrained(r p.Repair) time.Duration {
	for _, e := range f.log {
		if b, ok := e.event.(p.Undrained); ok && b.Machine == r.Machine && b.After >= r.Number {
			return e.at
		}
	}
	return f.h.End
}

// silent is how many machines of a region have surely not been heard for a second.
func (f *facts) silent(region string, at time.Duration, muted []history.Window) (n int) {
	for _, id := range f.layout.Machines[region] {
		if slices.ContainsFunc(slices.Concat(muted, f.h.Windows), func(w history.Window) bool {
			hit := w.Form == "mute" && len(w.Nodes) == 1 && w.Nodes[0] == region || down(w, string(id))
			return hit && w.Start+surely <= at && at <= w.End
		}) {
			n++
		}
	}
	return n
}

// settling is how long a plan may take until it is what runs.
const settling = 3 * time.Second

func converges(f *facts) history.Result {
	compared, away := 0, 0
	for _, name := range slices.Sorted(keys(f.plans)) {
		all := f.plans[name]
		last := all[len(all)-1]
		if last.at > f.h.End-settling || f.h.End < f.h.Healed+10*time.Second {
			continue
		}
		for _, x := range all[:len(all)-1] {
			if !f.deleted[plan{name, x.Generation}] {
				return history.Refuted(nil, "plan %d of %s is kept for ever, and plan %d came after it", x.Generation, x.Service, last.Generation)
			}
		}
		for _, id := range f.layout.Machines[last.region] {
			now := f.runs[string(id)]
			if len(now) == 0 {
				return history.Refuted(nil, "%s never said what it runs", id)
			}
			has := now[len(now)-1]
			compared++
			if want := slices.Contains(last.Replicas, id); want != slices.Contains(has.Ready, last.Service) {
				return history.Refuted(nil, "in the end %s runs %v, and plan %d of %s has it on %v", id, has.Ready, last.Generation, last.Service, last.Replicas)
			}
			for _, v := range last.Volumes {
				held := slices.IndexFunc(has.Copies, func(c string) bool { return c[:len(v.Name)+1] == v.Name+"@" })
				want := slices.Contains(v.Pair, id)
				if v.From != "" || want != (held >= 0) || want && has.Copies[held] != fmt.Sprint(v.Name, "@", v.Epoch) {
					return history.Refuted(nil, "in the end %s holds %v, and plan %d of %s has %s in epoch %d on %v", id, has.Copies, last.Generation, last.Service, v.Name, v.Epoch, v.Pair)
				}
			}
		}
	}
	for i := range f.h.Events {
		e := &f.h.Events[i]
		b, enacts := e.Event.(p.Enacted)
		if !enacts {
			continue
		}
		all := f.plans[labs.RegionOf(e.Node)+" "+b.Service]
		at := slices.IndexFunc(all, func(x planned) bool { return x.Generation == b.Generation })
		if at >= 0 && slices.ContainsFunc(f.h.Windows, func(w history.Window) bool {
			return slices.Contains(w.Down, e.Node) && w.Start < all[at].at && all[at].at < w.End
		}) {
			away++
		}
	}
	switch n := f.changes(); {
	case compared == 0:
		return history.Scarce("plans changed until the end")
	case n < 20:
		return history.Scarce("only %d plans were made; 20 are needed", n)
	default:
		return history.Passed("after %d plans, of which machines that had been away took up %d, all runs as the last ones say", n, away)
	}
}

// servedBy is the pair of machines that a volume was served by.
func servedBy(op *history.Op) (e checker.Epoch, ok bool) {
	switch out := op.Out.(type) {
	case p.Stored:
		return checker.Epoch{Of: op.Region + " " + op.In.(p.Store).Volume, Number: int64(out.Epoch)}, true
	case p.Values:
		return checker.Epoch{Of: op.Region + " " + op.In.(p.Read).Volume, Number: int64(out.Epoch)}, true
	}
	return e, false
}

// servedWhole wants no pair to serve a volume before a plan says that it has all of it.
func servedWhole(f *facts) history.Result {
	whole := map[checker.Epoch]time.Duration{}
	for _, all := range f.plans {
		for _, x := range all {
			for _, v := range x.Volumes {
				e := checker.Epoch{Of: x.region + " " + v.Name, Number: int64(v.Epoch)}
				if at, known := whole[e]; v.From == "" && (!known || x.at < at) {
					whole[e] = x.at
				}
			}
		}
	}
	served := 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		e, ok := servedBy(op)
		if !ok {
			continue
		}
		served++
		if at, known := whole[e]; !known || op.Return < at {
			return history.Refuted([]int{i}, "operation %d was done under epoch %d of %s, whose machines did not have all of it yet", i, e.Number, e.Of)
		}
	}
	if r := f.keptUntilCopied(); r.Verdict == history.Fail {
		return r
	}
	return history.Passed("volumes were served %d times, by machines that had all of them", served)
}

// durable judges each volume of each region as a set.
func durable(t nodes.Topology) (all checker.All) {
	for _, region := range t.Regions() {
		for _, volume := range volumes {
			all = append(all, checker.SetFull[string]{Strict: true, AtLeast: 8, View: func(op *history.Op) (s checker.SetOp[string], ok bool) {
				if op.Region != region {
					return s, false
				}
				switch in := op.In.(type) {
				case p.Store:
					return checker.SetOp[string]{Element: in.Value}, in.Volume == volume
				case p.Read:
					out, _ := op.Out.(p.Values)
					return checker.SetOp[string]{Read: true, All: out.Values}, in.Volume == volume
				}
				return s, false
			}})
		}
	}
	return all
}
