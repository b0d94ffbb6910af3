package nemesis

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"faultlab/nodes"
)

// This file generates the fault schedule for a system defined by a compose file (see [Services]), and the faults
// with a trigger for any system.

const (
	// detection is the shortest default duration of a fault that should cause a failover. It exceeds the usual timeouts of
	// failure detectors, which are up to 10 s, and leaves time for an election.
	detection = 12 * time.Second
	// shortestGap is the least time between two faults of a phase that is too short for the usual gaps.
	shortestGap = 250 * time.Millisecond
	// upgradeGap is the default time between the restarts of a rolling upgrade.
	upgradeGap = 5 * time.Second
)

// A slot holds a fault and the fault-free gap after it. Both have a default duration, and a minimum duration that is
// used if the fault phase is short.
type slot struct {
	fault         Fault
	lasts, least  time.Duration
	gap, leastGap time.Duration

	cut  Fault         // a partition that outlasts the fault, which is then a wipe; see [deck.isolate]
	tail time.Duration // by how much it does so, before the gap starts; 0 if there is no such partition
}

// drawSourced draws faults one after another. Every source has its turn before any has a second turn, and faults that
// happen once come last. Faults that wait for an event are drawn beside the others, which may cause the event.
//
// If d.exact is true, every spec gets a fault, or the error says how much time they need. Otherwise the first spec
// starts the schedule, and skipped names the one-time faults that have no room.
func (d *deck) drawSourced(specs []string, over time.Duration) (s Schedule, skipped []string, err error) {
	if some := only(specs, d.administrative); 0 < len(some) && len(some) < len(specs) {
		return d.drawAdministered(only(specs, func(spec string) bool { return !d.administrative(spec) }), some, over)
	}
	if mild := only(specs, d.mild); d.g.policy().SideBySide && 0 < len(mild) && len(mild) < len(specs) {
		return d.drawSideBySide(only(specs, func(spec string) bool { return !d.mild(spec) }), mild, over)
	}
	var first, last []slot
	for _, x := range sources(d.g, d.seed, specs) {
		switch sample := x.kind.Draw(d.seed.stream("trial"), d.g, x.form); {
		case sample.Step != nil:
		case d.g.once(sample):
			last = append(last, d.slot(x))
		default:
			d.sources = append(d.sources, x)
		}
	}
	d.cuts = append(d.cuts, only(d.sources, isPartition)...)
	start := min(lead, over/5)
	room := over - start
	if d.exact {
		for range d.sources {
			first = append(first, d.timedSlot(d.next()))
		}
		if least := leastLength(slices.Concat(first, last)); least > over {
			return nil, nil, tooLong(specs, least, over)
		} else if least > room {
			start, room = over-least, least
		}
	} else {
		for len(last) > 0 && leastLength(last) > room {
			spec := last[len(last)-1].fault.from.spec
			last, skipped = last[:len(last)-1], append(skipped, spec+": the fault phase is too short; raise --time")
		}
		for _, x := range d.sources {
			opening := d.timedSlot(x)
			if x.kind.set.has(nameFor) && opening.fault.Kind != Custom {
				opening.least = shortestHarm // for= is only a preference here
			}
			if leastLength(append([]slot{opening}, last...)) <= room {
				first, d.last = []slot{opening}, x
				break
			}
		}
	}
	for misses := 0; misses < 2*len(d.sources); {
		if more := append(slices.Clip(first), d.timedSlot(d.next())); usualSpanOf(slices.Concat(more, last)) <= room {
			first, misses = more, 0
		} else {
			misses++
		}
	}
	s, unfit, err := d.withTriggered(layOut(slices.Concat(first, last), start, room), specs, over)
	return s, append(skipped, unfit...), err
}

// withTriggered returns s with the faults of those specs that have a trigger.
func (d *deck) withTriggered(s Schedule, specs []string, over time.Duration) (_ Schedule, skipped []string, err error) {
	for _, x := range sources(d.g, d.seed, only(specs, d.waits)) {
		more := d.withWaiting(s, x, over)
		if len(more) == len(s) {
			why := x.spec + ": the schedule has no room beside the other faults; raise --time, or run it alone"
			if d.exact {
				return nil, nil, errors.New(why)
			}
			skipped = append(skipped, why)
		}
		s = more
	}
	return s, skipped, nil
}

