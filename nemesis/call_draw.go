package nemesis

import (
	"errors"
	"math/rand/v2"
	"slices"
	"time"
)

// This file generates administrative faults. Most bugs in administrative operations need another fault at the same
// time, so these faults are scheduled around the other faults, and get no time slot of their own.

// Administrative reports whether f is a user-defined fault that only calls functions of the client.
func (g Ground) Administrative(f Fault) bool {
	other := func(a Action) bool { return a.Call == "" }
	return f.Kind == Custom && !slices.ContainsFunc(g.services().Faults[f.Form], other)
}

// administrative reports whether the faults of a valid spec are administrative, may be repeated, and wait for no event.
func (d *deck) administrative(spec string) bool {
	k, form, _ := d.g.Parse(spec)
	f := k.Draw(d.seed.stream("trial"), d.g, form)
	return d.g.Administrative(f) && f.Step == nil && !d.g.once(f)
}

// drawAdministered generates a schedule from the non-administrative specs in others, and then adds the administrative
// faults of specs around the scheduled faults.
func (d *deck) drawAdministered(others, specs []string, over time.Duration) (s Schedule, skipped []string, err error) {
	if s, skipped, err = d.drawSourced(others, over); err != nil {
		return nil, nil, err
	}
	s, unfit := d.withAdministrative(s, specs, over)
	if d.exact && len(unfit) > 0 {
		return nil, nil, errors.New(unfit[0])
	}
	return s, append(skipped, unfit...), nil
}

// withAdministrative returns s with at least one administrative fault added for each spec. The result unfit has a
// message for each spec that does not fit into the schedule. On average, two new faults are placed near each fault of
// s, or fewer if there are fewer specs.
func (d *deck) withAdministrative(s Schedule, specs []string, over time.Duration) (_ Schedule, unfit []string) {
	anchors := only(s, func(f Fault) bool { return f.Step == nil && !f.asOutage().mild() && !d.g.Administrative(f) })
	if len(anchors) == 0 {
		anchors = Schedule{{For: over}}
	}
	for _, x := range sources(d.g, d.seed, specs) {
		placed := false
		place := func(anchor Fault, evict bool) {
			next := d.slot(x)
			f := next.fault
			f.For = max(next.least, min(next.lasts, over/2))
			f.At = max(0, min(timeNear(x.turns, anchor), over-f.For)).Truncate(time.Millisecond)
			rest := slices.DeleteFunc(slices.Clone(s), d.g.excludes(f))
			lastOfItsSpec := func(e Fault) bool { return !slices.ContainsFunc(rest, func(r Fault) bool { return r.from == e.from }) }
			if len(rest) < len(s) && (!evict || slices.ContainsFunc(s, lastOfItsSpec)) {
				return
			}
			if more := rest.plus(d.g, f, over); more != nil {
				s, placed = more, true
			}
		}
		for _, anchor := range anchors {
			if x.turns.IntN(len(specs)) < 2 {
				place(anchor, false)
			}
		}
		for n := 0; !placed && n < exactTries; n++ {
			if n < tries {
				place(anchors[x.turns.IntN(len(anchors))], false)
			} else { // anywhere, and in the end in place of faults that are repetitions
				place(Fault{For: over}, n > exactTries/2)
			}
		}
		if !placed {
			unfit = append(unfit, x.spec+": the schedule has no room beside the other faults; raise --time, or run it alone")
		}
	}
	return s, unfit
}

// timeNear returns a time just before a fault, during it, or just after its end.
func timeNear(r *rand.Rand, f Fault) time.Duration {
	soon := uniform(r, 0, time.Second>>r.IntN(8))
	switch r.IntN(6) {
	case 0, 1:
		return f.At - soon
	case 2:
		return f.At + soon // before a failure detector has noticed the fault
	case 3:
		return f.At + f.For + soon
	}
	return uniform(r, f.At, f.At+f.For)
}

// hasUndo reports whether a user-defined fault calls a function that must be undone.
func (g Ground) hasUndo(fault string) bool {
	return slices.ContainsFunc(g.services().Faults[fault], func(a Action) bool { return a.UndoCall != "" })
}

// excludes returns a predicate for the faults that must not be scheduled close to the administrative fault f. A fault
// with an undo function may change the membership, so it is kept apart from other such faults, and from faults that
// destroy a node's data.
func (g Ground) excludes(f Fault) func(Fault) bool {
	changes := func(f Fault) bool { return f.Kind == Custom && g.hasUndo(f.Form) }
	return func(e Fault) bool {
		within := func(margin time.Duration) bool { return e.At < f.end()+margin && f.At < e.end()+margin }
		if changes(f) && e.takes() == Promises {
			return within(replacedWithin)
		}
		return within(0) && (e.Kind == Custom && e.Form == f.Form || changes(f) && changes(e))
	}
}
