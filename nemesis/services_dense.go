package nemesis

import (
	"math/rand/v2"
	"slices"
	"time"
)

// This file generates the fault schedule for simulated services. A simulated second costs CPU time whether or not a
// fault is active, and a restart needs no real waiting, so faults are short and close together.

// denseTimes returns the duration of a fault, and the time until the next fault of its sequence. Of the faults that take a
// service out, 20% last five times as long, so that slow failure detectors act too.
func denseTimes(r *rand.Rand, f Fault) (lasts, gap time.Duration) {
	lasts = uniform(r, shortestHarm, 3*time.Second).Truncate(time.Millisecond)
	gap = uniform(r, shortestGap, 1500*time.Millisecond).Truncate(time.Millisecond)
	switch long := r.IntN(5) == 0; {
	case f.mild(): // half of the time stays free of them
		return 2 * lasts, 4 * gap
	case long:
		return 5 * lasts, 3 * gap
	}
	return lasts, gap
}

// mild reports whether f only degrades links, clocks or disks, so that it may overlap any other fault.
func (f Fault) mild() bool {
	if f.Kind == disk.Name {
		return !f.takesNodesDown()
	}
	return slices.Contains(
		[]string{slow.Name, loss.Name, reorder.Name, duplicate.Name, corrupt.Name, clock.Name, reset.Name}, f.Kind)
}

// mild reports whether all faults of a valid spec only degrade links, clocks or disks, and are not triggered by an
// event.
func (d *deck) mild(spec string) bool {
	k, form, _ := d.g.Parse(spec)
	f := k.Draw(d.seed.stream("trial"), d.g, form)
	return f.mild() && f.Step == nil && (f.Kind != disk.Name || form != "" || k.set.has(optionDelay.Name))
}

// withMild returns s with an added sequence of faults from the specs that only degrade links, clocks or disks.
func (d *deck) withMild(s Schedule, specs []string, over time.Duration) Schedule {
	if mild := only(specs, d.mild); len(mild) > 0 {
		own := deck{seed: d.seed, g: d.g, cluster: d.cluster}
		beside, _, _ := own.drawSourced(mild, over) // only an exact deck has an error
		s = append(s, d.withoutSources(beside)...)
		s.sort()
	}
	return s
}

// drawSideBySide generates a sequence of faults for each of two lists of specs, and merges the sequences.
func (d *deck) drawSideBySide(first, second []string, over time.Duration) (s Schedule, skipped []string, err error) {
	for _, specs := range [][]string{first, second} {
		own := deck{seed: d.seed, g: d.g, cluster: d.cluster, exact: d.exact}
		faults, unfit, err := own.drawSourced(specs, over)
		if err != nil {
			return nil, nil, err
		}
		s, skipped = append(s, faults...), append(skipped, unfit...)
	}
	s.sort()
	return s, skipped, nil
}
