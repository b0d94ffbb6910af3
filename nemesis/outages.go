package nemesis

import (
	"slices"
	"time"
)

// This file generates outages and clock offsets of every order of magnitude, to reach the long timeouts of a system.
// Each generator returns a whole schedule, or nil if the specs allow none. See [Schedule.Phase] for its length.

// A Scale limits the generated faults of a run that may be longer than usual. With only an Offset, the run keeps its
// length, and its clocks jump beside its other faults.
type Scale struct {
	Outage time.Duration // the longest outage or idle period
	Offset time.Duration // the largest jump of a clock
}

const (
	shortestOutage = 8 * time.Millisecond
	usualOutage    = mediumOutage / 4
	mediumOutage   = 75 * time.Second // separates the outages of a series from long ones
	longestLeap    = 8 * time.Second  // until the clock is correct again
	outageStepWait = 3 * time.Second
)

// outageSeries returns outages of up to [mediumOutage].
func (a *adversary) outageSeries() Schedule {
	a.mediumOutages(8)
	return a.s
}

// longOutage returns an outage of minutes among shorter ones. It comes early, before the run's budget is spent.
func (a *adversary) longOutage() Schedule {
	a.mediumOutages(1)
	a.outage(a.magnitude(mediumOutage, a.g.Scale.Outage))
	a.mediumOutages(4)
	return a.s
}

// mediumOutages adds n outages. Most are longer than the faults of other rows.
func (a *adversary) mediumOutages(n int) {
	for range n {
		length := a.duration(usualOutage, mediumOutage)
		if a.chance(20) {
			length = a.duration(shortestOutage, usualOutage)
		}
		a.outage(min(length, a.g.Scale.Outage))
	}
}

// longIdle returns minutes without requests. An outage follows, which needs the connections and leases that were idle.
// Some clients miss the reply to their last write, and repeat that write after the others have resumed.
func (a *adversary) longIdle() Schedule {
	a.sleep(a.duration(4*time.Second, 16*time.Second))
	retry := -1
	if slices.Contains(a.g.ClientForms, Retry) {
		retry = a.start(Fault{Kind: Client, Form: Retry, Nodes: a.g.Topology.IDs()})
	}
	a.sleep(time.Second)
	idle := a.start(Fault{Kind: Manual, Form: "idle", Thin: true})
	a.stopAfter(idle, a.magnitude(mediumOutage, a.g.Scale.Outage))
	a.stopAfter(retry, 2*time.Second)
	a.outage(a.magnitude(time.Second, min(loadAfter, a.g.Scale.Outage)))
	return a.s
}

// clockLeaps returns jumps of clocks by minutes to days.
func (a *adversary) clockLeaps() Schedule {
	for a.canLeap() {
		a.cast()
		f := a.fault([]string{clock.Name}, "jump", 0, longestLeap)
		if f.Kind != "" && !f.from.kind.set.has("offset") {
			f.Offset = a.magnitude(time.Minute, a.g.Scale.Offset) * oneOf(a.r, []time.Duration{1, -1})
		}
		a.interruptWork(f, a.magnitude(longestLeap/4, longestLeap))
	}
	return a.s
}

func (a *adversary) canLeap() bool { return a.canLast() && a.now+2*longestLeap < a.over }

// magnitude returns a duration of at most hi on a logarithmic scale. It takes the longer of two, because a long fault
// also crosses the shorter timeouts.
func (a *adversary) magnitude(lo, hi time.Duration) time.Duration {
	if hi <= lo {
		return hi
	}
	return max(a.duration(lo, hi), a.duration(lo, hi))
}

// outage adds one outage with a thinned load.
func (a *adversary) outage(length time.Duration) {
	var f Fault
	for i := 0; i < 4*tries && (f.Kind == "" || f.Every > 0); i++ {
		a.cast()
		f = a.g.withoutExempt(a.outageShape())
	}
	f.Thin = true
	a.interruptWork(f, length)
}

