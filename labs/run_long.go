package labs

import (
	"cmp"
	"context"
	"slices"
	"time"

	"faultlab/nemesis"
)

// This file makes long outages affordable: it thins the load, and limits the work of a run; see [Options.Long].

// longOutages is the preset that has only long outages. It implies [Options.Long].
const longOutages = "outages"

const (
	longestOutage = 20 * time.Minute
	largestOffset = 10 * 24 * time.Hour
	usualOffset   = time.Hour // the largest in a run that is not lengthened

	thinning     = 20 // a thinned load has one of this many requests
	thinnestRate = 5  // requests per second

	workSample = 5 * time.Second // of the fault phase; with the warm-up, it shows the work of a usual run
	workFactor = 3               // a lengthened run may take the work of this many usual runs
	leastWork  = 5 * time.Second // and at least this much, in which a design reaches longestOutage
	// A run of a user's system gets only the work of one usual run, unless a fault is longer than severalMinutes.
	severalMinutes = 3 * time.Minute

	usualOutage    = 15 * time.Second // the bounds on recovery include the back-off after such an outage
	longestBackoff = 2 * time.Minute  // as in Linux's TCP and in gRPC
)

// scale returns the limits of the run's long faults, or the zero Scale if the run may have none.
//
// A course stage states a Scale for external programs. Its grade cannot afford many long runs, so its other runs get
// the large clock jumps too.
func (lab Lab) scale(o Options) nemesis.Scale {
	long := o.Long || slices.Contains(o.Nemesis, longOutages)
	switch {
	case o.realTime() || !lab.takesCues(o) || o.Availability > 0:
		return nemesis.Scale{}
	case !long && lab.Scale != nemesis.Scale{} && lab.Traits(o).Stdio:
		return nemesis.Scale{Offset: min(cmp.Or(lab.Scale.Offset, usualOffset), usualOffset)}
	case !long:
		return nemesis.Scale{}
	}
	return nemesis.Scale{
		Outage: min(cmp.Or(lab.Scale.Outage, longestOutage), maxTime/2),
		Offset: cmp.Or(lab.Scale.Offset, largestOffset),
	}
}

// withholdsLongFaults reports whether the preset "all" keeps a design's faults at their usual sizes. A design with
// neither Scale nor Writes has never had long faults, so it may assume shorter outages and smaller clock offsets.
func (lab Lab) withholdsLongFaults(o Options, g nemesis.Ground) bool {
	design := lab.System.New != nil && !g.Simulated()
	return design && lab.Writes == nil && lab.Scale == nemesis.Scale{} && slices.Contains(o.Nemesis, "all")
}

// thinsOut reports whether a client omits the request that is due now; see nemesis.Fault.Thin.
func (e *engine) thinsOut(c *client) bool {
	if e.injector == nil || c.scripted || !e.backingOff && !e.thins() {
		return false
	}
	least, most := thinnestRate, thinning
	if e.run.Traits().Stdio { // a request to such programs costs as much as seconds without requests
		least = 1
	}
	if e.backingOff && e.ground.FollowsTraffic { // no check judges the availability during a back-off
		least, most = 1, e.o.Rate
	}
	e.dueWhileThin[c.ID]++
	return (e.dueWhileThin[c.ID]+c.Place())%max(1, min(most, e.o.Rate/least)) != 0
}

// thins reports whether the load of the fault phase is thinned now, and records each change.
func (e *engine) thins() bool {
	thin, now := e.injector.player.Thins(), e.cluster.Now()
	if fixed := e.o.load.Thinning; fixed != nil {
		changes, _ := slices.BinarySearch(fixed, now+1)
		thin = changes%2 == 1 && !e.healing
	}
	if thin != (len(e.thinning)%2 == 1) {
		e.thinning = append(e.thinning, now)
	}
	return thin
}

