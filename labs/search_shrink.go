package labs

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/pool"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// ShrinkRuns is the maximum number of attempts that Shrink makes.
const ShrinkRuns = 300

// A shrinkPolicy limits the effort of shrinking.
type shrinkPolicy struct {
	Seeds    int           // per candidate; a smaller run takes another course, so it may miss the violation by chance
	Attempts int           // in total
	Budget   time.Duration // no attempt starts after this much [Run.Work]; 0 is no limit
	Replayed bool          // if the run to shrink is a fresh replay, it counts as the first attempt
	Partial  bool          // the result may have a [partialLoad]
}

// shrinkPolicy returns the default policy for a subject with these traits.
func (t Traits) shrinkPolicy() shrinkPolicy {
	switch {
	case !t.Deterministic:
		return shrinkPolicy{Seeds: 2, Attempts: 12}
	case t.Costly():
		return shrinkPolicy{Seeds: 3, Attempts: 100}
	}
	return shrinkPolicy{Seeds: 3, Attempts: ShrinkRuns}
}

// ShrinkAttempts returns the default limit on the runs with which a failure of such a subject is shrunk.
func (t Traits) ShrinkAttempts() int { return t.shrinkPolicy().Attempts }

// shrink does the work of [ShrinkTo] and of the other presets.
func (p shrinkPolicy) shrink(ctx context.Context, lab Lab, run *Run, id string, start func(nodes.Spec) (Cluster, error),
	tried func(r *Run, smaller bool)) (*Run, error) {
	if !run.Traits().Deterministic { // the attempts would disturb each other
		ctx = pool.WithJobs(ctx, 1)
	}
	s := &shrinker{
		shrinkPolicy: p, ctx: ctx, lab: lab, id: id, start: start, tried: tried, real: run.Options.Real,
		ground: lab.ground(run.Topology, run.Options), least: run, missed: map[string]bool{},
	}
	needsLoad := slices.ContainsFunc(run.Judged, func(j Judged) bool { return j.ID == id && j.needsFullLoad() })
	s.Partial = p.Partial && !needsLoad && run.Traits().Deterministic && lab.Workload != nil && lab.Internal.Job == nil
	s.Replayed = p.Replayed && run.made && run.Options.Record.Trace != nil && run.Has(id)
	s.signature = run.mainSignature(id)
	s.rushed = run.Schedule.RushesRebuild(s.ground)
	if !s.reproduce() {
		return nil, s.err
	}
	s.reduce()
	s.least = s.result
	if s.least == s.replay {
		return run, s.err
	}
	s.least.Options.focus, s.least.Options.Record.Brief = nil, run.Options.Record.Brief
	s.least.Judge(lab)
	return s.least, cmp.Or(s.err, s.least.saveIfDisputed(lab))
}

// Shrink is [ShrinkTo] for the run's most basic violation.
func Shrink(ctx context.Context, lab Lab, run *Run, start func(nodes.Spec) (Cluster, error),
	tried func(r *Run, smaller bool)) (*Run, error) {
	return ShrinkTo(ctx, lab, run, run.firstViolation(), start, tried)
}

// ShrinkTo searches for a smaller run that still has the violation with the given id (see [Run.Has]): with fewer faults
// and admin actions, less time, default knobs and fewer clients (Zeller and Hildebrandt, "Simplifying and Isolating
// Failure-Inducing Input", 2002). It returns nil if no attempt has the violation, as on a build without the bug. If start
// is nil, the run's subject starts the clusters. It makes one attempt at a time, up to [Traits.ShrinkAttempts].
//
// The violation keeps its first signature (see [Run.Signatures]), and a counterexample that Porcupine confirmed.
// Requests by hand and idle periods remain. A simulated result never has more operations than the run.
//
// tried, if not nil, is called with each attempt and whether it is the smallest so far. An attempt is judged only by the
// guarantee with that id. If ctx ends, a limit is reached or an attempt returns an error, the result is the smallest
// run so far.
func ShrinkTo(ctx context.Context, lab Lab, run *Run, id string, start func(nodes.Spec) (Cluster, error),
	tried func(r *Run, smaller bool)) (*Run, error) {
	return run.Traits().shrinkPolicy().shrink(pool.WithJobs(ctx, 1), lab, run, id, start, tried)
}