// outageShape returns a fault that takes out a node, a leader, a zone, a region, some links or a majority. A spec
// with a target or a form keeps it. The fault's Kind is "" if the chosen shape is impossible.
func (a *adversary) outageShape() Fault {
	kind := oneOf(a.r, []string{pause.Name, kill.Name, powerLoss.Name})
	if a.chance(60) {
		kind = partition.Name
	}
	if a.kind(kind) == "" {
		usable := func(x *source) bool { return x.kind.Name == kind && !x.kind.set.has(nameFor) }
		if x := oneOrZero(a.r, only(a.repeatable(a.specs), usable)); x != nil {
			return a.slot(x).fault
		}
		return Fault{}
	}
	forms := []string{Leader, "zone"}
	switch {
	case kind == partition.Name && a.chance(30):
		// Most leaders keep their majorities, so no failover repairs the links between them.
		forms = []string{"majorities-ring", "majorities-ring", "bridge"}
	case kind != pause.Name && len(a.g.Topology.Regions()) > 1 && a.chance(60):
		// A failover completes the work that a smaller outage interrupts. Work between regions waits for the heal.
		forms = []string{"region"}
	case a.chance(20):
		return a.on(kind, a.group[0])
	case kind == partition.Name && a.chance(20):
		return a.splitRegions()
	case kind == partition.Name:
		forms = append(forms, formOneWay, formOneWay, "halves")
	case a.chance(40):
		return a.on(kind, a.group[:len(a.group)/2+1]...)
	}
	return a.fault([]string{kind}, oneOf(a.r, forms), 0, a.over)
}

// splitRegions returns a partition of all regions from each other, or of all nodes if there is only one region.
func (a *adversary) splitRegions() Fault {
	f := a.on(partition.Name, a.group[0])
	f.Form, f.Nodes, f.Links = "link", nil, mesh(a.g)
	if regions := a.g.Topology.Regions(); len(regions) > 1 {
		f.Links = nil
		for _, name := range regions {
			ids := a.g.Topology.In(name)
			f.Links = append(f.Links, between(ids, others(a.g, ids))...)
		}
	}
	if len(f.Links) == 0 {
		return Fault{}
	}
	return f
}

// interruptWork adds f after some seconds of load, at a moment when work is in flight: at a protocol step if the system
// declares any, and otherwise at a cue. A fault that may hit any one node hits a node of that work.
func (a *adversary) interruptWork(f Fault, length time.Duration) {
	a.sleep(a.duration(2*time.Second, 4*time.Second))
	if f.Kind == "" {
		return
	}
	movable := f.from != nil && a.g.open(f.from) && slices.Equal(f.Nodes, a.group[:1]) && f.Form == f.from.kind.plainForm()
	if len(a.g.Steps) > 0 && !a.g.policy().Events && !a.g.Stdio {
		if movable {
			f.Nodes, f.Links = nil, nil
		}
		a.interruptStep(f, length)
		return
	}
	a.awaitActor()
	if !movable {
		a.assumes = ""
	} else if a.chance(40) {
		a.assume(Leader)
	}
	a.start(f)
	a.hold(f, length, nil)
	a.recover(16)
}

// interruptStep adds f at a step of the clients' requests, or of an admin operation that it adds too.
func (a *adversary) interruptStep(f Fault, length time.Duration) {
	f.Step = &Step{Name: AnyStep, Nth: within(a.r, 1, min(24, 1+len(a.g.Steps)/6)), Within: outageStepWait}
	if f.targetFromStep() {
		f.Step.On = oneOf(a.r, []Side{Sender, Receiver})
		if f.Kind == partition.Name && a.chance(50) { // no failover repairs the link between two leaders
			f.Form, f.Step.On = "link", Between
		}
	}
	a.start(f)
	operations := only(a.repeatable(a.specs), func(x *source) bool { return x.kind.Name == ops.Name })
	if len(operations) > 0 && a.chance(25) {
		if op := a.slot(oneOf(a.r, operations)).fault; op.Kind != "" {
			f.Step.Name, f.Step.Nth = RareStep, a.count(8)
			op.At, op.For = a.now, min(max(a.g.takes(op), time.Second), length+outageStepWait)
			a.s = append(a.s, op)
		}
	}
	a.hold(f, length, operations)
	a.stop(a.active...)
	a.sleep(outageStepWait)
}

// hold lets the length of f pass. During a clock fault and some partitions, it adds operations and then a crash, so that
// nodes change their state while a peer is away or the time is wrong. These come early, before the load is thinned.
func (a *adversary) hold(f Fault, length time.Duration, operations []*source) {
	const crashLasts = 1500 * time.Millisecond
	end := a.now + length
	if length > 3*crashLasts && (f.Kind == clock.Name || f.Kind == partition.Name && a.chance(50)) {
		a.sleep(crashLasts)
		for range min(len(operations), 4) {
			op := a.slot(oneOf(a.r, operations)).fault
			op.At, op.For = a.now, max(a.g.takes(op), time.Second)
			if op.Kind != "" && op.end()+2*crashLasts < end {
				a.s = append(a.s, op)
				a.sleep(op.For)
			}
		}
		a.stopAfter(a.start(a.fault(crashes, oneOf(a.r, []string{"one", Leader, "region"}), 0, a.over)), crashLasts)
	}
	a.sleep(end - a.now)
}
