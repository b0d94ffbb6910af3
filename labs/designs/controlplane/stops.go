package controlplane

import (
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/internal/soften"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	p "faultlab/nodes/designs/controlplane"
)

// A machine stops a ready replica under a grant, which is valid for p.Grace by the machine's clock.
const (
	grantShortest = p.Grace * 7 / 8 // the validity on a clock that runs fast
	grantLongest  = p.Grace * 5 / 4 // the validity on a correct clock, with timers that fire late
	readyWithin   = p.Grace * 5 / 2 // the longest validity on any clock

	stopsLeast = 10 // stops that a pass needs
)

// minimum returns how many replicas a service had to have at the given time.
func (f *facts) minimum(region, service string, at time.Duration) int {
	least := 0
	for _, x := range f.plans[region+" "+service] {
		if x.at < at {
			least = x.Min
		} else if x.at == at { // the order within one instant is unknown
			least = min(least, x.Min)
		}
	}
	return least
}

func neverBelowMin(f *facts) history.Result {
	stopped := 0
	for i := range f.h.Events {
		e := &f.h.Events[i]
		b, stops := e.Event.(p.Stopped)
		if !stops {
			continue
		}
		region, decided := labs.RegionOf(e.Node), e.At
		if g := f.grant(b.Service, e.Node, b.Number); g != nil {
			decided = g.at
		}
		least, ready := f.minimum(region, b.Service, decided), 0
		if least == 0 {
			continue
		}
		stopped++
		for _, id := range f.layout.Machines[region] {
			if string(id) != e.Node && f.wasReady(string(id), b.Service, e.At-readyWithin, e.At) {
				ready++
			}
		}
		if ready < least && !f.stalled(e.At, readyWithin) {
			return history.Refuted(nil, "machine %s stopped its replica of service %s at %s, which left %s; the minimum is %d",
				e.Node, b.Service, seconds(e.At), plural.Count(ready, "ready replica"), least)
		}
	}
	r := history.Passed("%s of high-priority services were stopped, each while enough other replicas were ready",
		plural.Count(stopped, "replica"))
	return judging.Enough(r, stopped, stopsLeast, "replicas of high-priority services were stopped")
}

func stopsAreGranted(f *facts) history.Result {
	last := map[string]*granted{}
	for i := range f.grants {
		g := &f.grants[i]
		region := labs.RegionOf(string(g.Machine))
		name := region + " " + g.Service
		if before := last[name]; before != nil && g.at-before.at < grantShortest && !f.stalled(g.at, grantShortest) {
			return history.Refuted(nil, "machine %s got permission to stop its replica of service %s at %s, "+
				"while the permission that machine %s got at %s was still valid",
				g.Machine, g.Service, seconds(g.at), before.Machine, seconds(before.at))
		}
		if least := f.minimum(region, g.Service, g.at); g.Others < least && !f.stalled(g.at, readyWithin) {
			return history.Refuted(nil, "machine %s got permission to stop its replica of service %s at %s, with %s; the minimum is %d",
				g.Machine, g.Service, seconds(g.at), plural.Count(g.Others, "other ready replica"), least)
		}
		last[name] = g
	}
	clocks, stopped := judging.FaultFree{Of: judging.SkewsClocks}, 0
	for i := range f.h.Events {
		e := &f.h.Events[i]
		b, stops := e.Event.(p.Stopped)
		if !stops {
			continue
		}
		stopped++
		requested, known := f.asks[ask{e.Node, b.Service, b.Number}]
		why := ""
		switch g := f.grant(b.Service, e.Node, b.Number); {
		case g == nil: // see stopsHavePermission
			continue
		case e.At > soften.Deadline(f.h, g.at, readyWithin):
			why = "with an expired permission from " + seconds(g.at).Text
		case known && e.At > requested+grantLongest && clocks.Between(f.h, requested, e.At):
			why = "with an expired permission that it had requested at " + seconds(requested).Text
		default:
			continue
		}
		return history.Refuted(nil, "machine %s stopped its replica of service %s at %s %s", e.Node, b.Service, seconds(e.At), why)
	}
	r := history.Passed("%s were stopped, each with valid permission from the controllers",
		plural.Count(stopped, "replica"))
	return judging.Enough(r, stopped, stopsLeast, "replicas were stopped")
}

// stopsHavePermission checks that no machine stopped a ready replica without the controllers' permission. This part of
// H20 does not depend on timing.
func stopsHavePermission(f *facts) history.Result {
	for i := range f.h.Events {
		e := &f.h.Events[i]
		if b, stops := e.Event.(p.Stopped); stops && f.grant(b.Service, e.Node, b.Number) == nil {
			return history.Refuted(nil, "machine %s stopped its replica of service %s at %s without the controllers' permission",
				e.Node, b.Service, seconds(e.At))
		}
	}
	return history.Passed("each stop had a permission")
}
