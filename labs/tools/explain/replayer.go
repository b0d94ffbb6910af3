package explain

import (
	"cmp"
	"context"
	"slices"
	"time"

	"faultlab/internal/pool"
	"faultlab/labs"
)

// The default budgets, in the estimated CPU time of [labs.Run.Work].
const (
	designBudget   = 15 * time.Second
	programBudget  = 30 * time.Second // nodes that are a user's program
	servicesBudget = time.Minute      // the simulated services of a compose file
)

// A replayer does the stages of Explain that need replays, and fills in the explanation.
type replayer struct {
	ctx context.Context
	lab labs.Lab
	o   Options
	x   *Explanation

	budget, left time.Duration
	originalWork time.Duration // of one replay of the original run
	progress     Progress
	outcomes     map[fork]Share // of the continuations so far
	passing      passingLogs    // of the shrinker's attempts and all later replays
	states       states
}

func newReplayer(ctx context.Context, lab labs.Lab, x *Explanation, o Options) *replayer {
	budget := designBudget
	if t := lab.Traits(x.Original.Options); t.Services {
		budget = servicesBudget
	} else if t.Stdio {
		budget = programBudget
	}
	const most = 1e6 // keeps the product within a Duration
	budget = max(time.Duration(float64(budget)*min(cmp.Or(o.Budget, 1), most)), 1)
	return &replayer{ctx: ctx, lab: lab, o: o, x: x, budget: budget, left: budget, outcomes: map[fork]Share{}}
}

// begin reports the start of a stage that will do about that many runs.
func (r *replayer) begin(stage string, runs int) {
	r.progress = Progress{Stage: stage, Total: runs}
	r.report()
}

// advance charges a finished run to the budget, and reports it.
func (r *replayer) advance(work time.Duration) {
	r.left -= work
	r.progress.Done++
	r.progress.Total = max(r.progress.Total, r.progress.Done)
	r.report()
}

func (r *replayer) report() {
	r.progress.Spent = 1 - float64(max(r.left, 0))/float64(r.budget)
	if r.o.Progress != nil {
		r.o.Progress(r.progress)
	}
}

// affordable returns how many replays of the explained run fit in the rest of the budget.
func (r *replayer) affordable() int { return int(max(r.left, 0) / r.x.Run.Work()) }

// again returns the options that replay a run.
func (r *replayer) again(run *labs.Run) labs.Options {
	o := run.Again()
	o.Start, o.Record.LogPatterns = r.o.Start, true
	return o
}

// attempt executes the runs in parallel, and reports which of them have the violation. The parameter "work" is the cost
// of each run to the budget.
func (r *replayer) attempt(work time.Duration, runs ...labs.Options) ([]bool, error) {
	id := r.x.Violation.ID
	do := func(ctx context.Context, o labs.Options) (*labs.Run, error) {
		return labs.AttemptRun(ctx, r.lab, o, id)
	}
	var failed []bool
	for _, wait := range pool.Start(r.ctx, pool.Jobs(r.ctx)-1, slices.Values(runs), do) {
		run, err := wait()
		if err != nil {
			return nil, err
		}
		r.passing.add(run, id)
		failed = append(failed, r.x.recursIn(run))
		r.advance(work)
	}
	return failed, r.ctx.Err()
}

// recursIn reports whether a run has the explained failure. A violation must have the same first anomaly, although
// other anomalies may precede it.
func (x *Explanation) recursIn(run *labs.Run) bool {
	id := x.Violation.ID
	if id == "" || !run.Has(id) {
		return run.Has(id)
	}
	explained := labs.Run{Topology: run.Topology, Judged: []labs.Judged{x.Violation}}
	signatures := explained.Signatures()
	return len(signatures) == 0 || slices.Contains(run.Signatures(), signatures[0])
}

// A fork is a way to continue the explained run with fresh randomness.
type fork struct {
	at     time.Duration
	omit   int    // the place of a fault in the schedule, omitNone or omitAll
	action string // a kind of admin action to omit, or ""
}

const (
	omitNone = -1
	omitAll  = -2
)

// sample replays each [fork] with fresh seeds until r.outcomes has n results for that fork.
func (r *replayer) sample(n int, forks ...fork) error {
	var runs []labs.Options
	var of []fork
	queued := map[fork]bool{}
	for _, f := range forks {
		var omit []int
		for i := range r.x.Run.Schedule {
			if f.omit == i || f.omit == omitAll {
				omit = append(omit, i)
			}
		}
		for k := r.outcomes[f].Runs; k < n && !queued[f]; k++ {
			o := r.withoutAction(f.action)
			// The branch seed must not be 0 or the run's own seed, which would repeat the original run.
			o.Branch = &labs.Branch{At: f.at, Seed: ^o.Seed<<16 | uint64(k+1), Omit: omit}
			runs, of = append(runs, o), append(of, f)
		}
		queued[f] = true
	}
	failed, err := r.attempt(r.x.Run.Work(), runs...)
	if err != nil {
		return err
	}
	for i, f := range of {
		r.outcomes[f] = r.outcomes[f].with(failed[i])
	}
	return nil
}
