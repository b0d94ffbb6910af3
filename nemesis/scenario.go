package nemesis

import (
	"math/bits"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"faultlab/nodes"
)

// This file builds schedules from scenarios. scenario_list.go has the scenarios.

// Scenarios generates a schedule from combinations of faults that independent choices seldom produce,
// such as a crash during recovery, or a quorum that moves to nodes that are behind. Each run uses a random subset of the
// scenarios, so that it repeats them.
//
// All faults are of the specs. A scenario chooses the target and the duration of a fault, so it uses only the specs that
// leave both open. The other specs get turns between the scenarios, unless they wait for an event or happen once. The faults
// stay within the tolerance of g.Groups.
//
// The schedule is nil if the specs allow no scenario. skipped is as for Draw.
func Scenarios(r *rand.Rand, g Ground, specs []string, over time.Duration, cluster any) (s Schedule, skipped []string) {
	d := &deck{seed: seedOf(r), g: g, cluster: cluster}
	specs, skipped = d.supported(specs)
	specs = d.thinned(specs)
	d.sources = only(d.repeatable(specs), func(x *source) bool { return !d.mild(x.spec) && !d.administrative(x.spec) })
	b := &builder{deck: d, r: d.seed.stream("scenarios"), over: over, open: only(d.repeatable(specs), g.open)}
	b.calls = sources(g, d.seed, only(specs, d.administrative))
	possible := only(scenarios, func(c scenario) bool { return len(b.ofKinds(c.needs)) > 0 })
	if len(possible) == 0 {
		return nil, skipped
	}
	chosen := only(possible, func(scenario) bool { return b.r.IntN(2) == 0 })
	if len(chosen) == 0 {
		chosen = possible
	}
	b.corruptLate(d.corruptions(specs))
	// The first scenario starts early, because a young cluster has not yet saved all of its state.
	for at := b.duration(time.Millisecond, max(time.Millisecond, min(lead, over/5))); at < over; {
		b.group = oneOf(b.r, g.orCluster(g.scopes()))
		if len(d.sources) > 0 && b.r.IntN(5) == 0 {
			b.ordinary(at)
		} else {
			oneOf(b.r, chosen).build(b, at)
		}
		at = max(at, b.end) + b.duration(shortestGap, 3*time.Second)
	}
	if len(b.s) == 0 {
		return nil, skipped
	}
	if s = b.s; b.r.IntN(2) == 0 {
		s = d.withMild(s, specs, over)
	}
	s, _ = d.withAdministrative(s, only(specs, d.administrative), over)
	return s.withoutSources(), skipped
}

// thinned returns a random subset of the specs, because some faults hide the effects of others. A restart repairs a
// stuck node, so a third of the runs have no crashes. An administrative operation may also repair a stuck node, so each
// operation is used in only half of the runs.
func (d *deck) thinned(specs []string) []string {
	r := d.seed.stream("thinned")
	crashless := r.IntN(3) == 0
	kept := only(specs, func(spec string) bool {
		if d.administrative(spec) {
			return r.IntN(2) == 0
		}
		k, _, _ := d.g.Parse(spec)
		return !crashless || !slices.Contains(crashes, k.Name)
	})
	if !slices.ContainsFunc(kept, func(spec string) bool { return !d.mild(spec) && !d.administrative(spec) }) {
		return specs
	}
	return kept
}

// open reports whether the spec of x lets a scenario choose the target and the duration of its faults.
func (g Ground) open(x *source) bool {
	if x.kind.targeted || x.kind.set.has(nameFor) || len(g.services().Exempt[x.kind.Name]) > 0 {
		return false
	}
	if x.kind.Name == disk.Name {
		return x.form == string(nodes.SlowFsync) && !x.kind.set.has(optionDelay.Name)
	}
	return x.form == "" && !x.kind.set.has(optionEvery.Name)
}

// A builder adds the faults of scenarios to a schedule.
type builder struct {
	*deck
	r     *rand.Rand
	over  time.Duration
	specs []string
	open  []*source
	calls []*source  // of administrative faults
	group []nodes.ID // the services of the current scenario

	s   Schedule
	end time.Duration // of the last fault in s
}

// ofKinds returns the fault sources of these kinds whose specs let a scenario choose the target and the duration.
func (b *builder) ofKinds(kinds []string) []*source {
	return only(b.open, func(x *source) bool { return slices.Contains(kinds, x.kind.Name) })
}