// ShrinkWithin is like [ShrinkTo], but starts no attempt once the budget is used up; see [Run.Work].
// start must be safe for concurrent use.
//
// A run that this process has traced in the simulator is not replayed again. It counts as the first attempt, but is not
// passed to tried. The result is then the run itself if no attempt is smaller.
func ShrinkWithin(ctx context.Context, lab Lab, run *Run, id string, start func(nodes.Spec) (Cluster, error),
	budget time.Duration, tried func(r *Run, smaller bool)) (*Run, error) {
	p := run.Traits().shrinkPolicy()
	p.Budget = budget
	p.Replayed = true
	return p.shrink(ctx, lab, run, id, start, tried)
}

// Minimize is like [ShrinkWithin], but also removes single requests and the recovery phase from a simulated run with a
// safety violation or a crash. Only [Run.Again] repeats such a result, which is judged for safety only. Zero attempts
// select the default, and a zero budget is no limit.
func Minimize(ctx context.Context, lab Lab, run *Run, id string, start func(nodes.Spec) (Cluster, error),
	attempts int, budget time.Duration, tried func(r *Run, smaller bool)) (*Run, error) {
	p := run.Traits().shrinkPolicy()
	p = shrinkPolicy{Seeds: p.Seeds, Attempts: cmp.Or(attempts, p.Attempts), Budget: budget, Replayed: true, Partial: true}
	return p.shrink(ctx, lab, run, id, start, tried)
}

// ShrinkCostly is like [Shrink], with a limit on the attempts. On a deterministic runtime, start must be safe for
// concurrent use.
func ShrinkCostly(ctx context.Context, lab Lab, run *Run, start func(nodes.Spec) (Cluster, error), attempts int,
	tried func(r *Run, smaller bool)) (*Run, error) {
	p := run.Traits().shrinkPolicy()
	p.Attempts = attempts
	return p.shrink(ctx, lab, run, run.firstViolation(), start, tried)
}

// A shrinker runs the candidates that its passes propose.
type shrinker struct {
	shrinkPolicy
	ctx    context.Context
	lab    Lab
	id     string
	start  func(nodes.Spec) (Cluster, error)
	tried  func(*Run, bool)
	real   bool
	ground nemesis.Ground
	rushed bool // the original run already rushes a rebuild, so candidates may too

	signature string // the first signature of the violation in the original run

	least  *Run            // the smallest run with the violation
	result *Run            // the last value of least with at most maxOps operations
	maxOps int             // those of the first attempt
	replay *Run            // the first attempt, if it is the run that was given; see shrinkPolicy.Replayed
	missed map[string]bool // the keys of the attempts without the violation
	runs   int
	spent  time.Duration
	err    error
}

// A shrinkAttempt is one run of a candidate.
type shrinkAttempt struct {
	o   Options
	key string
}

// current returns the options that replay the smallest run so far.
func (s *shrinker) current() Options {
	o := s.least.Again()
	o.Start, o.Record.Brief = s.start, true
	o.focus = &focus{id: s.id, turns: s.Partial, confirms: s.least.hasCounterexample(s.id)}
	if s.real {
		o.Hooks.Tick = s.least.Options.Hooks.Tick
	}
	return o
}

// adoptReplay makes the given run the first attempt. Like every attempt, it has only the result of one guarantee.
func (s *shrinker) adoptReplay() {
	first := *s.least
	first.Judged = slices.DeleteFunc(slices.Clone(first.Judged), func(j Judged) bool { return j.ID != s.id })
	s.replay = &first
	s.accept(&first)
	s.runs, s.spent = 1, first.Work()
}

// accept continues the search from a run with the violation. Without a fault, clients may complete more operations, so
// the run need not become the result.
func (s *shrinker) accept(run *Run) {
	if s.result == nil {
		s.maxOps = len(run.History.Ops)
	}
	if s.real || len(run.History.Ops) <= s.maxOps {
		s.result = run
	}
	s.least = run
}

// byHand reports whether f is a part of a person's load, and not a fault to remove.
func byHand(f nemesis.Fault) bool {
	return f.Is(nemesis.ManualRequest) || f.Is(nemesis.ManualIdle) && !f.Thin
}

// requestsByHand returns how many of a person's requests a run has sent, and how many of those the violation cites.
func (run *Run) requestsByHand() (sent, cited int) {
	for _, w := range run.History.Windows {
		if w.Took && w.Kind+":"+w.Form == nemesis.ManualRequest {
			sent++
			if slices.ContainsFunc(run.violatingOps(), func(op history.Op) bool { return op.Call == w.Start }) {
				cited++
			}
		}
	}
	return sent, cited
}

