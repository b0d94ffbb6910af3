package controlplane

import (
	"maps"
	"math"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/soften"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	p "faultlab/nodes/designs/controlplane"
)

// facts holds the data that the checks extract from a history: the entries of the regions' logs, and the replicas and
// volumes that each machine had.
type facts struct {
	h       *history.History
	layout  *layout
	plans   map[string][]planned // by region and service, oldest first
	runs    map[string][]runs    // by machine, oldest first
	log     []entry              // the other events of the logs; only Learned is not deduplicated
	decided map[string]decided   // by the name of the decision
	grants  []granted            // the permissions to stop a replica, oldest first
	asks    map[ask]time.Duration
	turned  []history.Window // the times in which the logs had a switch on; Nodes holds the region
	deleted map[plan]bool
	deaths  []death
	settle  time.Duration // the time after a fault in which a region may still be reacting to it
}

var seconds = judging.Seconds

func sorted[T any](m map[string]T) []string { return slices.Sorted(maps.Keys(m)) }

// coverDeaths makes sure that a fault window covers the downtime after each simulated memory failure. If no existing
// ops:wear or ops:replace window covers the downtime, coverDeaths adds an ops:wear window. That window also covers
// the wear, if a fault delayed the request until after its own window.
func (f *facts) coverDeaths() {
	for _, d := range f.deaths {
		back := min(d.at+p.DeadFor, f.h.End)
		if !slices.ContainsFunc(f.h.Windows, func(w history.Window) bool {
			return wears(w) && slices.Contains(w.Nodes, d.machine) && w.Start < d.at && back <= w.End
		}) {
			w := history.Window{Kind: "ops", Form: "wear", Nodes: []string{d.machine}, Start: d.at, End: back, Took: true}
			requested := func(o history.Window) bool { return wears(o) && slices.Contains(o.Nodes, d.machine) }
			if began := d.at - p.WearsFor; !slices.ContainsFunc(f.faults(began-time.Second, d.at), requested) {
				w.Start = began
			}
			f.h.Windows = append(f.h.Windows, w)
		}
	}
}

// A decided is a scaling decision, with the time at which the leader emitted it.
type decided struct {
	p.Decided
	at time.Duration
}

// An ask identifies a machine's request for permission to stop a replica.
type ask struct {
	machine, service string
	number           uint64
}

// A plan identifies one generation of a service's plan.
type plan struct {
	name       string
	generation uint64
}

// A granted is a permission to stop a replica, with the time at which a controller first emitted it.
type granted struct {
	p.Granted
	at time.Duration
}

// grant looks up a machine's request to stop a replica by the request's number. It returns the permission that the
// controllers granted for the request, or nil if they granted none.
func (f *facts) grant(service, machine string, number uint64) *granted {
	for i := len(f.grants) - 1; i >= 0; i-- {
		if g := &f.grants[i]; g.Number == number && g.Service == service && string(g.Machine) == machine {
			return g
		}
	}
	return nil
}

// A planned is a plan, with the time at which a controller first emitted it.
type planned struct {
	p.Plan
	region string
	at     time.Duration
	until  time.Duration // when the next plan was made, or the run ended
}

// A runs holds the ready replicas and the volume copies that a machine had during an interval.
type runs struct {
	p.Runs
	from, to time.Duration
}

// An entry is an event of a region's log, with the time at which a controller first emitted it.
type entry struct {
	at    time.Duration
	event any
}

func factsOf(t nodes.Topology) func(*history.History) *facts {
	return func(h *history.History) *facts {
		f := &facts{
			h: judging.UntilLastCopy(h), layout: layoutOf(t), deaths: deaths(h), settle: judging.Failover(t),
			plans: map[string][]planned{}, runs: map[string][]runs{}, decided: map[string]decided{},
			asks: map[ask]time.Duration{}, deleted: map[plan]bool{},
		}
		f.readEvents()
		f.coverDeaths()
		for _, what := range switches {
			f.turned = append(f.turned, f.on(what)...)
		}
		return f
	}
}

// readEvents fills f from the history's events. Every controller emits the events of its log in order, and again after a
// restart, so readEvents keeps only the first occurrence of each.
func (f *facts) readEvents() {
	type key struct {
		sort, region string
		number       uint64
	}
	known := map[key]bool{}
	for i := range f.h.Events {
		e := &f.h.Events[i]
		k := key{}
		switch b := e.Event.(type) {
		case p.Planned:
			name := b.Region + " " + b.Plan.Service
			if all := f.plans[name]; len(all) == 0 || all[len(all)-1].Generation < b.Plan.Generation {
				if len(all) > 0 {
					all[len(all)-1].until = e.At
				}
				f.plans[name] = append(all, planned{b.Plan, b.Region, e.At, f.h.End})
			}
		case p.Runs:
			if all := f.runs[e.Node]; len(all) > 0 {
				all[len(all)-1].to = e.At
			}
			f.runs[e.Node] = append(f.runs[e.Node], runs{b, e.At, math.MaxInt64})
		case p.Granted:
			if f.grant(b.Service, string(b.Machine), b.Number) == nil {
				f.grants = append(f.grants, granted{b, e.At})
			}
		case p.Decided:
			f.decided[b.Name] = decided{b, e.At}
		case p.Asks:
			f.asks[ask{e.Node, b.Service, b.Number}] = e.At
		case p.Deleted:
			f.deleted[plan{labs.RegionOf(e.Node) + " " + b.Service, b.Generation}] = true
		case p.Repairs:
			k = key{"repairs", b.Region, b.Repair.Number}
		case p.Repaired:
			k = key{"repaired", b.Region, b.Repair.Number}
		case p.Undrained:
			k = key{"undrained", string(b.Machine), b.After}
		case p.Learned: // has no key, so the event of every controller is kept
			f.log = append(f.log, entry{e.At, b})
		case p.Opened:
			k = key{"opened", b.Region, b.Incident.Number}
		case p.Switched:
			k = key{"switched", b.Switch.Region, b.Number}
		}
		if k.sort != "" && !known[k] {
			known[k] = true
			f.log = append(f.log, entry{e.At, e.Event})
		}
	}
}