func tooLong(specs []string, least, over time.Duration) error {
	enough := (least + lead + time.Second - 1).Truncate(time.Second)
	return fmt.Errorf("the fault phase lasts %s, which is too short for %s: use --time %s or more",
		over, strings.Join(specs, " and "), enough)
}

// usualSpanOf returns the time from the start of the first fault to the end of the last, at their usual lengths.
func usualSpanOf(slots []slot) time.Duration {
	return span(slots, func(s slot) (time.Duration, time.Duration) { return s.lasts + s.tail, s.gap })
}

// leastLength is like [usualSpanOf], but uses the minimum durations of the faults and gaps.
func leastLength(slots []slot) time.Duration {
	return span(slots, func(s slot) (time.Duration, time.Duration) { return s.least, s.leastGap })
}

func span(slots []slot, lengths func(slot) (fault, gap time.Duration)) (sum time.Duration) {
	for i, s := range slots {
		fault, gap := lengths(s)
		if sum += fault; i < len(slots)-1 {
			sum += gap
		}
	}
	return sum
}

// layOut gives the faults their times. It shortens faults and gaps evenly if room is short, and otherwise spreads the
// spare time before, between and after the faults.
func layOut(slots []slot, at, room time.Duration) (s Schedule) {
	usual, least := usualSpanOf(slots), leastLength(slots)
	perMille, spare := time.Duration(1000), time.Duration(0)
	if usual > room {
		perMille = (room - least) / ((usual-least)/1000 + 1)
	} else {
		spare = ((room - usual) / time.Duration(len(slots)+1)).Truncate(time.Millisecond)
	}
	scaled := func(least, usual time.Duration) time.Duration {
		return least + ((usual - least) / 1000 * perMille).Truncate(time.Millisecond)
	}
	for i, x := range slots {
		f := x.fault
		f.At, f.For = at+spare, scaled(x.least, x.lasts)
		tail, gap := scaled(0, x.tail), scaled(x.leastGap, x.gap)
		s, at = append(s, f), f.At+f.For+tail+gap
		if cut, ok := x.cutAfter(f, tail); ok && (gap >= replacedWithin || i == len(slots)-1) {
			s = append(s, cut)
		}
	}
	return s
}

// withWaiting adds to s as many event-triggered faults from x as could happen one after another, and returns the
// result. Each fault waits for its event until the phase ends; see [Player.awaitEvent].
func (d *deck) withWaiting(s Schedule, x *source, over time.Duration) Schedule {
	for at := time.Duration(0); ; {
		next := d.slot(x)
		f := next.fault
		if f.At, f.For = at, next.lasts; at == 0 {
			f.For = max(next.least, min(next.lasts, over/2))
		}
		more := s.plus(d.g, f, over)
		if more == nil {
			return s
		}
		s, at = more, at+f.For+next.gap
		if d.g.once(f) || !d.g.awaitsEvent(f) { // faults that wait for one protocol step would all strike at once
			return s
		}
	}
}

// slot generates the next fault from x. The spec of x must have been accepted by [deck.supported].
func (d *deck) slot(x *source) slot {
	f, why := d.pick(x.faults, x.kind, x.form)
	if why != "" {
		f, _ = d.pick(d.seed.stream("trial"), x.kind, x.form) // the sample that deck.able accepted
	}
	f.from = x
	s := slot{fault: f, lasts: d.g.usualDuration(x.faults, f), least: shortestHarm, leastGap: shortestGap}
	s.gap = uniform(x.faults, 3500*time.Millisecond, 5500*time.Millisecond).Truncate(time.Millisecond)
	rolls := f.Kind == upgrade.Name || f.Kind == rollingRestart.Name
	dense := d.g.policy().Dense && !d.g.services().Images
	if dense && (f.Kind != Custom || d.g.Administrative(f)) && !rolls {
		s.lasts, s.gap = denseTimes(x.faults, f)
		s.lasts = max(s.lasts, d.g.takes(f))
	}
	if actions := d.g.services().Faults[f.Form]; f.Kind == Custom {
		s.lasts, s.least = usualLength(actions, s.lasts), usualLength(actions, shortestHarm)
	}
	if f.For > 0 {
		s.lasts, s.least = f.For, f.For
	}
	if f.takes() == Promises { // the service needs time to copy the data from the others
		s.gap += replacedWithin
		if len(d.g.Groups) > 0 && !d.g.Beyond {
			s.leastGap = replacedWithin
		}
	}
	return s
}

