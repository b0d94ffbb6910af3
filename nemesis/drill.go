package nemesis

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

// Drill draws a schedule of the system's own operations, one after another, each with a fault that strikes at one of its
// steps, or with other trouble on the members that it concerns. Each is over before the next begins, and no group loses
// more than it tolerates. Where the system has no operations, faults strike at steps of whatever goes on.
//
// Which operation meets which trouble is not left to chance: drills whose numbers follow each other go through all
// combinations, in an order that is the same for all. One of four has trouble that lasts instead, see lasting. Faults are
// of the specs (see Parse), their options aside, and such as this cluster can suffer.
func Drill(r *rand.Rand, g Ground, specs []string, over time.Duration, cluster any, number uint64) (s Schedule) {
	d := drill{seed: seedOf(r), g: g, specs: specs, cluster: cluster, over: over}
	if number%longTurn == longTurn-1 {
		if s = d.lasting(); len(s) > 0 {
			return s
		}
	}
	wide := d.operations(false)
	if len(wide) == 0 {
		wide = d.operations(true)
	}
	at := min(lead, d.over/5)
	for i, x := range combined(number, len(wide)*troubles, int((d.over-at)/drillSpan)) {
		d.r = d.seed.stream(fmt.Sprint("act ", i))
		var act Schedule
		if len(wide) == 0 || d.r.IntN(8) == 0 {
			act = Schedule{d.at(AnyStep, d.any(), 0, d.pick(blows[:]...))}
		} else {
			act = d.trouble(x/len(wide), d.operation(wide[x%len(wide)]))
		}
		s, at = d.add(s, act, at)
	}
	return s
}

// combined returns which of all combinations the drill of that number tries: so many, or one if there is room for none.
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

// A drill is one being drawn. r is the generator of what is being drawn now.
type drill struct {
	seed    seed
	r       *rand.Rand
	g       Ground
	specs   []string
	cluster any
	over    time.Duration
	exact   []*source // the specs again, if their options must be kept
}

// may says whether a fault is one of the specs, and can be done here.
func (d *drill) may(f Fault) bool {
	k, ok := Find(f.Kind)
	return ok && k.refuses(d.cluster, f) == "" && slices.ContainsFunc(d.specs, func(spec string) bool {
		k, form, err := d.g.Parse(spec)
		return err == nil && k.Name == f.Kind && (form == "" || form == f.Form)
	})
}

// operations are those that may be asked for: of a single member of a group, or the others.
func (d *drill) operations(single bool) []Operation {
	return only(d.g.Operations, func(o Operation) bool {
		return len(o.Aims) > 0 && o.single() == single && d.may(Fault{Kind: o.Kind, Form: o.Name})
	})
}

// single says that an operation is done to one member of a group, and soon done.
func (o Operation) single() bool {
	return o.Kind == ops.Name && o.Takes == 0 && !slices.ContainsFunc(o.Aims, func(a Aim) bool { return len(a.Nodes) != 1 || a.Group == "" })
}

// any is how many sorts of step may come before a fault strikes at the next: a system takes few of all that it knows at a
// time.
func (d *drill) any() int { return within(d.r, 1, min(30, 1+len(d.g.Steps)/5)) }

func (d *drill) operation(o Operation) Fault {
	aim := o.Aims[d.r.IntN(len(o.Aims))]
	return Fault{Kind: o.Kind, Form: o.Name, Group: aim.Group, Nodes: aim.Nodes, For: time.Second}
}

// add adds an act, whose times count from its own beginning, and returns when the next may begin.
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

// during makes an operation last as long as the faults that go with it, and puts it after them in the schedule: a fault that
// waits for one of its steps must be waiting before it begins.
func (d *drill) during(op Fault, others ...Fault) Schedule {
	end := op.At + max(op.For, d.g.takes(op))
	for _, f := range others {
		end = max(end, f.end())
	}
	op.For = end - op.At
	s := append(Schedule(others), op)
	slices.SortStableFunc(s, func(a, b Fault) int { return int(a.At - b.At) })
	return s
}

// with is s and one more fault, in the order of time, if that can be and the groups can bear it.
func (d *drill) with(s Schedule, f Fault) Schedule {
	next := append(slices.Clip(s), f)
	slices.SortStableFunc(next, func(a, b Fault) int { return int(a.At - b.At) })
	if f.Kind == "" || !d.may(f) || f.end() > d.over || next.overdrawn(d.g) {
		return s
	}
	return next
}
