package controlplane

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	p "faultlab/nodes/designs/controlplane"
)

func sum(all []int) (n int) {
	for _, x := range all {
		n += x
	}
	return n
}

// plansFollowLive checks the plans that change a replica count because of load. Each such plan must follow the decision
// of the live autoscaling policy, and not the decision of the dry-run policy.
func (f *facts) plansFollowLive() history.Result {
	for _, name := range sorted(f.plans) {
		all := f.plans[name]
		for i, x := range all {
			if x.Cause != "load" || i == 0 || x.Target == all[i-1].Target {
				continue
			}
			d, known := f.decided[x.Decision]
			why := ""
			switch live := known && d.Service == x.Service && d.Policy == p.Live.Name; {
			case live && x.Target != max(d.Replicas, x.Min):
				why = fmt.Sprint("the live autoscaling policy had decided on a replica count of ", max(d.Replicas, x.Min))
			case !live && x.Decision == all[i-1].Decision:
				why = "the live autoscaling policy had made no new decision"
			default: // an unknown decision is that of a controller that crashed before it reported it
				continue
			}
			return history.Refuted(nil, "placement plan %d scaled service %s to %s at %s, but %s",
				x.Generation, x.Service, plural.Count(x.Target, "replica"), seconds(x.at), why)
		}
	}
	return history.Passed("plans followed the live policy")
}

func shadowIsSilent(f *facts) history.Result {
	if r := f.plansFollowLive(); r.Verdict == history.Fail {
		return r
	}
	shadowed := 0
	for _, d := range f.decided {
		if d.Policy == p.Other.Name {
			shadowed++
		}
	}
	r := history.Passed("the dry-run autoscaling policy made %s, and none took effect",
		plural.Count(shadowed, "decision"))
	return judging.EnoughInFault(r, shadowed, 2, "autoscaling decisions were made in dry-run mode")
}

func noBlindScaleIn(f *facts) history.Result {
	for _, name := range sorted(f.plans) {
		all := f.plans[name]
		for i, x := range all {
			scalesIn := i > 0 && x.Cause == "load" && x.Target < all[i-1].Target && x.Decision != all[i-1].Decision
			if scalesIn && f.isOn("mute", x.region, p.SilentAfter+800*time.Millisecond, x.at) {
				return history.Refuted(nil,
					"placement plan %d scaled service %s from %d to %s at %s, while region %s had no telemetry",
					x.Generation, x.Service, all[i-1].Target, plural.Count(x.Target, "replica"), seconds(x.at), x.region)
			}
		}
	}
	if !slices.ContainsFunc(f.turned, func(w history.Window) bool { return w.Form == "mute" && w.End-w.Start > noticed }) {
		return history.Skipped("no region lost its telemetry for more than %s", judging.Limit(noticed))
	}
	return history.Passed("no service was scaled down while its region's telemetry was lost")
}

// countedWithin is the longest time by which the load readings may misdate the work of a call, in either direction.
const countedWithin = p.ReportEvery + p.ReadingEvery + 200*time.Millisecond

func byPolicy(f *facts) history.Result {
	if r := f.plansFollowLive(); r.Verdict == history.Fail {
		return r
	}
	compared := 0
	for _, name := range sorted(f.decided) {
		d := f.decided[name]
		decision := fmt.Sprintf("the decision of autoscaling policy %s for service %s at %s",
			d.Policy, d.Service, seconds(d.at))
		if len(d.Readings) > 1 && f.isOn("mute", d.Service[:1], noticed, d.at) && !f.stalled(d.at, noticed) {
			return history.Refuted(nil, "%s relied on recent load measurements, although the region had no telemetry",
				decision)
		}
		faultFree := time.Duration(0) // the start of the fault-free time before the decision
		for _, w := range f.h.Windows {
			if w.Took && w.Start <= d.at {
				faultFree = max(faultFree, min(w.End, d.at)+3*time.Second)
			}
		}
		n := min(len(d.Readings), int((d.at-faultFree)/p.ReadingEvery))
		if n < 10 || f.stalled(d.at, time.Duration(n)*p.ReadingEvery) {
			continue
		}
		compared++
		span := time.Duration(n) * p.ReadingEvery
		least, most := f.requested(d.Service, d.at-span, d.at)
		if got := int(time.Duration(sum(d.Readings[len(d.Readings)-n:])) * p.ReadingEvery / time.Second); got < least || got > most {
			return history.Refuted(nil,
				"%s assumed %d units of work in the last %s, but clients had requested %d to %d",
				decision, got, seconds(span), least, most)
		}
	}
	r := history.Passed("replica counts followed the autoscaler's %s; for %d of them the measured load was checked, "+
		"and it was correct",
		plural.Count(len(f.decided), "decision"), compared)
	return judging.Enough(r, len(f.decided), 5, "autoscaling decisions were made")
}

// requested returns a lower and an upper bound on the units of work that were requested from a service in the interval
// from..to. It counts only calls from clients in the service's own region.
func (f *facts) requested(service string, from, to time.Duration) (least, most int) {
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if op.Call < from-countedWithin || op.Call > to {
			continue
		}
		if in, _ := op.In.(p.Call); in.Service == service && local(op, service[:1]) {
			most += in.Units
			if op.Call >= from+countedWithin && op.Call <= to-countedWithin {
				least += in.Units
			}
		}
	}
	return least, most
}
