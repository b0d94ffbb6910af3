package nemesis

import (
	"fmt"
	"slices"
	"time"

	"faultlab/internal/spelling"
	"faultlab/nodes"
)

// This file has the rows in which the operator of a built-in design is impatient, or a fault does not heal. In other
// rows, the next step or the final heal may cure a stuck system before any check sees it.

const (
	restFactor = 3 // the rest after an abandoned operation lasts this many times as long as the operation takes
	mostSkips  = 8 // after this many consecutive operations on resting groups, the operator waits for one of them
)

// drilling returns a generator of admin operations and step-triggered faults that shares the adversary's random numbers.
func (a *adversary) drilling() *drill {
	return &drill{seed: a.seed, r: a.r, g: a.g, specs: a.listed, cluster: a.cluster, over: a.over}
}

// procedures returns the admin operations that the specs allow. Those with more steps occur more often.
func (a *adversary) procedures() []Operation {
	wide := a.drilling().operations(false)
	slow := only(wide, func(o Operation) bool { return o.Takes > 0 })
	return slices.Concat(a.drilling().operations(true), wide, wide, slices.Repeat(slow, 4))
}

func (a *adversary) hasProcedures() bool { return len(a.procedures()) > 0 }

// operatedBy returns the generator of a row of consecutive operations with the given [Fault.Operator].
// accompany adds the other faults of an operation. The group of an abandoned operation rests: it gets no other operation
// for a while, so that checks can see whether the group is stuck.
func operatedBy(operator string, accompany func(*adversary, Fault) Schedule) func(*adversary) Schedule {
	return func(a *adversary) (s Schedule) {
		d, procedures := a.drilling(), a.procedures()
		at, restsUntil, skips := min(lead, a.over/5), map[string]time.Duration{}, 0
		for range a.over / time.Second {
			op := d.operation(oneOf(a.r, procedures))
			if at < restsUntil[op.Group] && skips < mostSkips {
				skips++
				continue
			}
			at, skips = max(at, restsUntil[op.Group]), 0
			op.Operator, op.For = operator, max(a.g.takes(op), operationLasts)
			act := accompany(a, op)
			act.sort()
			s, at = d.add(s, act, at)
			if operator == Abandons {
				restsUntil[op.Group] = at + restFactor*a.g.takes(op)
			}
			at += a.duration(time.Millisecond, 4*time.Second)
		}
		return s
	}
}

// atSomeStep returns a fault that hits a random step of op. It mostly stops the operation there: it crashes the
// node that takes the step, or loses all messages of the step's type until the system has stopped retrying.
func (a *adversary) atSomeStep(op Fault) Fault {
	d, steps, wait := a.drilling(), 3, stepWait
	if a.g.takes(op) > 0 {
		steps, wait = 8, 2*stepWait
	}
	f := d.pick(stepFaults[:]...)
	if a.canSelectTypes() && a.chance(50) {
		f = a.onTypes(loss.Name, 0)
		f.Types, f.For = []string{triggeringType}, a.g.takes(op)+a.duration(2*time.Second, 6*time.Second)
	} else if a.chance(60) {
		f = d.pick(dies, losesPower)
		f.Step.On = Sender
	}
	f = d.at(RareMessage, within(a.r, 1, steps), 0, f)
	f.Step.Within = wait
	return f
}

// abandon ends op after its first few requests. Mostly, a fault also keeps the system from completing it alone.
func (a *adversary) abandon(op Fault) Schedule {
	op.For = a.duration(time.Millisecond, 500*time.Millisecond)
	if a.chance(20) {
		return Schedule{op}
	}
	return Schedule{a.atSomeStep(op), op}
}

// compete may add a fault, and the same operation with another target, which starts during op.
func (a *adversary) compete(op Fault) (act Schedule) {
	if a.chance(50) {
		act = append(act, a.atSomeStep(op))
	}
	act = append(act, op)
	if op.Kind == ops.Name && a.chance(60) { // two membership changes together could leave a group without a quorum
		o := a.g.Operations[slices.IndexFunc(a.g.Operations, func(o Operation) bool { return o.requestedBy(op) })]
		o.Aims = only(o.Aims, func(aim Aim) bool { return aim.Group != op.Group || !slices.Equal(aim.Nodes, op.Nodes) })
		if rivals := only(o.Aims, func(aim Aim) bool { return aim.Group == op.Group }); len(rivals) > 0 {
			o.Aims = rivals
		} else if len(o.Aims) == 0 {
			return act
		}
		rival := a.drilling().operation(o)
		rival.At, rival.For = a.duration(time.Millisecond, 500*time.Millisecond), op.For
		act = append(act, rival)
	}
	return act
}

