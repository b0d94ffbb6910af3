package controlplane

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	p "faultlab/nodes/designs/controlplane"
)

const (
	helped = 3*time.Second + 2*p.SummaryEvery // a service that lacks room must get replicas elsewhere within this time
	ended  = p.LentFor + 2*time.Second        // replicas elsewhere must stop within this time once they are not needed
)

// helpsOut checks H12. If a service's region is full, the service must get replicas in another region. Those replicas
// must stop when the service no longer needs them. Only low-priority services are checked, because high-priority
// services are placed first.
func helpsOut(f *facts) history.Result {
	judged := 0
	for _, region := range f.layout.Regions {
		n, why := f.shortages(region)
		if why == "" {
			why = f.needlessHelp(region)
		}
		if why != "" {
			return history.Refuted(nil, "service %s%s %s", region, bronze, why)
		}
		judged += n
	}
	if judged == 0 {
		return history.Skipped(
			"while no fault was active, no region was full for long enough to need replicas elsewhere")
	}
	return history.Passed("another region ran the missing replicas during %s",
		plural.Count(judged, "capacity shortage"))
}

// quiet reports whether the interval from..to was free of faults that may delay the start of replicas in another
// region. Faults in every region count. A fault also counts if it ended at most f.settle plus 2 s before the interval.
// For a region's mute and freeze modes, that margin is f.settle.
func (f *facts) quiet(from, to time.Duration) bool {
	return !slices.ContainsFunc(f.faults(from-f.settle-2*time.Second, to), slowsHelp) &&
		!slices.ContainsFunc(f.turned, func(w history.Window) bool { return slowsHelp(w) && w.Start < to && w.End > from-f.settle })
}

// slowsHelp reports whether a fault may delay the start of a service's replicas in another region, or may reduce the
// capacity that is available for those replicas.
func slowsHelp(w history.Window) bool { return w.Form != "shadow" && w.Form != "snapshot" }

// shortages examines the fault-free periods in which a region's low-priority service lacked capacity. If another region
// had free capacity, the service must get replicas in another region in time. The first result is the number of
// shortages in which the service got such replicas. The second result describes the first violation, and is empty if
// there is none.
func (f *facts) shortages(region string) (relieved int, why string) {
	service := region + bronze
	since, counted := time.Duration(-1), false
	for _, x := range f.plans[region+" "+service] {
		if len(x.Replicas) >= x.Target {
			since = -1
			continue
		}
		if since < 0 {
			since, counted = x.at, false
		}
		for now := x.at; now < x.until; now += p.ReadingEvery {
			start := max(since, now-helped)
			switch {
			case !f.quiet(start, now):
			case x.Elsewhere != "" && f.planAt(x.Elsewhere, service, now).Target > 0:
				if !counted {
					relieved, counted = relieved+1, true
				}
			case now >= since+helped:
				if other := f.roomy(region, start, now, sizes[bronze]); other != "" {
					return 0, fmt.Sprintf("lacked capacity from %s to %s and got no replica elsewhere, "+
						"although region %s had free capacity",
						seconds(start), seconds(now), other)
				}
			}
		}
	}
	return relieved, ""
}

// needlessHelp checks that a region's low-priority service stopped using another region's capacity once that capacity
// was no longer needed. It returns a description of the violation, or "" if there is none.
func (f *facts) needlessHelp(region string) string {
	service := region + bronze
	plans := f.plans[region+" "+service]
	for _, x := range plans {
		if len(x.Replicas) >= x.Target && x.Elsewhere != "" && x.until > x.at+helped && f.quiet(x.at, x.at+helped) {
			return fmt.Sprintf("had enough capacity in its own region from %s on, but still used region %s at %s",
				seconds(x.at), x.Elsewhere, seconds(x.at+helped))
		}
	}
	for _, other := range f.layout.Regions {
		for _, x := range f.plans[other+" "+service] {
			due := x.at + ended
			if other == region || x.Target == 0 || due > f.h.End || !f.quiet(x.at, due) {
				continue
			}
			needed := slices.ContainsFunc(plans, func(o planned) bool { return o.Elsewhere == other && o.until > x.at-ended && o.at <= due })
			if !needed && f.planAt(other, service, due).Target > 0 {
				return fmt.Sprintf("had replicas in region %s from %s to %s without needing them",
					other, seconds(x.at), seconds(due))
			}
		}
	}
	return ""
}

// planAt returns the plan that a service had in a region at the given time, or the zero Plan if it had none.
func (f *facts) planAt(region, service string, at time.Duration) (last p.Plan) {
	for _, x := range f.plans[region+" "+service] {
		if x.at <= at {
			last = x.Plan
		}
	}
	return last
}

// roomy returns a region that had free capacity for a replica of the given size throughout the interval from..to. It
// samples the capacity every 250 ms. The first argument names a region to exclude. roomy returns "" if no region
// qualifies.
func (f *facts) roomy(not string, from, to time.Duration, size int) string {
	for _, region := range f.layout.Regions {
		had := region != not
		for at := from; at <= to && had; at += 250 * time.Millisecond {
			had = slices.Max(f.room(region, at)) >= size
		}
		if had {
			return region
		}
	}
	return ""
}

// room returns the free capacity of each machine of a region at the given time, according to the plans.
func (f *facts) room(region string, at time.Duration) (left []int) {
	for range f.layout.Machines[region] {
		left = append(left, p.Room)
	}
	for _, name := range sorted(f.plans) {
		if f.plans[name][0].region != region {
			continue
		}
		x := f.planAt(region, f.plans[name][0].Service, at)
		for _, id := range x.Replicas {
			left[slices.Index(f.layout.Machines[region], id)] -= sizes[x.Service[1:]]
		}
	}
	return left
}

// bronze is the suffix of the name of each region's bronze service.
const bronze = "/s3"

// sizes holds the size of a replica of each service.
var sizes = map[string]int{"/s1": 3, "/s2": 2, bronze: 6}
