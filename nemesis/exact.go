package nemesis

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"time"
)

const (
	exactTries   = 64                     // samples of a fault, and arrangements of all faults, before they are refused
	shortestHarm = 500 * time.Millisecond // of a fault without for= in a packed schedule
)

// DrawExact is like [Draw], for specs that a user wrote. Every spec gets at least one fault, and every
// fault has exactly the options of its spec. If the usual spacing of faults leaves no room for that, each spec gets one
// fault. These faults run one after another if the phase is long enough, and overlap otherwise. DrawExact returns an
// error if they still do not fit.
func DrawExact(r *rand.Rand, g Ground, specs []string, over time.Duration, cluster any) (s Schedule, skipped []string, err error) {
	g.mayRush = true
	d := deck{seed: seedOf(r), g: g, cluster: cluster, exact: true}
	return d.schedule(specs, over)
}

// packed returns the first of many attempts of [deck.pack] that succeeds, or nil.
func (d *deck) packed(specs []string, over time.Duration) (s Schedule) {
	// The fallback seed is the same for all runs. Specs that fit with it are therefore accepted for every seed of a
	// multi-seed run.
	for _, seed := range []seed{d.seed, {}} {
		all := sources(d.g, seed, specs)
		for try := range exactTries {
			if s = d.pack(all, over, try < exactTries/2); s != nil {
				return s
			}
		}
	}
	return nil
}

// optioned reports whether the spec has options or a target.
func (s *source) optioned() bool { return len(s.kind.set) > 0 || s.kind.targeted }

// duration returns the value of the spec's option for=, or 0.
func (s *source) duration() time.Duration { return s.kind.set.apply(Fault{}).For }

// names reports whether f has the kind and the form of the spec.
func (s *source) names(f Fault) bool {
	return f.Kind == s.kind.Name && (s.form == "" || s.form == f.Form)
}

// describes reports whether f has the kind, the form and the option values of the spec.
func (s *source) describes(f Fault) bool {
	return s.names(f) && reflect.DeepEqual(f, s.kind.set.absolute().apply(f))
}

// honours reports whether the generated schedule s has a fault for each spec, and no fault that lacks an option of its spec.
func (d *deck) honours(s Schedule, over time.Duration) bool {
	for _, x := range d.sources {
		own := only(s, func(f Fault) bool { return f.from == x })
		if len(own) == 0 || x.optioned() && slices.ContainsFunc(own, func(f Fault) bool { return !x.describes(f) }) {
			return false
		}
	}
	return !slices.ContainsFunc(d.sources, (*source).optioned) || s.Validate(d.g, over) == nil
}

// pack returns a schedule with one fault for each spec, or nil if one of them does not fit. If
// spaced is true, the spare time is spread before, between and after the faults.
func (d *deck) pack(all []*source, over time.Duration, spaced bool) (s Schedule) {
	var faults []Fault
	spare, open := over, 0
	for _, x := range all {
		x.turn = x.turns.Uint64()
		f := x.fault(d.g)
		for n := 0; n < exactTries && d.obstacle(x.kind, x.form, f) != ""; n++ {
			f = x.kind.Draw(x.faults, d.g, x.form)
			f.from = x
		}
		if spare -= f.For; f.For == 0 {
			open++
		}
		faults = append(faults, f)
	}
	share := min(max(spare/time.Duration(2*open+1), shortestHarm), longestFault, over).Truncate(time.Microsecond)
	spare -= share * time.Duration(open)
	gap := time.Duration(0)
	if spaced && spare > 0 {
		gap = (spare / time.Duration(len(faults)+1)).Truncate(time.Microsecond)
	}
	slices.SortFunc(faults, func(a, b Fault) int { // in random order, but those that adapt to the room come last
		if a.from.optioned() == b.from.optioned() {
			return cmp.Compare(a.from.turn, b.from.turn)
		}
		if a.from.optioned() {
			return -1
		}
		return 1
	})
	for _, f := range faults {
		if f.For == 0 {
			f.For = min(max(share, d.g.takes(f)), over)
			f = d.brief(f.from.faults, f)
		}
		if s = d.place(s, f, over, gap); s == nil {
			return nil
		}
	}
	return s
}

// place returns s with f added, or nil if there is no room. It prefers a time at which no other fault is active.
func (d *deck) place(s Schedule, f Fault, over, gap time.Duration) Schedule {
	if d.obstacle(f.from.kind, f.from.form, f) != "" {
		return nil
	}
	starts := []time.Duration{min(lead, gap)}
	for _, e := range s {
		starts = append(starts, e.end()+gap, e.end()+replacedWithin)
	}
	starts = append(starts, over-f.For)
	for _, overlap := range []bool{false, true} {
		for _, f.At = range starts {
			met := only(s, func(e Fault) bool { return e.At < f.end() && f.At < e.end() })
			if len(met) > 0 && !(overlap && d.mayOverlap(f, met)) {
				continue
			}
			if next := s.plus(d.g, f, over); next != nil {
				return next
			}
		}
	}
	return nil
}

// mayOverlap reports whether f may be active together with the others. Only faults that take nodes down or cut links
// can be too much for a group.
func (d *deck) mayOverlap(f Fault, others []Fault) bool {
	weighs := func(f Fault) bool { return f.takesNodesDown() || f.cuts() }
	if others = only(others, weighs); d.g.Beyond || !weighs(f) || len(others) == 0 {
		return true
	}
	if slices.ContainsFunc(others, func(e Fault) bool { return !fits(d.g, e, f) }) {
		return false
	}
	return len(others) == 1 || tolerable(d.g, append(others, f)...)
}

// noRoom returns the error for specs that do not fit into the fault phase. The message suggests a sufficient length.
func (d *deck) noRoom(over time.Duration) error {
	var specs []string
	var longest *source
	for _, x := range d.sources {
		specs = append(specs, x.spec)
		if longest == nil || x.duration() > longest.duration() {
			longest = x
		}
	}
	enough := max(over, longest.duration()).Round(time.Second)
	for range exactTries {
		all := sources(d.g, seed{}, specs)
		if slices.ContainsFunc(make([]int, tries), func(int) bool { return d.pack(all, enough, false) != nil }) {
			break
		}
		enough += max(time.Second, (enough / 8).Round(time.Second))
	}
	if longest.duration() > over {
		return fmt.Errorf("%s does not fit into the %s of the fault phase: shorten it, or use --time %s or more",
			longest.spec, over, enough)
	}
	remedy := "shorten them"
	if longest.duration() == 0 {
		remedy = "name fewer faults"
	}
	return fmt.Errorf("%s do not fit into %s one after another, and the nodes do not tolerate them together: "+
		"%s, or use --time %s or more", strings.Join(specs, " and "), over, remedy, enough)
}