// follow adds a fault, another operation or both, at the moment at which op or its undo is acknowledged. The fault may
// instead hit an earlier step.
func (a *adversary) follow(op Fault) (act Schedule) {
	d := a.drilling()
	atDone := func(f Fault) Fault {
		f = d.at(spelling.AdminDone, a.count(2), 0, f)
		f.Step.Within = op.For
		return f
	}
	if a.chance(60) {
		act = append(act, atDone(d.pick(dies, losesPower, freezes, isCutOff, leaderHit(kill.Name))))
	} else if a.chance(50) {
		act = append(act, a.atSomeStep(op))
	}
	if next := oneOf(a.r, a.procedures()); next.Kind == ops.Name && a.chance(60) {
		f := d.operation(next)
		f.Operator, f.For = Hurries, max(next.Takes, operationLasts)
		act = append(act, atDone(f))
	}
	return append(act, op)
}

// replaceDisks returns rounds that replace the disks of a whole group. Each wipe starts at the previous signal.
// In half of the runs, all nodes first restart with small sizes, so that copying takes many round trips.
func (a *adversary) replaceDisks() Schedule {
	a.sleep(min(lead, a.over/8))
	if a.chance(50) {
		f := a.on(kill.Name, a.g.Topology.IDs()...)
		f.Set = a.smallSizes()
		a.stopAfter(a.start(f), a.short())
	}
	for a.now < a.over {
		a.sleep(uniform(a.r, a.over/8, a.over/2).Truncate(time.Millisecond)) // the group collects data
		group := slices.Clone(oneOf(a.r, a.g.groups()))
		a.r.Shuffle(len(group), func(i, j int) { group[i], group[j] = group[j], group[i] })
		atOnce := max(1, tolerated(len(group)))
		if !a.g.within(a.on(wipe.Name, group[:atOnce]...)) || a.chance(25) {
			atOnce = 1
		}
		delayed := a.delayCopying()
		for ids := range slices.Chunk(slices.Repeat(group, within(a.r, 1, 2)), atOnce) {
			a.replace(ids)
		}
		a.stopAfter(delayed, a.short())
	}
	return a.truncated().withoutExcess(a.g)
}

// delayCopying may start a fault that delays half of the types of message, and returns its index or -1. The fault spares
// consensus, so data outside the log takes much longer to copy than the log, as in a large system.
func (a *adversary) delayCopying() int {
	f := a.onTypes(slow.Name, 0)
	if f.Kind == "" || !a.canSelectTypes() || a.chance(25) {
		return -1
	}
	f.Types = []string{fmt.Sprintf("50%%/%d", a.r.IntN(1000))}
	f.Quality = &nodes.Quality{Delay: a.duration(time.Second, 3*time.Second)}
	return a.start(f)
}

// replace wipes some nodes, and waits for their signals. A crash may interrupt their copying, or hit all
// nodes at the signal.
func (a *adversary) replace(ids []nodes.ID) {
	a.wait(cueRejoined)
	a.restart(wipe.Name, ids...)
	if a.chance(20) {
		a.wait(upTo(within(a.r, 2, 32), cueFsync, 0) + atTarget + " or 1s")
		a.restart(a.crashKind(100), ids...)
	}
	if a.chance(15) {
		a.wait(cueRejoined)
		a.restart(a.crashKind(100), a.g.Topology.IDs()...)
	}
}

// smallSizes returns the lowest value of most knobs that are sizes or counts, except those that the run sets.
func (a *adversary) smallSizes() (words []string) {
	for _, k := range a.g.Knobs {
		if _, set := a.g.Topology.Knobs[k.Name]; !set && !k.IsDuration && a.chance(85) {
			words = append(words, k.Name+"="+k.Format(k.Min))
		}
	}
	return words
}

// slowElections returns rounds in which leaders crash while the disks of all nodes are slow.
func (a *adversary) slowElections() Schedule {
	for a.now < a.over {
		a.sleep(min(a.over/8, a.long()))
		damage := &nodes.Damage{Form: nodes.SlowFsync, Delay: a.duration(50*time.Millisecond, 400*time.Millisecond)}
		slowed := a.start(Fault{Kind: disk.Name, Form: string(damage.Form), Nodes: a.g.Topology.IDs(), Damage: damage})
		for range within(a.r, 1, 2) {
			a.sleep(a.short())
			a.stopAfter(a.start(a.fault(crashes, Leader, 0, a.over)), time.Second)
			a.sleep(a.duration(3*time.Second, 8*time.Second))
		}
		a.stop(slowed)
	}
	return a.truncated()
}

func (a *adversary) canSlowDisks() bool {
	return a.canRetune() && a.drilling().may(Fault{Kind: disk.Name, Form: string(nodes.SlowFsync)})
}

// permanentLoss returns the loss of a region, a zone or a node. It comes early, so that the rest of the run outlasts the
// retention periods of the design. A region may return without its disks.
func (a *adversary) permanentLoss() Schedule {
	at := uniform(a.r, a.over/30, a.over/6).Truncate(time.Millisecond)
	f := a.fault([]string{kill.Name}, oneOf(a.r, []string{"region", "region", "region", "zone", "one"}), at, a.over)
	if f.Kind == "" {
		return nil
	}
	f.Permanent = true
	if away := replacedWithin + a.long(); away < f.For && a.g.losesRegion(f) && a.kind(wipe.Name) != "" && a.chance(40) {
		f.Kind, f.For = wipe.Name, away
	}
	return Schedule{f}
}
