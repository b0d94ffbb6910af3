package nemesis

import (
	"cmp"
	"math/bits"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"faultlab/nodes"
)

// This file generates the single faults of rounds.

// open reports whether the spec of x lets a round choose the target and the duration of its faults.
func (g Ground) open(x *source) bool {
	if x.kind.targeted || x.kind.set.has(nameFor) {
		return false
	}
	if x.kind.Name == disk.Name {
		return x.form == string(nodes.SlowFsync) && !x.kind.set.has(optionDelay.Name)
	}
	return x.form == "" && !x.kind.set.has(optionEvery.Name)
}

// A builder adds the faults of rounds to a schedule.
type builder struct {
	*deck
	r     *rand.Rand
	over  time.Duration
	open  []*source
	calls []*source  // of administrative faults
	group []nodes.ID // the services of the current round

	s   Schedule
	end time.Duration // of the last fault in s
}

// ofKinds returns the fault sources of these kinds whose specs let a round choose the target and the duration.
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

// duration returns a whole number of milliseconds from lo to hi. Each doubling of the range is equally likely, because the
// timeouts of the system are not known.
func (b *builder) duration(lo, hi time.Duration) time.Duration {
	from := lo << b.r.IntN(max(1, bits.Len64(uint64((hi-1)/lo))))
	return uniform(b.r, from, min(hi, 2*from)).Truncate(time.Millisecond)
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

// short returns a duration that is shorter than most timeouts.
func (b *builder) short() time.Duration { return b.duration(10*time.Millisecond, time.Second) }

// long returns a duration that exceeds many timeouts and leases.
func (b *builder) long() time.Duration { return b.duration(2*time.Second, 12*time.Second) }

// repeatable returns a [source] for each spec whose faults may happen more than once and are not triggered by an event.
func (d *deck) repeatable(specs []string) []*source {
	return only(sources(d.g, d.seed, specs), func(x *source) bool {
		sample := x.kind.Draw(d.seed.stream("trial"), d.g, x.form)
		return sample.Step == nil && !d.g.once(sample)
	})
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