// down reports whether a machine was definitely crashed or paused throughout the fault window w. It returns false for a
// rolling restart or an upgrade, because those windows do not record when each node was down. It returns false for a
// disk fault, because the node keeps running until its next write.
func down(w history.Window, machine string) bool {
	return w.Took && w.Kind != "disk" && w.Kind != "restart-all" && w.Kind != "upgrade" && slices.Contains(w.Down, machine)
}

// wasReady reports whether a machine had a ready replica of a service at some time between from and to. A machine that is
// down emits no events, so the fault windows determine when its replicas were unavailable.
func (f *facts) wasReady(machine, service string, from, to time.Duration) bool {
	return slices.ContainsFunc(f.runs[machine], func(r runs) bool {
		if r.to < from || r.from > to || !slices.Contains(r.Ready, service) {
			return false
		}
		from, to := max(from, r.from), min(to, r.to)
		for _, w := range f.h.Windows {
			switch {
			case !down(w, machine) || w.Start < r.from || w.Start >= to: // w does not take the machine down during r
			case w.Kind != "pause":
				to = w.Start // after its restart, the machine emits a new Runs event
			case w.Start <= from:
				from = w.End
			}
		}
		return from <= to
	})
}

// hasAt returns the replicas and volumes that a machine had last reported at the given time.
func (f *facts) hasAt(machine string, at time.Duration) (last p.Runs) {
	for _, r := range f.runs[machine] {
		if r.from <= at {
			last = r.Runs
		}
	}
	return last
}

// faults returns the faults that were active at some time between from and to, except client crashes and duplicate
// submissions.
func (f *facts) faults(from, to time.Duration) []history.Window {
	return slices.DeleteFunc(slices.Clone(f.h.Windows), func(w history.Window) bool {
		inClients := w.Kind == "client-crash" || w.Kind == "duplicate-submit"
		return !w.Felt().Took || w.Start >= to || w.End <= from || inClients
	})
}

// faultsIn returns the faults between from and to that may affect a region. For the modes mute, freeze and shadow, it
// uses the intervals in which the region's log had the mode on, and not the windows of the admin operations.
func (f *facts) faultsIn(region string, from, to time.Duration) []history.Window {
	var turned []history.Window
	for _, w := range f.turned {
		if w.Nodes[0] == region && w.Start < to && w.End > from {
			turned = append(turned, w)
		}
	}
	isSwitch := func(w history.Window) bool { return slices.Contains(switches, w.Form) }
	return append(turned, slices.DeleteFunc(felt(region, f.faults(from, to)), isSwitch)...)
}

// isOn reports whether a mode of a region was on at the given time, and had been on for longer than d. The first
// argument names the mode: "mute", "freeze" or "shadow".
func (f *facts) isOn(what, region string, d, at time.Duration) bool {
	return slices.ContainsFunc(f.turned, func(w history.Window) bool {
		return w.Form == what && w.Nodes[0] == region && w.Start+d < at && at < w.End
	})
}

// felt returns the faults that may affect a region. It omits those that affect only other regions or their nodes.
func felt(region string, windows []history.Window) []history.Window {
	return slices.DeleteFunc(slices.Clone(windows), func(w history.Window) bool {
		hit := slices.Concat(w.Nodes, w.Down)
		for _, l := range slices.Concat(w.Cuts, w.Hurts) {
			hit = append(hit, l.From, l.To)
		}
		return len(hit) > 0 && !slices.ContainsFunc(hit, func(id string) bool { return id == region || labs.RegionOf(id) == region })
	})
}

// switches lists the modes that can be turned on and off in a region.
var switches = []string{"mute", "freeze", "shadow"}

// on returns one window for each interval in which a mode was turned on in a region. The argument names the mode, such
// as "freeze". The intervals come from the regions' Raft logs.
func (f *facts) on(what string) (all []history.Window) {
	for _, e := range f.log {
		b, ok := e.event.(p.Switched)
		if !ok || b.Switch.What != what {
			continue
		}
		i := slices.IndexFunc(all, func(w history.Window) bool { return w.Nodes[0] == b.Switch.Region && w.End == f.h.End })
		switch {
		case b.Switch.On && i < 0:
			all = append(all, history.Window{Kind: "ops", Form: what, Nodes: []string{b.Switch.Region}, Start: e.at, End: f.h.End, Took: true})
		case !b.Switch.On && i >= 0:
			all[i].End = e.at
		}
	}
	return all
}

// changes returns the number of plans that were made, without the first plan of each service.
func (f *facts) changes() (n int) {
	for _, all := range f.plans {
		n += len(all) - 1
	}
	return n
}

// stalled reports whether the lab's host stalled during the period of length d that ends at the given time. After such
// a stall, a node may act on stale information.
func (f *facts) stalled(at, d time.Duration) bool { return soften.Disturbed(f.h, at-d, at) }