// usualDuration returns a random duration for a fault whose spec has no option for=.
func (g Ground) usualDuration(r *rand.Rand, f Fault) time.Duration {
	least := detection
	crash := f.takesNodesDown() && f.Kind != pause.Name && (f.Damage == nil || f.Damage.Form.Stored())
	switch n := len(g.Topology.Members); {
	case f.Kind == upgrade.Name:
		return upgradeGap * time.Duration(max(1, len(f.Nodes)))
	case f.Kind == rollingRestart.Name:
		return rollingTurn * time.Duration(max(1, len(f.Nodes)))
	case crash && (len(f.Nodes) == n || f.Step != nil): // what is tested is the restart, not a failover
		least = time.Second
	case f.Kind == Custom:
	case n == 1 || !f.takesNodesDown() && !f.cuts():
		least = 4 * time.Second
	}
	return uniform(r, least, least+3*time.Second).Truncate(time.Millisecond)
}

// pick generates a fault that this cluster can inject, and prefers a fault that every consensus group tolerates. Only a
// spec that names a form or a target may exceed that. If there is no suitable fault, the result why gives the reason.
func (d *deck) pick(r *rand.Rand, k Kind, form string) (f Fault, why string) {
	g, explicit := d.g, form != "" || k.targeted || k.Name == restartAll.Name
	var fallback Fault
	for range exactTries {
		f = k.Draw(r, g, form)
		refused := cmp.Or(f.Refused(d.cluster, g), linksRefused(d.cluster, f))
		switch {
		case refused != "":
			why = cmp.Or(why, refused)
		case !g.within(f):
			why = "the fault destroys the data of more services than a group in x-lab.quorums tolerates; --beyond allows that"
		case (g.Beyond || tolerable(g, f)) && (explicit || g.expendable(f)):
			return f, ""
		case explicit:
			fallback = f
		default:
			why = "every choice of nodes takes a majority, or destroys data without a replica; name a target or a form"
		}
	}
	if fallback.Kind != "" {
		return fallback, ""
	}
	return f, why
}

// DrawOne generates one fault from a spec, for a system defined by a compose file, by the rules of [DrawExact]. The
// fault has no start time. It has a duration only if the spec gives one or the fault is an upgrade.
func DrawOne(r *rand.Rand, g Ground, spec string, cluster any) (Fault, error) {
	k, form, err := g.Parse(spec)
	if err != nil {
		return Fault{}, err
	}
	d := &deck{g: g, cluster: cluster}
	f, why := d.pick(r, k, form)
	if why != "" {
		return Fault{}, fmt.Errorf("%s: %s", spec, why)
	}
	f.SeeksTraffic = d.seeksTraffic(f, &source{kind: k})
	f.UntilExit = false                       // the caller decides when the fault ends
	if f.Kind == upgrade.Name && f.For == 0 { // its restarts are spread over its duration
		f.For = g.usualDuration(r, f)
	}
	return f, nil
}

// expendable reports whether the data that f destroys, if any, may have replicas: f hits only members of quorums or, if
// there are no quorums, a single service.
func (g Ground) expendable(f Fault) bool {
	switch {
	case f.takes() != Promises:
		return true
	case len(g.Groups) == 0:
		return len(f.Nodes) <= 1
	}
	members := slices.Concat(g.Groups...)
	return !slices.ContainsFunc(f.Nodes, func(id nodes.ID) bool { return !slices.Contains(members, id) })
}

// linksRefused returns why the cluster cannot degrade the links of f, or "" if it can.
func linksRefused(cluster any, f Fault) string {
	c, ok := cluster.(linkRefuser)
	if !ok || len(f.Links) == 0 {
		return ""
	}
	return c.Refuses(f.Links, *cmp.Or(f.Quality, &nodes.Quality{Cut: true}))
}

// once reports whether a run may have at most one fault like f.
func (g Ground) once(f Fault) bool {
	oneTime := func(a Action) bool { return a.Once || a.Permanent }
	return f.Kind == upgrade.Name || f.Kind == Custom && slices.ContainsFunc(g.services().Faults[f.Form], oneTime)
}
