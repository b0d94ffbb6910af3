package nemesis

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// drill generates a step-triggered fault schedule: a sequence of the system's admin operations, each with a fault that is
// injected at one of its steps, or with other faults on the nodes involved. Each operation ends before the next starts, and no
// group loses more members than it tolerates. If the system has no operations, faults are injected at arbitrary steps.
//
// Operations and faults are not paired at random: drills with consecutive numbers go through all combinations in a fixed order.
// Every fourth drill has long-lasting faults instead; see lasting. All faults match the specs (see Parse), whose options are
// ignored, and can be injected into the cluster.
func (a *adversary) drill() (s Schedule) {
	d := drill{seed: a.seed, g: a.g, specs: a.listed, cluster: a.cluster, over: a.over}
	if a.number%longTurn == longTurn-1 {
		if s = d.lasting(); len(s) > 0 {
			return s
		}
	}
	wide := d.operations(false)
	if len(wide) == 0 {
		wide = d.operations(true)
	}
	at := min(lead, d.over/5)
	for i, x := range combined(a.number, len(wide)*patterns, int((d.over-at)/drillSpan)) {
		d.r = d.seed.stream(fmt.Sprint("act ", i))
		var act Schedule
		if len(wide) == 0 || d.r.IntN(8) == 0 {
			act = Schedule{d.at(AnyStep, d.any(), 0, d.pick(stepFaults[:]...))}
		} else {
			act = d.pattern(x/len(wide), d.operation(wide[x%len(wide)]))
		}
		s, at = d.add(s, act, at)
	}
	return s
}

// combined returns the indexes of the combinations of operation and fault that the drill with the given
// number tries. It returns max(1, some) indexes. The parameter all is the total number of combinations.
func combined(number uint64, all, some int) []int {
	some = max(1, some)
	if all == 0 {
		return make([]int, some)
	}
	order := rand.New(rand.NewPCG(1, 2)).Perm(all)
	first := (number - number/longTurn) % uint64(all) * uint64(some)
	chosen := make([]int, some)
	for i := range chosen {
		chosen[i] = order[(first+uint64(i))%uint64(all)]
	}
	return chosen
}

const (
	longTurn  = 4
	drillSpan = 4800 * time.Millisecond // for an operation and its trouble, on average
	stepWait  = 700 * time.Millisecond  // an operation has taken its first steps by then
)

// A drill holds the state for generating a step-triggered fault schedule; see [adversary.drill]. r is the random number generator
// for the part of the schedule that is being built.
type drill struct {
	seed    seed
	r       *rand.Rand
	g       Ground
	specs   []string
	cluster any
	over    time.Duration
	exact   []*source // the specs again, if their options must be kept
}

// may reports whether f matches one of the specs and the cluster can inject it.
func (d *drill) may(f Fault) bool {
	k, ok := Find(f.Kind)
	return ok && k.refuses(d.cluster, f) == "" && slices.ContainsFunc(d.specs, func(spec string) bool {
		if f.Kind != Custom && !strings.Contains(spec, f.Kind) { // parsing is slow
			return false
		}
		k, form, err := d.g.Parse(spec)
		return err == nil && k.Name == f.Kind && (form == "" || form == f.Form)
	})
}

// operations returns the allowed admin operations: the quick, single-node operations if single is true, and the others
// if it is false.
func (d *drill) operations(single bool) []Operation {
	return only(d.g.Operations, func(o Operation) bool {
		return len(o.Aims) > 0 && o.single() == single && d.may(Fault{Kind: o.Kind, Form: o.Name})
	})
}

// single reports whether the operation applies to one member of a group and completes quickly.
func (o Operation) single() bool {
	return o.Kind == ops.Name && o.Takes == 0 && !slices.ContainsFunc(o.Aims, func(a Aim) bool { return len(a.Nodes) != 1 || a.Group == "" })
}

// any returns a random Step.Nth for a fault that waits for [AnyStep]. The number is small, because only a few of a
// system's types of step (message, event or probe) occur in any short period.
func (d *drill) any() int { return within(d.r, 1, min(30, 1+len(d.g.Steps)/5)) }

func (d *drill) operation(o Operation) Fault {
	aim := o.Aims[d.r.IntN(len(o.Aims))]
	return Fault{Kind: o.Kind, Form: o.Name, Group: aim.Group, Nodes: aim.Nodes, For: time.Second}
}

// add returns s with the faults in act added, their times shifted by the parameter at. It also returns the time at
// which the next group of faults may start.
func (d *drill) add(s, act Schedule, at time.Duration) (Schedule, time.Duration) {
	end := at
	for _, f := range act {
		f.At += at
		if next := d.with(s, f); len(next) > len(s) {
			s, end = next, max(end, f.end())
		}
	}
	if end > at {
		end += uniform(d.r, 100*time.Millisecond, 600*time.Millisecond)
	}
	return s, end
}

// during extends the admin operation op until the other faults end, and returns a schedule of op and those faults. op
// is sorted after faults with the same start time, because a fault that the operation triggers must already be waiting
// when the operation starts.
func (d *drill) during(op Fault, others ...Fault) Schedule {
	end := op.At + max(op.For, d.g.takes(op))
	for _, f := range others {
		end = max(end, f.end())
	}
	op.For = end - op.At
	s := append(Schedule(others), op)
	s.sort()
	return s
}

// with returns s with f added in time order. It returns s unchanged if f is not allowed, ends after the phase, or is more than
// the groups tolerate.
func (d *drill) with(s Schedule, f Fault) Schedule {
	next := append(slices.Clip(s), f)
	next.sort()
	if f.Kind == "" || !d.may(f) || f.end() > d.over || next.overdrawn(d.g) {
		return s
	}
	return next
}
