package labs

import (
	"context"
	"time"

	"faultlab/nodes"
)

// ShrinkWithin combines the steps of [ShrinkCostly] and [ShrinkTo]. It keeps the violation with that id, and starts no
// further attempt once the attempts have used the budget; see [Run.Work]. The runs that tried gets are judged by that one
// guarantee. The result does not depend on the number of processors. start must be safe for concurrent use.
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
	return s.least, s.err
}
