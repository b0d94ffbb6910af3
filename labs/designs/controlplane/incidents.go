package controlplane

import (
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	p "faultlab/nodes/designs/controlplane"
)

// outageLeast is how long a machine must be down for its incident to be judged.
const outageLeast = p.IncidentOpensWithin + time.Second

// An outage is an interval in which one machine is down and its region has no other fault.
type outage struct {
	machine, region string
	from, to        time.Duration
}

// outages returns the intervals in which one machine was down and its region had no other fault. It omits an outage if
// the region was disturbed within f.settle before the outage started.
func (f *facts) outages() (all []outage) {
	for _, w := range f.h.Windows {
		id := f.downsOnly(w)
		if id == "" {
			continue
		}
		o := outage{id, labs.RegionOf(id), w.Start, w.End}
		for _, other := range f.faultsIn(o.region, w.Start, w.End) {
			if other.Start > w.Start {
				o.to = min(o.to, other.Start)
			}
		}
		if len(f.faultsIn(o.region, o.from, o.to)) <= 1 && !disturb(f.faultsIn(o.region, o.from-f.settle, o.from)) {
			all = append(all, o)
		}
	}
	return all
}

// downsOnly returns the machine that the fault w kills, pauses or cuts off. It returns "" unless w affects exactly one
// node and that node is a machine. It also returns "" for a flapping partition, because the machine's reports still
// arrive whenever the network is briefly restored.
func (f *facts) downsOnly(w history.Window) string {
	one := len(w.Nodes) == 1 && isMachine(w.Nodes[0])
	if one && w.Took && w.Steady() && labs.OneDown(len(f.h.Members), []history.Window{w}) {
		return w.Nodes[0]
	}
	return ""
}

// downsMachine returns a Guarantee.Exercised function that requires a fault which keeps one machine down for at least d.
func downsMachine(d time.Duration) func(nemesis.Schedule) string {
	return labs.Lacks("no fault of this run keeps a single machine down for "+judging.Limit(d), func(f nemesis.Fault) bool {
		machine := len(f.Nodes) == 1 && isMachine(string(f.Nodes[0])) || strings.HasPrefix(f.Role, busiest)
		downs := f.Kind == "partition" && judging.Planned(f).Steady() || labs.DownsOne(nemesis.Schedule{f}) == ""
		return downs && f.For >= d && (machine || f.Step != nil) // a step chooses its node later
	})
}

func oneCause(f *facts) history.Result {
	judged := 0
	for _, o := range f.outages() {
		if o.to-o.from < outageLeast {
			continue
		}
		judged++
		var causes []string
		var opened time.Duration
		for _, e := range f.log {
			if b, opens := e.event.(p.Opened); opens && b.Region == o.region && e.at > o.from && e.at < o.to {
				causes, opened = append(causes, b.Incident.Cause), e.at
			}
		}
		why := ""
		switch {
		case len(causes) == 0:
			why = "no incident was opened"
		case len(causes) > 1 || causes[0] != o.machine:
			why = "the controllers blamed " + judging.List(causes)
		case opened > o.from+p.IncidentOpensWithin:
			why = "its incident was not opened until " + seconds(opened).Text
		default:
			continue
		}
		return history.Refuted(nil, "machine %s was down from %s to %s, but %s", o.machine, seconds(o.from), seconds(o.to), why)
	}
	if judged == 0 {
		return history.Skipped("no machine was down for %s without another fault in its region", judging.Limit(outageLeast))
	}
	return history.Passed("the controllers opened exactly one incident per outage, and blamed the right machine (%s)",
		plural.Count(judged, "machine outage"))
}

func noFalseIncidents(f *facts) history.Result {
	opened := 0
	for _, e := range f.log {
		b, opens := e.event.(p.Opened)
		if !opens {
			continue
		}
		opened++
		cause := b.Incident.Cause
		if len(f.faultsIn(b.Region, e.at-judging.Recovery, e.at)) == 0 {
			return history.Refuted(nil, "an incident blamed %s at %s, although the region had no fault", cause, seconds(e.at))
		}
		ends := strings.Split(cause, " - ")
		// Reordering makes replies late, and a skewed clock makes them seem late, so either gives a link its own alarms.
		faults := (judging.Harmful | judging.Reorders | judging.SkewsClocks).Windows(f.faultsIn(b.Region, e.at-f.settle, e.at))
		if len(ends) != 2 || len(faults) != 1 {
			continue
		}
		if w := faults[0]; len(w.Down) == 1 && w.End > e.at && slices.Contains(ends, w.Down[0]) {
			return history.Refuted(nil, "an incident blamed the link %s at %s, but the real cause was that node %s was down", cause, seconds(e.at), w.Down[0])
		}
	}
	if r := f.onlyWornDrained(); r.Verdict == history.Fail {
		return r
	}
	return history.Passed("the controllers opened %s and raised no false alarm", plural.Count(opened, "incident"))
}
