package labs

import (
	"cmp"
	"context"
	"time"

	"faultlab/nodes"
)

// ShrinkWithin combines the strategies of [ShrinkCostly] and [ShrinkTo]. It preserves the violation with the given id,
// and starts no further attempt once the budget is used up; see [Run.Work]. The runs passed to the "tried" callback are
// judged only by the guarantee with that id. The result does not depend on the number of processors. The start function
// must be safe for concurrent use.
func ShrinkWithin(ctx context.Context, lab Lab, run *Run, id string, start func(nodes.Spec) (Cluster, error),
	budget time.Duration, tried func(r *Run, smaller bool)) (*Run, error) {
	s := newCostlyShrinker(ctx, lab, run, ShrinkRuns, tried)
	s.broken, s.budget, s.focus = id, budget, &focus{id: id}
	s.search = func(o Options) bool { return s.withSeeds(o) }
	o := run.Again()
	if o.Start = start; !s.first(o) {
		return nil, s.err
	}
	s.cutEnd()
	s.isolate()
	for more := true; more; {
		more = s.dropFaults()
		more = s.compact() || more
		more = s.cutEnd() || more
		more = s.resetKnobs() || more
		more = s.reduceClients() || more
	}
	if o := s.current(); stepTriggered(o.Plan) { // the result names the steps at which its faults were injected
		o.Plan, s.budget = s.least.Named(), 0
		s.first(o)
	}
	s.least.Options.focus, s.least.Options.Brief = nil, run.Options.Brief
	s.least.Judge(lab)
	return s.least, cmp.Or(s.err, s.least.saveIfDisputed(lab))
}
