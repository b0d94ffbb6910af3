package nemesis

import (
	"slices"
	"time"

	"faultlab/nodes"
)

// This file adds large clock jumps to the adversary's schedules, for runs that are too short for [adversary.clockLeaps].

const (
	leastLeap  = 2 * time.Minute // outlasts the rest of a run
	aheadLasts = time.Second
)

// leapBesideRounds starts a schedule with clock jumps that exceed the timeouts of the system, in some runs. It does so
// only if [Scale] has an offset and no outage, and if the specs allow any clock fault.
//
// Clocks are ahead only before the first round. A time that a node stores then is still in the future when the run
// ends. Clocks go back repeatedly during the rounds, which extends the lease of a node that is cut off.
func (a *adversary) leapBesideRounds() {
	anyOffset := func(x *source) bool { return len(x.kind.set) == 0 }
	if a.canLast() || a.g.Scale.Offset == 0 || !slices.ContainsFunc(a.ofKinds([]string{clock.Name}), anyOffset) {
		return
	}
	if a.chance(40) && a.over > 4*aheadLasts {
		// No other fault is active when these clocks return.
		a.stopAfter(a.start(a.leap("jump", 1)), aheadLasts)
	}
	if a.chance(66) {
		f := a.leap("strobe", -1)
		f.At, f.For, f.Every = a.now, a.over-a.now, a.duration(time.Second, 2*time.Second)
		a.s = append(a.s, f) // it is not in a.active, so no round ends it
	}
}

// leap returns a large jump of most clocks. The parameter sign is 1 for ahead, and -1 for back.
func (a *adversary) leap(form string, sign time.Duration) Fault {
	ids := a.g.Topology.IDs()
	first := oneOf(a.r, ids)
	return Fault{
		Kind: clock.Name, Form: form, Offset: sign * a.magnitude(leastLeap, a.g.Scale.Offset),
		Nodes: only(ids, func(id nodes.ID) bool { return id == first || a.chance(75) }),
	}
}