// KeepLoad returns o with a load that is thinned as in the run so far, and is complete from now on. A thinned load
// otherwise returns shortly before each fault, so a change of the later faults would change the past.
func (h *Helm) KeepLoad(o Options) Options {
	if e := h.e; e.run.Schedule.Thinned() || e.o.load.Thinning != nil {
		o.load.Thinning = append([]time.Duration{}, e.thinning...)
		if len(e.thinning)%2 == 1 {
			o.load.Thinning = append(o.load.Thinning, e.cluster.Now()+1)
		}
	}
	return o
}

// A workBudget limits the [Run.Work] of a run that was lengthened for its generated faults.
type workBudget struct {
	usual   time.Duration // the length of the fault phase that the options gave, which the run always gets
	startUp time.Duration // the work before the warm-up
	limit   time.Duration // on the work since then; 0 until it has been measured
}

// lengthen extends the fault phase to the end of a generated schedule.
func (e *engine) lengthen() {
	if e.o.Plan != nil {
		return
	}
	usual := e.o.Time + e.run.Schedule.FailoverTime(e.o.Time)
	phase := min(e.run.Schedule.Phase(usual), maxTime)
	if phase > usual {
		e.budget = &workBudget{usual: usual, startUp: e.run.workOn(e.cluster)}
	}
	e.o.Time, e.run.Options.Time = phase, phase
}

// limitWork ends a lengthened fault phase once its faults are over or its budget is spent, and returns the new phases.
func (e *engine) limitWork(p phases, lasted time.Duration) phases {
	b := e.budget
	if b == nil || lasted < workSample {
		return p
	}
	work := e.run.workOn(e.cluster) - b.startUp
	if b.limit == 0 {
		perSecond := work / ((p.warm + lasted) / time.Second)
		b.limit = perSecond * ((p.warm + b.usual) / time.Second)
		needsMinutes := slices.ContainsFunc(e.run.Schedule, func(f nemesis.Fault) bool { return f.For > severalMinutes })
		if needsMinutes || !e.ground.FollowsTraffic {
			b.limit = max(leastWork, workFactor*b.limit)
		}
	}
	if lasted < b.usual || work < b.limit && !e.injector.player.Finished() {
		return p
	}
	return e.endSoon(p)
}

// endSoon ends the fault phase of a thinned schedule as soon as the load is restored, and returns the new phases.
func (e *engine) endSoon(p phases) phases {
	e.budget = nil
	phase := e.injector.player.EndSoon()
	e.endAt(phase)
	return p.shortenedBy(p.safety - p.warm - phase)
}

// backoff returns how long a correct system of a user may wait to retry after a thinned outage. A delay that doubles is
// at most as long as the outage so far. The designs state their own bounds.
func (e *engine) backoff(w nemesis.Window) time.Duration {
	holds := w.Strike.Took && w.Fault.Quality != nil && w.Fault.Quality.Hold
	outage := w.Fault.Thin && (len(w.Strike.Down)+len(w.Strike.Cuts) > 0 || holds)
	if !outage || w.End-w.Start <= usualOutage || !e.run.Traits().UserCode() {
		return 0
	}
	return min(w.End-w.Start, longestBackoff)
}

// awaitBackoff delays the recovery phase until every [engine.backoff] has passed and the delays of the faults have ended,
// and returns the new phases. It thins the load after the first seconds.
func (e *engine) awaitBackoff(ctx context.Context, p phases) (phases, error) {
	const loaded = 5 * time.Second
	now := e.cluster.Now()
	until := max(now, e.injector.ended)
	for _, w := range e.h.Windows {
		if w.Backoff > 0 {
			until = max(until, w.End+w.Backoff)
		}
	}
	if p.bounded {
		until = now
	}
	p = p.shortenedBy(now - until)
	if err := e.runUntil(ctx, min(now+loaded, until), p.calm); err != nil {
		return p, err
	}
	e.backingOff = true
	defer func() { e.backingOff = false }()
	return p, e.runUntil(ctx, until, p.calm)
}
