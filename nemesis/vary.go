package nemesis

import (
	"math/rand/v2"
	"slices"
	"time"
)

// Vary returns s with one to three mutations. A mutation changes the start or duration of a fault, removes or
// repeats a fault, or adds an admin operation with its accompanying faults. New faults match the specs, can be injected
// into the cluster, and stay within the tolerance of g.Groups; see [Services] for a compose file.
func Vary(r *rand.Rand, g Ground, specs []string, over time.Duration, cluster any, s Schedule) Schedule {
	d := drill{seed: seedOf(r), g: g, specs: specs, cluster: cluster, over: over}
	return d.vary(s)
}

// VaryExact is like [Vary] for a schedule from [DrawExact]. Every fault keeps the options of its spec, and at least one
// fault remains for every spec.
func VaryExact(r *rand.Rand, g Ground, specs []string, over time.Duration, cluster any, s Schedule) Schedule {
	d := drill{seed: seedOf(r), g: g, specs: specs, cluster: cluster, over: over}
	d.exact = sources(g, d.seed, only(specs, func(spec string) bool { _, _, err := g.Parse(spec); return err == nil }))
	return d.vary(s)
}

func (d *drill) vary(s Schedule) Schedule {
	if s.Cued() { // it takes another course with every seed
		return s
	}
	d.g.mayRush = s.rushesAfterCorruption(d.g)
	d.r = d.seed.stream("vary")
	changes := []func(Schedule) Schedule{d.otherTime, d.without, d.repeated, d.further, d.further}
	for range within(d.r, 1, 3) {
		for range tries { // not every change can be made to every schedule
			if next := changes[d.r.IntN(len(changes))](s); next != nil && d.keepsSpecs(next) {
				s = next
				break
			}
		}
	}
	return s
}

// keepsSpecs reports whether s has a fault for each spec in d.exact, and whether s is still valid with their options.
func (d *drill) keepsSpecs(s Schedule) bool {
	optioned := only(d.exact, func(x *source) bool { return len(x.kind.set) > 0 })
	if slices.ContainsFunc(d.exact, func(x *source) bool { return !slices.ContainsFunc(s, x.describes) }) {
		return false
	}
	unchecked := len(optioned) == 0 && !d.g.policy().OwnFaults && !slices.ContainsFunc(s, d.g.awaitsEvent)
	return unchecked || s.Validate(d.g, d.over) == nil
}

func (d *drill) otherTime(s Schedule) Schedule {
	if len(s) == 0 {
		return nil
	}
	i := d.r.IntN(len(s))
	f := s[i]
	f.At = max(0, f.At+uniform(d.r, -2*time.Second, 2*time.Second))
	percent := time.Duration(within(d.r, 50, 150))
	if !slices.ContainsFunc(d.exact, func(x *source) bool { return x.kind.set.has(nameFor) && x.describes(f) }) {
		f.For = max(time.Millisecond, f.For*percent/100).Truncate(time.Microsecond)
	}
	return d.fitted(slices.Delete(slices.Clone(s), i, i+1), f)
}

func (d *drill) without(s Schedule) Schedule {
	if len(s) < 2 {
		return nil
	}
	i := d.r.IntN(len(s))
	return slices.Delete(slices.Clone(s), i, i+1)
}

func (d *drill) repeated(s Schedule) Schedule {
	if len(s) == 0 {
		return nil
	}
	f := s[d.r.IntN(len(s))]
	f.At = uniform(d.r, 0, d.over)
	return d.fitted(s, f)
}

// further returns s with one more admin operation and the faults that accompany it.
func (d *drill) further(s Schedule) Schedule {
	wide := d.operations(false)
	if len(wide) == 0 {
		return nil
	}
	act, at := d.pattern(d.r.IntN(patterns), d.operation(wide[d.r.IntN(len(wide))])), uniform(d.r, 0, d.over)
	next := s
	for _, f := range act {
		f.At += at
		if i := slices.IndexFunc(d.exact, func(x *source) bool { return x.names(f) }); i >= 0 {
			if d.exact[i].kind.targeted {
				continue
			}
			f = d.exact[i].kind.set.apply(f)
		}
		if more := d.fitted(next, f); more != nil {
			next = more
		}
	}
	if len(next) == len(s) {
		return nil
	}
	return next
}

// fitted returns s with f added, or nil if f is not allowed or conflicts with a fault that it overlaps.
func (d *drill) fitted(s Schedule, f Fault) Schedule {
	if slices.ContainsFunc(s, func(e Fault) bool { return e.At < f.end() && f.At < e.end() && !fits(d.g, e, f) }) {
		return nil
	}
	if next := d.with(s, f); len(next) > len(s) {
		return next
	}
	return nil
}
