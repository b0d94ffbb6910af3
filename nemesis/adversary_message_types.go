package nemesis

import (
	"fmt"
	"slices"
	"time"

	"faultlab/nodes"
)

// This file has the row that loses or delays some types of message. No leader changes, so no failover repeats an
// unfinished step, and the system depends on its own retries and timeouts.

const (
	operationsPerRound = 8
	operationLead      = 500 * time.Millisecond // operations start up to this long before or after their fault
	operationLasts     = 2 * time.Second
)

func (a *adversary) canSelectTypes() bool { return a.g.showsTypes(a.cluster) }

// typeRounds returns rounds of a few seconds. A design that may run long gets rounds that outlast its timeouts too.
func (a *adversary) typeRounds() Schedule {
	short := func() {
		a.typeRound(a.kind(loss.Name, slow.Name), min(a.over/3, a.duration(time.Second, 6*time.Second)))
	}
	if !a.canLast() || a.g.Stdio || a.kind(loss.Name) == "" {
		for short(); a.now < a.over*2/3; {
			short()
		}
		return a.truncated()
	}
	for _, least := range []time.Duration{usualOutage, usualOutage, mediumOutage * 3 / 2, usualOutage} {
		a.typeRound(loss.Name, min(a.magnitude(least, 2*least), a.g.Scale.Outage))
		if a.chance(50) {
			short()
		}
	}
	return a.s
}

// typeRound adds one fault on all links. A small sample of the types lets new work advance to a late step. A large one
// stops the work in flight, wherever it is.
func (a *adversary) typeRound(kind string, length time.Duration) {
	a.sleep(operationLead + min(a.over/8, a.duration(time.Second, 3*time.Second)))
	f := a.onTypes(kind, length)
	if f.Kind == "" {
		return
	}
	percents := []int{25, 25, 50, 75}
	if length > mediumOutage { // such a round is too costly to miss most steps
		percents = []int{75, 100}
	}
	f.Types = []string{fmt.Sprintf("%d%%/%d", oneOf(a.r, percents), a.r.IntN(1000))}
	a.operateAround()
	a.stopAfter(a.start(f.from.kind.set.absolute().apply(f)), length)
	a.s.sort()
}

// onTypes returns a loss or a delay on all links, which is to last for length. The caller sets its types. Its Kind
// is "" if the specs allow no such fault.
func (a *adversary) onTypes(kind string, length time.Duration) Fault {
	f := a.on(kind, a.g.Topology.IDs()...)
	if f.Kind == "" {
		return f
	}
	f.Quality = &nodes.Quality{LossPerMille: 1000}
	if kind == slow.Name {
		longest := 3 * time.Second
		if a.g.Stdio {
			longest = jumbleJitter
		}
		f.Quality = &nodes.Quality{Jitter: a.duration(300*time.Millisecond, longest)}
	}
	f.Thin = length > loadAfter+loadBefore
	return f
}

// operateAround adds admin operations on distinct groups, shortly before and after the current time. It omits the quick
// operations on one node, because they include changes of leader.
func (a *adversary) operateAround() {
	sources := only(a.repeatable(a.specs), func(x *source) bool { return x.kind.Name == ops.Name })
	var groups []string
	for i := 0; i < 2*operationsPerRound && len(sources) > 0 && len(groups) < operationsPerRound; i++ {
		op := a.slot(oneOf(a.r, sources)).fault
		if op.Kind == "" || len(op.Nodes) == 1 && a.g.takes(op) == 0 || slices.Contains(groups, op.Group) {
			continue
		}
		groups = append(groups, op.Group)
		op.At = a.now + uniform(a.r, -operationLead, operationLead).Truncate(time.Millisecond)
		op.For = operationLasts
		a.s = append(a.s, op)
	}
}