// fault returns a fault of one of the kinds, aimed at a target. Its Kind is "" if the specs allow no such fault.
func (b *builder) fault(kinds []string, target string, at, lasts time.Duration) Fault {
	sources := b.ofKinds(kinds)
	if len(sources) == 0 || target == "" {
		return Fault{}
	}
	x := oneOf(b.r, sources)
	kind, options, _ := strings.Cut(x.spec, ":")
	k, form, err := b.g.Parse(strings.TrimSuffix(kind+":"+target+":"+options, ":"))
	if err != nil {
		return Fault{}
	}
	f, why := b.pick(b.r, k, form)
	if why != "" {
		return Fault{}
	}
	if f.Starvation != nil && !x.kind.set.has("kill") { // a kill would end the stall that it accompanies
		f.starvation().Kill = false
	}
	f.At, f.For, f.from = at, min(lasts, b.over-at), x
	if f.Kind == disk.Name { // one fsync takes as long as the whole fault
		f.Damage = &nodes.Damage{Form: nodes.SlowFsync, Delay: f.For}
	}
	return f
}

// add adds f to the schedule, and reports whether it did. It rejects f if f is invalid, ends too late, or together with
// overlapping faults would exceed the tolerance of a consensus group.
func (b *builder) add(f Fault) bool {
	if f.Kind == "" || f.For <= 0 || f.end() > b.over {
		return false
	}
	together := []Fault{f.asOutage()}
	for _, e := range b.s {
		if e.At < f.end() && f.At < e.end() {
			together = append(together, e.asOutage())
		}
	}
	exempt := b.g.Beyond || !b.g.policy().DeclaredQuorums && f.losslessOutage() // as in the lab's other schedules
	if !exempt && !tolerable(b.g, together...) {
		return false
	}
	more := b.s.plus(b.g, f, b.over)
	if more == nil {
		return false
	}
	b.s, b.end = more, max(b.end, f.end())
	return true
}

// inject adds a fault of one of the kinds, and reports whether it did.
func (b *builder) inject(kinds []string, target string, at, lasts time.Duration) bool {
	return b.add(b.fault(kinds, target, at, lasts))
}

// ordinary adds a fault that is not part of a scenario, from the next spec in the rotation.
func (b *builder) ordinary(at time.Duration) {
	next := b.slot(b.next())
	next.fault.At, next.fault.For = at, next.lasts
	b.add(next.fault)
}

// corruptLate adds a fault from one of the sources to 80% of the schedules, before their other faults. The fault is
// near the end of the phase, where the time for its rebuild displaces few other faults.
func (b *builder) corruptLate(sources []*source) {
	if len(sources) == 0 || b.r.IntN(5) == 0 {
		return
	}
	f := b.slot(oneOf(b.r, sources)).fault
	last := min(5*time.Second, b.over/4)
	f.At, f.For = (b.over - last).Truncate(time.Millisecond), uniform(b.r, last/8, last/2).Truncate(time.Millisecond)
	b.s = b.s.plus(b.g, f, b.over)
}

// retry schedules one administrative operation several times, like an operator who retries a failed request. The
// operation targets the given service if its spec allows that. retry returns the time of the last call, or the
// parameter at if it scheduled no call.
func (b *builder) retry(id nodes.ID, at time.Duration) (last time.Duration) {
	if last = at; len(b.calls) == 0 {
		return last
	}
	x := oneOf(b.r, b.calls)
	for range within(b.r, 2, 4) {
		f := b.slot(x).fault
		if slices.Contains(b.g.pickable(), id) && (b.g.names(f.Form, Any) || b.g.names(f.Form, Follower)) {
			f.Nodes = []nodes.ID{id}
			f = b.g.expanded(f)
		}
		f.At, f.For = at, b.duration(500*time.Millisecond, 2*time.Second)
		if !slices.ContainsFunc(b.s, b.g.excludes(f)) && b.add(f) {
			last = at
		}
		at = f.end()
	}
	return last
}

// duration returns a whole number of milliseconds from lo to hi. Each doubling of the range is equally likely, because the
// timeouts of the system are not known.
func (b *builder) duration(lo, hi time.Duration) time.Duration {
	from := lo << b.r.IntN(max(1, bits.Len64(uint64((hi-1)/lo))))
	return uniform(b.r, from, min(hi, 2*from)).Truncate(time.Millisecond)
}

// victim picks the target for a fault on one service. It picks the leader half of the time, if the user's client can
// identify the leader.
func (b *builder) victim() string {
	if slices.Contains(b.g.Roles, Leader) && b.r.IntN(2) == 0 {
		return Leader
	}
	return string(oneOf(b.r, b.group))
}

// targetOf returns the target that names these services.
func targetOf(ids []nodes.ID) string { return strings.ReplaceAll(join(ids), " ", "+") }

func oneOf[T any](r *rand.Rand, all []T) T { return all[r.IntN(len(all))] }

// stallDelay is the minimum fsync delay at which a slow disk counts as an outage of its service.
const stallDelay = time.Second

// asOutage returns a pause fault if f stalls a disk (see [stallDelay]), and otherwise f unchanged.
func (f Fault) asOutage() Fault {
	if f.Damage != nil && f.Damage.Form == nodes.SlowFsync && f.Damage.Delay >= stallDelay {
		f.Kind, f.Damage = pause.Name, nil
	}
	return f
}
