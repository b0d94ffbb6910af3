package nemesis

import (
	"cmp"
	"slices"
	"time"
)

// This file has the rounds that need no cues, and the schedules for subjects that cannot or must not have any.

// scenarios mixes a random subset of the rounds that need no cues. A restart repairs a stuck node, so a third of the runs
// have no crashes.
func (a *adversary) scenarios() Schedule {
	isCrash := func(x *source) bool { return slices.Contains(crashes, x.kind.Name) }
	a.sources = only(a.repeatable(a.specs), func(x *source) bool { return !a.mild(x.spec) && !a.administrative(x.spec) })
	if a.chance(33) && a.kind(cutoffs...) != "" {
		a.open, a.sources = slices.DeleteFunc(a.open, isCrash), slices.DeleteFunc(a.sources, isCrash)
	}
	rows := a.rows(uncued)
	if len(rows) == 0 {
		return nil
	}
	if some := only(rows, func(situation) bool { return a.chance(50) }); len(some) > 0 {
		rows = some
	}
	var first Schedule
	if a.hasCorruptions() && a.chance(80) { // near the end of the phase, its rebuild displaces few other faults
		f, last := a.slot(oneOf(a.r, a.corrupting)).fault, min(5*time.Second, a.over/4)
		f.At, f.For = (a.over - last).Truncate(time.Millisecond), uniform(a.r, last/8, last/2).Truncate(time.Millisecond)
		first = Schedule{f}
	}
	faults := a.repeatUncued(3*time.Second, func() {
		if len(a.sources) > 0 && a.chance(20) {
			a.ordinary()
			return
		}
		a.row = a.decided(oneOf(a.r, rows))
		a.row.round(a)
	})
	for _, f := range append(first, faults...) {
		a.add(f)
	}
	if len(a.s) > 0 && a.chance(50) {
		a.s = a.withMild(a.s, a.specs, a.over)
	}
	// An operation may repair a stuck node, so each is in only half of the runs.
	s, _ := a.withAdministrative(a.s, only(a.specs, func(spec string) bool { return a.administrative(spec) && a.chance(50) }), a.over)
	return s
}

// rareSteps injects each fault at the nth rare [Step], where n is on a roughly logarithmic scale. Most rare steps are
// reactions, so most of these faults wait during or after an ordinary one.
func (a *adversary) rareSteps() Schedule {
	anyRare, scale := RareStep, 7
	if a.g.Stdio { // in a lab, RareStep matches protocol steps
		anyRare = rareEvent
	}
	if !a.g.policy().Events { // nodes have far fewer types of step than servers have log lines
		scale = 3
	}
	a.sources = only(a.repeatable(a.specs), func(x *source) bool { return !a.mild(x.spec) && !a.administrative(x.spec) })
	var specs []string
	for _, x := range a.sources {
		if slices.Contains(slices.Concat(crashes, cutoffs, []string{starve.Name}), x.kind.Name) {
			specs = append(specs, x.spec+":at="+anyRare)
		}
	}
	if specs, _ = a.supported(specs); len(specs) == 0 {
		return nil
	}
	waiting := sources(a.g, a.seed, specs)
	faults := a.repeatUncued(time.Second, func() {
		f := a.slot(oneOf(a.r, waiting)).fault
		f.At, f.For = a.now, cmp.Or(f.For, a.duration(100*time.Millisecond, 1500*time.Millisecond))
		f.Step = &Step{Name: anyRare, Nth: 1 + a.r.IntN(1<<a.r.IntN(scale))}
		if a.chance(50) && has[sited](a.cluster) { // log lines far outnumber the call sites
			f.Step.Name = rareSite
		}
		if a.chance(33) {
			f.Step.After = uniform(a.r, 0, 50*time.Millisecond>>a.r.IntN(8))
		}
		if a.chance(80) && (!tolerable(a.g, a.ordinary(), f) || a.chance(50)) {
			f.At = a.now // the steps of the recovery
		}
		f.Step.Within = min(max(2*time.Second, a.now-f.At), a.over-f.At-f.Step.After-f.For)
		if f.Step.Within > 0 {
			a.s, a.now = append(a.s, f), max(a.now, f.end())
		}
	})
	for _, f := range faults { // a spec may name a majority, which builder.add would reject
		if more := a.s.plus(a.g, f, a.over); more != nil {
			a.s = more
		}
	}
	s, _ := a.withAdministrative(a.withMild(a.s, a.specs, a.over), only(a.specs, a.administrative), a.over)
	return s
}

// repeatUncued returns the faults of rounds that fill the phase, with pauses of up to gap. It leaves the schedule empty.
func (a *adversary) repeatUncued(gap time.Duration, round func()) Schedule {
	a.uncued = true
	// The first round starts early, because a young cluster has not yet saved all of its state.
	a.sleep(a.duration(time.Millisecond, max(time.Millisecond, min(lead, a.over/5))))
	for ; a.now < a.over; a.sleep(a.duration(shortestGap, gap)) {
		a.cast()
		round()
		a.stop(a.active...)
	}
	faults := a.truncated()
	a.s = nil
	return faults
}

// ordinary adds a fault of the next spec, with that spec's own target and duration, if the phase has room. It returns the fault.
func (a *adversary) ordinary() Fault {
	next := a.slot(a.next())
	f := next.fault
	f.At, f.For = a.now, next.lasts
	if f.end() <= a.over {
		a.s, a.now = append(a.s, f), f.end()
	}
	return f
}

// stopAfter lets time pass, and then ends a fault.
func (a *adversary) stopAfter(fault int, lasts time.Duration) {
	a.sleep(lasts)
	a.stop(fault)
}

// blackout crashes all nodes, at once or in quick succession. It may crash them again while they recover.
func (a *adversary) blackout() {
	for again := true; again; again = a.chance(33) {
		if a.chance(50) {
			a.hit(a.row.kind, a.group...)
		} else {
			for _, id := range a.group {
				a.hit(a.row.kind, id)
				a.sleep(a.duration(time.Millisecond, 300*time.Millisecond))
			}
		}
		for len(a.active) > 0 {
			a.stopAfter(oneOf(a.r, a.active), a.short())
		}
		a.sleep(a.short())
	}
	a.recover(16)
}

// crashLoop crashes one node several times, so that crashes interrupt its recovery. A power loss that follows a kill
// also takes back data that the recovery has read but not synced.
func (a *adversary) crashLoop() {
	for range within(a.r, 2, 4) {
		a.stopAfter(a.hit(a.kind(crashes...), a.group[0]), a.short())
		a.sleep(a.duration(5*time.Millisecond, 2*time.Second))
	}
	a.recover(16)
}

// laggard is [adversary.operateOnAbsent] with some of the operations that need no undo, if there are any.
func (a *adversary) laggard() {
	a.operateOnAbsent(only(a.calls, func(x *source) bool { return !a.g.hasUndo(x.form) && a.chance(66) }))
}

// movingQuorum cuts off one minority, and then another minority in its place. The two majorities share a single node,
// which alone has the latest writes. That node may crash in between.
func (a *adversary) movingQuorum() {
	n := tolerated(len(a.group))
	first := a.hit(a.row.kind, a.group[:n]...)
	a.sleep(a.long() / 2)
	if a.uncued && !a.g.policy().DeclaredQuorums { // the group must keep its majority
		a.stop(first)
	}
	a.restart(a.crashKind(66), a.group[2*n])
	a.stop(first)
	a.stopAfter(a.hit(a.row.kind, a.group[n:2*n]...), a.long()/2)
	a.recover(16)
}
