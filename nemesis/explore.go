package nemesis

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"
)

// This file generates faults that are triggered by rare steps of simulated programs, such as an unusual log line or
// file operation.

// Explore draws a schedule for simulated programs in which kills, power losses, pauses, partitions and starvations strike
// at rare steps. Most rare steps are reactions to a fault, so most of these faults wait during or after an ordinary one.
// All faults are of the specs, and keep their targets and options. Specs that wait for an event or happen once are left out.
//
// The schedule is nil if none of the specs can strike at a step. skipped is as for Draw.
func Explore(r *rand.Rand, g Ground, specs []string, over time.Duration, cluster any) (s Schedule, skipped []string) {
	d := deck{seed: seedOf(r), g: g, cluster: cluster}
	specs, skipped = d.supported(specs)
	blows := d.stepFaultSources(specs)
	if len(blows) == 0 {
		return nil, skipped
	}
	d.sources = only(d.repeatable(specs), func(x *source) bool { return !d.mild(x.spec) })
	r = d.seed.stream("explore")
	for at := min(lead, over/5); at < over; {
		blow := d.stepFault(r, blows[r.IntN(len(blows))])
		blow.At = at
		if r.IntN(5) == 0 { // such as a snapshot or a new log segment, which need no fault
			blow.Step.Nth, blow.Step.Within = min(blow.Step.Nth, 2), 2*blow.Step.Within
		} else {
			next := d.slot(d.next())
			cause := next.fault
			cause.At, cause.For = at, next.lasts
			excluded := g.Administrative(cause) && slices.ContainsFunc(s, g.excludes(cause))
			if more := s.plus(g, cause, over); more != nil && !excluded {
				s, at = more, cause.end()
				if r.IntN(2) == 0 && tolerable(g, cause, blow) {
					blow.Step.Within = cause.For
				} else {
					blow.At = at // the steps of the recovery
				}
			}
		}
		blow.Step.Within = min(blow.Step.Within, over-blow.At-blow.Step.After-blow.For)
		if more := s.plus(g, blow, over); more != nil && blow.Step.Within > 0 {
			s, at = more, max(at, blow.end())
		}
		at += uniform(r, shortestGap, time.Second).Truncate(time.Millisecond)
	}
	s = d.withMild(s, specs, over)
	s, _ = d.withAdministrative(s, only(specs, d.administrative), over) // one without room may be among the causes
	return s.withoutSources(), skipped
}

// repeatable returns a [source] for each spec whose faults may happen more than once and are not triggered by an event.
func (d *deck) repeatable(specs []string) []*source {
	return only(sources(d.g, d.seed, specs), func(x *source) bool {
		sample := x.kind.Draw(d.seed.stream("trial"), d.g, x.form)
		return sample.Step == nil && !d.g.once(sample)
	})
}

// stepFaultSources returns a [source] for each spec whose faults can be triggered by a rare [Step].
func (d *deck) stepFaultSources(specs []string) []*source {
	var waiting []string
	for _, x := range d.repeatable(specs) {
		if slices.Contains([]string{kill.Name, powerLoss.Name, pause.Name, partition.Name, starve.Name}, x.kind.Name) {
			waiting = append(waiting, x.spec+":at="+d.g.anyRare())
		}
	}
	waiting, _ = d.supported(waiting)
	return sources(d.g, d.seed, waiting)
}

// stepFault generates a fault from x that is triggered by a rare [Step], and leaves its start time unset. The fault
// waits up to 2 s for the nth such step, where n is picked on a roughly logarithmic scale.
func (d *deck) stepFault(r *rand.Rand, x *source) Fault {
	f := d.slot(x).fault
	f.For = cmp.Or(f.For, uniform(r, 100*time.Millisecond, 1500*time.Millisecond).Truncate(time.Millisecond))
	scale := 7
	if !d.g.policy().Events { // nodes have far fewer types of step than servers have log lines
		scale = 3
	}
	f.Step = &Step{Name: d.g.anyRare(), Nth: 1 + r.IntN(1<<r.IntN(scale)), Within: 2 * time.Second}
	if r.IntN(2) == 0 && has[sited](d.cluster) { // log lines far outnumber the call sites
		f.Step.Name, f.Step.Nth = rareSite, 1+r.IntN(1<<r.IntN(6))
	}
	if r.IntN(3) == 0 {
		f.Step.After = uniform(r, 0, 50*time.Millisecond>>r.IntN(8))
	}
	return f
}

// anyRare returns the wildcard for all rare events. In a lab, RareStep matches protocol steps instead.
func (g Ground) anyRare() string {
	if g.Stdio {
		return rareEvent
	}
	return RareStep
}

// plus returns s with one more fault, or nil if that is not a valid schedule.
func (s Schedule) plus(g Ground, f Fault, over time.Duration) Schedule {
	s = append(slices.Clone(s), f)
	if s.sort(); s.Validate(g, over) != nil || s.overdrawn(g) {
		return nil
	}
	return s
}

// sort puts the faults in the order of time.
func (s Schedule) sort() {
	slices.SortStableFunc(s, func(a, b Fault) int { return cmp.Compare(a.At, b.At) })
}

// sequel returns s with a new fault that starts soon after an existing fault starts or ends. Existing faults that must
// not overlap the new fault are removed. The result is nil if the new fault does not fit.
func (d *drill) sequel(s Schedule) Schedule {
	deck := deck{seed: seedOf(d.r), g: d.g, cluster: d.cluster}
	specs, _ := deck.supported(d.specs)
	all := deck.repeatable(specs)
	if len(s) == 0 || len(all) == 0 || d.exact != nil {
		return nil
	}
	i := d.r.IntN(len(s))
	next := deck.slot(all[d.r.IntN(len(all))])
	f := next.fault
	f.At, f.For = uniform(d.r, 0, time.Second).Truncate(time.Millisecond), next.lasts
	if blows := deck.stepFaultSources(specs); len(blows) > 0 && d.r.IntN(2) == 0 {
		f = deck.stepFault(d.r, blows[d.r.IntN(len(blows))])
	}
	f.from, f.At = nil, f.At+[]time.Duration{s[i].At, s[i].end()}[d.r.IntN(2)]
	conflicts := func(e Fault) bool { return e.At < f.end() && f.At < e.end() && !fits(d.g, e, f) }
	if conflicts(s[i]) {
		return nil
	}
	return d.fitted(slices.DeleteFunc(slices.Clone(s), conflicts), f)
}