// valid reports whether a candidate keeps the person's load, and its faults can be injected. A wiped node, for example,
// needs time to rebuild.
func (s *shrinker) valid(o Options) bool {
	manual := func(all nemesis.Schedule) int { return len(all.Without(func(i int) bool { return !byHand(all[i]) })) }
	if manual(o.Plan) < manual(s.current().Plan) {
		return false
	}
	plan := o.Plan.Linked(s.ground)
	return plan.Validate(s.ground, o.Time) == nil && (s.rushed || !plan.RushesRebuild(s.ground))
}

// untried returns the attempts of all candidates with their own seeds, followed by those with further seeds. It omits
// invalid candidates, except for the first replay, whose error the caller must see.
func (s *shrinker) untried(seeds int, candidates []Options) (all []shrinkAttempt) {
	for further := range uint64(seeds) {
		for _, o := range candidates {
			if s.lab.Internal.Job == nil { // the seed of a job selects its commands, and real time varies the run anyway
				o.Seed += further
			}
			variant := o.Seed
			if s.real {
				variant = further
			}
			plan, _ := json.Marshal([]any{o.Plan, o.load}) // they have only plain data
			key := fmt.Sprint(variant, o.Time, o.Clients, o.Settings.Map(), o.Actions, sha256.Sum256(plan))
			if s.runs+len(all) < s.Attempts && !s.missed[key] && (s.valid(o) || s.runs == 0 && !s.real) {
				all = append(all, shrinkAttempt{o: o, key: key})
			}
		}
	}
	return all
}

// same reports whether an attempt has the violation, with the same first signature as the smallest run. If a later
// signature counted too, the anomaly could change over several attempts. The first replay of a deterministic run may
// have any signature, because an earlier version may have saved the run without one. On real time, attempts are few and
// their anomalies vary, so the first signature of the original run may have any place.
func (s *shrinker) same(run *Run) bool {
	if run.Doubted() && !s.least.Doubted() && s.runs > 1 { // a certain failure must not shrink to a doubted one
		return false
	}
	if (s.runs > 1 || s.real) && s.id != "" && run.Earliest() == "" && s.least.Earliest() != "" {
		return false // the violation may now be only an effect of the crash
	}
	sent, cited := run.requestsByHand()
	if wantSent, wantCited := s.least.requestsByHand(); s.runs > 1 && (sent < wantSent || cited == 0 && wantCited > 0) {
		return false // the background load may have met the same bug
	}
	if s.runs == 1 && !s.real {
		return run.Has(s.id)
	}
	if s.least.hasCounterexample(s.id) && !run.hasCounterexample(s.id) {
		return false
	}
	if s.real && s.id != "" && s.signature != "" {
		return run.Has(s.id) && slices.Contains(run.Signatures(), s.signature)
	}
	want := s.least.mainSignature(s.id)
	unknown := want == "" || want == crashID+"/other"
	return run.Has(s.id) && (unknown || run.mainSignature(s.id) == want)
}

// try runs each candidate with that many seeds, until an attempt has the violation and becomes the smallest run. It
// reports whether there was one. Later attempts may have started in parallel; they are cancelled, and do not count.
func (s *shrinker) try(seeds int, candidates ...Options) bool {
	if s.exhausted() {
		return false
	}
	do := func(ctx context.Context, a shrinkAttempt) (run *Run, err error) {
		defer Recover(&err)
		return Do(ctx, s.lab, a.o)
	}
	for a, wait := range pool.Start(s.ctx, 0, slices.Values(s.untried(seeds, candidates)), do) {
		run, err := wait()
		if s.ctx.Err() != nil {
			return false
		}
		if err == nil && run.Disputed() != nil { // Do saves no attempt that lacks the violation
			run.Options.focus = nil
			run.Judge(s.lab)
			err = run.saveIfDisputed(s.lab)
		}
		if err != nil {
			s.err = err
			return false
		}
		s.runs++
		s.spent += run.Work()
		same := s.same(run)
		if s.tried != nil {
			s.tried(run, same)
		}
		if same {
			s.accept(run)
			return true
		}
		s.missed[a.key] = true
		if s.exhausted() {
			break
		}
	}
	return false
}

// exhausted reports whether no further attempt may count.
func (s *shrinker) exhausted() bool {
	return s.err != nil || s.ctx.Err() != nil || s.runs >= s.Attempts || s.Budget > 0 && s.spent >= s.Budget
}
