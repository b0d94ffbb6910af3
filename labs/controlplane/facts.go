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
	p "faultlab/nodes/controlplane"
)

// Facts are what the promises need to know of a history: what the logs of the regions say, and what machines have run.
type facts struct {
	h       *history.History
	layout  *layout
	plans   map[string][]planned // of each service in its region, in their order
	runs    map[string][]runs    // of each machine
	log     []entry              // what else the logs say, each entry once
	decided map[string]decided   // by name
	grants  []granted            // leaves to stop a replica, in their order
	asks    map[ask]time.Duration
	turned  []history.Window // the times in which a switch was on, by the logs; Nodes holds the region
	deleted map[plan]bool
	deaths  []death
	settle  time.Duration // the time after a fault in which a region may still be reacting to it
}

var seconds = judging.Seconds

func sorted[T any](m map[string]T) []string { return slices.Sorted(maps.Keys(m)) }

// coverDeaths adds a wear window for each death that outlasts the operation which caused it.
func (f *facts) coverDeaths() {
	for _, d := range f.deaths {
		back := min(d.at+p.DeadFor, f.h.End)
		if !slices.ContainsFunc(f.h.Windows, func(w history.Window) bool {
			return wears(w) && slices.Contains(w.Nodes, d.machine) && w.Start < d.at && back <= w.End
		}) {
			w := history.Window{Kind: "ops", Form: "wear", Nodes: []string{d.machine}, Start: d.at, End: back, Took: true}
			f.h.Windows = append(f.h.Windows, w)
		}
	}
}

// decided is a decision on scaling, and when it was told of.
type decided struct {
	p.Decided
	at time.Duration
}

// An ask is what a machine asks for leave by.
type ask struct {
	machine, service string
	number           uint64
}

// A plan is one of a service in a region.
type plan struct {
	name       string
	generation uint64
}

// granted is a leave to stop a replica, and when a controller first told of it.
type granted struct {
	p.Granted
	at time.Duration
}

// grant finds the leave that a machine had asked for with that number; nil if it had none.
func (f *facts) grant(service, machine string, number uint64) *granted {
	for i := len(f.grants) - 1; i >= 0; i-- {
		if g := &f.grants[i]; g.Number == number && g.Service == service && string(g.Machine) == machine {
			return g
		}
	}
	return nil
}

// planned is a plan, and when a controller first told of it.
type planned struct {
	p.Plan
	region string
	at     time.Duration
	until  time.Duration // when the next plan was made, or the run ended
}

// runs is what a machine had for a time.
type runs struct {
	p.Runs
	from, to time.Duration
}

// An entry is something that a controller told of its log, when one first did.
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

// readEvents takes each entry of a log from whoever told of it first. Controllers tell of them in their order, and again when they
// boot.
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
		case p.Learned: // each controller tells of it once, but after a boot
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

// down says whether a machine was dead or frozen all through a window. Where members are restarted one after another nobody knows
// when each was, and one whose disk fails runs until it writes.
func down(w history.Window, machine string) bool {
	return w.Took && w.Kind != "disk" && w.Kind != "restart-all" && w.Kind != "upgrade" && slices.Contains(w.Down, machine)
}

// wasReady says whether a machine had a ready replica of a service at some time from one moment to another.
func (f *facts) wasReady(machine, service string, from, to time.Duration) bool {
	return slices.ContainsFunc(f.runs[machine], func(r runs) bool {
		if r.to < from || r.from > to || !slices.Contains(r.Ready, service) {
			return false
		}
		from, to := max(from, r.from), min(to, r.to)
		for _, w := range f.h.Windows {
			switch {
			case !down(w, machine) || w.Start < r.from || w.Start >= to: // who is dead tells nothing
			case w.Kind != "pause":
				to = w.Start // it tells anew what it has once it boots
			case w.Start <= from:
				from = w.End
			}
		}
		return from <= to
	})
}

// hasAt returns the replicas and volumes that a machine had last reported at a time.
func (f *facts) hasAt(machine string, at time.Duration) (last p.Runs) {
	for _, r := range f.runs[machine] {
		if r.from <= at {
			last = r.Runs
		}
	}
	return last
}

// faults returns the faults that were active between from and to, without those that happen inside clients.
func (f *facts) faults(from, to time.Duration) []history.Window {
	return slices.DeleteFunc(slices.Clone(f.h.Windows), func(w history.Window) bool {
		inClients := w.Kind == "client-crash" || w.Kind == "duplicate-submit"
		return !w.Took || w.Start >= to || w.End <= from || inClients
	})
}

// faultsIn returns those of the faults that may affect a region. Switches count when the region's log had them on.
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

// isOn reports whether, at the time at, a region's switch had been on for longer than d.
func (f *facts) isOn(what, region string, d, at time.Duration) bool {
	return slices.ContainsFunc(f.turned, func(w history.Window) bool {
		return w.Form == what && w.Nodes[0] == region && w.Start+d < at && at < w.End
	})
}

// felt are those of some faults that may be felt inside a region: all but those that hit others alone, or members of others.
func felt(region string, windows []history.Window) []history.Window {
	return slices.DeleteFunc(slices.Clone(windows), func(w history.Window) bool {
		hit := slices.Concat(w.Nodes, w.Down)
		for _, l := range slices.Concat(w.Cuts, w.Hurts) {
			hit = append(hit, l.From, l.To)
		}
		return len(hit) > 0 && !slices.ContainsFunc(hit, func(id string) bool { return id == region || labs.RegionOf(id) == region })
	})
}

// switches are what can be turned on and off in a region.
var switches = []string{"mute", "freeze", "shadow"}

// on are the times in which something of a region was turned on.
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

// changes is how many plans were made.
func (f *facts) changes() (n int) {
	for _, all := range f.plans {
		n += len(all) - 1
	}
	return n
}

// stalled reports whether the machine was too busy in the time d before at, so that a node's knowledge may be stale.
func (f *facts) stalled(at, d time.Duration) bool { return soften.Disturbed(f.h, at-d, at) }
