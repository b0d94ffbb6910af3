package labs

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes/coverage"
)

// This file runs the seeds of a multi-seed run in parallel, and reports their results in seed order.

// DoSet performs count runs with consecutive seeds from o.Seed, up to o.Set.Jobs at a time. It passes each finished run to
// keep, from several goroutines, and does not retain the run. keep returns the folder in which it saved the run, if any.
// DoSet passes each run's summary, a [Line], to done, sequentially and in seed order. An error in one run ends the set.
// If an earlier run has a new failure, DoSet returns the set of the earlier runs with the error.
//
// When ctx ends, the runs in progress are judged by their history so far, and no more runs start.
func DoSet(ctx context.Context, lab Lab, o Options, count int, keep func(*Run) (folder string, err error), done func(Line)) (*Set, error) {
	return doSet(ctx, context.Background(), lab, o, count, keep, done)
}

// DoFor is like DoSet, but starts runs until d has passed, and always at least one. The result is the same as that of DoSet with
// the same number of runs.
func DoFor(ctx context.Context, lab Lab, o Options, d time.Duration, keep func(*Run) (folder string, err error), done func(Line)) (*Set, error) {
	begin, cancel := context.WithTimeout(ctx, d)
	defer cancel()
	return doSet(ctx, begin, lab, o, 0, keep, done)
}

// A pendingRun is a run that has yet to start, and a runOutcome is its result. In both, the field i is the run's index
// in the multi-seed run.
type (
	pendingRun struct {
		i       int
		vary    []uint64
		planned bool // the planner chose vary
	}
	runOutcome struct {
		i       int
		line    Line
		reached map[string]int
		covered *coverage.Profile
		err     error
	}
)

// A runner executes the individual runs of a multi-seed run.
type runner struct {
	lab      Lab
	o        Options
	count    int // 0: until the time is over
	keep     func(*Run) (folder string, err error)
	search   *guidedSearch
	finished *progress
	admitted *admission
}

// doSet performs the number of runs given by count. If count is 0, it keeps starting runs until the second context
// (begin) ends, and always starts at least one.
func doSet(ctx, begin context.Context, lab Lab, o Options, count int, keep func(*Run) (folder string, err error), done func(Line)) (*Set, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	r := &runner{lab: lab, o: o, count: count, keep: keep, search: newGuidedSearch(ctx, o), finished: newProgress()}
	set := &Set{Format: Format, Lab: lab.Name, On: o.On, Bug: o.Bug, Image: o.Image, Seed: o.Seed, Seeds: count, Runs: []Line{}}
	shared, err := o.shared(lab)
	if err != nil {
		return nil, fmt.Errorf("seed %d: %w", o.Seed, err)
	}
	if set.Pinned = shared.Knobs(); o.Knobs != KnobsAuto {
		set.Knobs = o.Knobs
	}
	set.Description = lab.Description
	if lab.Traits(o).Services {
		set.Pinned = o.Settings.Words()
	}
	var failed error
	var guarantees []Guarantee
	stopped := false
	early := map[int]runOutcome{} // outcomes that wait for those of lower seeds
	for out := range r.start(ctx, begin) {
		early[out.i] = out
		for !stopped {
			next, ok := early[len(set.Runs)]
			if !ok {
				break
			}
			delete(early, next.i)
			// If the simulated system started with an earlier seed, a failure to start now is due to a race in the
			// system, and not to the user's setup.
			if line, unstarted := unstartedLine(next.err, len(guarantees)); unstarted && next.i > 0 && !o.Real {
				next.line, next.err = line, nil
			}
			if next.err != nil {
				failed = fmt.Errorf("seed %d: %w", o.Seed+uint64(next.i), next.err)
			} else {
				if next.i == 0 {
					guarantees = set.describe(lab, shared)
				}
				set.Runs = append(set.Runs, next.line)
				r.search.reach(next.reached)
				set.cover(next.covered)
				if done != nil {
					done(next.line)
				}
			}
			stopped = failed != nil || o.Set.FailFast && next.line.failsSet()
			r.finished.update(set.Runs, stopped)
		}
		if stopped {
			cancel()
		}
	}
	if failed != nil && !slices.ContainsFunc(set.Runs, func(l Line) bool { return l.Failed() && !l.Known }) {
		return nil, failed
	}
	r.search.finish(o.usesGuidedSearch(lab))
	stopped = stopped && failed == nil && len(set.Runs) != count
	if count == 0 || stopped {
		set.Seeds = len(set.Runs)
	}
	faults := lab.Faults
	if o.thirdParty() { // third-party nodes seldom support all faults, so only the schedules decide what should be exercised
		faults = nil
	}
	set.known = o.Known
	set.addAssertions()
	set.judge(guarantees, faults, stopped)
	set.Sum.Activity.Untried = set.untriedFaults(lab, o)
	if set.profile != nil {
		set.Coverage = new(set.profile.Count())
	}
	if !o.thirdParty() {
		set.Reached, set.Unreached = r.search.splitProbes(lab.System.Probes)
		for _, probe := range set.Reached {
			set.Sum.Reached[probe] = 1
		}
	}
	return set, failed
}

// describe fills in the fields of s that are the same for all seeds, and returns the guarantees.
func (s *Set) describe(lab Lab, run *Run) []Guarantee {
	s.Nodes, s.Nemesis = len(run.Topology.Members), strings.Join(run.Options.Nemesis, ",")
	guarantees := run.guarantees(lab)
	s.optional = map[string]bool{}
	for _, g := range guarantees {
		s.Guarantees = append(s.Guarantees, countOf(g))
		s.optional[g.ID] = !run.Options.requires(g) || g.Once
	}
	return guarantees
}

// start starts the runs and returns their outcomes, in any order. The channel is closed after the last outcome.
func (r *runner) start(ctx, begin context.Context) <-chan runOutcome {
	jobs, outcomes := make(chan pendingRun), make(chan runOutcome)
	parallel := runtime.GOMAXPROCS(0)
	if r.o.Set.Jobs > 0 {
		parallel = r.o.Set.Jobs
	}
	if r.count > 0 {
		parallel = min(parallel, r.count)
	}
	if r.o.Real {
		parallel = 1
	}
	r.admitted = newAdmission(parallel)
	var workers sync.WaitGroup
	for range parallel {
		workers.Go(func() {
			for j := range jobs {
				outcomes <- r.do(ctx, j)
			}
		})
	}
	go func() {
		defer close(outcomes)
		defer workers.Wait()
		defer close(jobs)
		started, open := 0, true
		send := func(vary []uint64, planned bool) bool {
			if open = r.mayStart(begin, started) && r.send(ctx, begin, jobs, pendingRun{started, vary, planned}); open {
				started++
			}
			return open
		}
		first := func(vary []uint64) bool { return send(vary, vary != nil) }
		if err := planFirst(r.lab, r.o, r.count, r.finished, first); err != nil {
			outcomes <- runOutcome{i: started, err: err}
			return
		}
		for open && (r.count == 0 || started < r.count) {
			vary := r.o.Vary
			if r.o.usesGuidedSearch(r.lab) {
				vary = r.search.vary(ctx, started)
			}
			send(vary, false)
		}
	}()
	return outcomes
}

// mayStart reports whether run i may still start. On a real-time runtime it first waits for the earlier runs, so that
// no more processes or containers start once the multi-seed run has stopped.
func (r *runner) mayStart(begin context.Context, i int) bool {
	earlier := 0
	if r.o.Real {
		earlier = i
	}
	_, ok := r.finished.await(earlier)
	return ok && (i == 0 || begin.Err() == nil)
}

// send hands a run to a worker. It returns false if ctx ends first. Except for the first run, it also returns false if
// the second context (begin) ends first.
func (r *runner) send(ctx, begin context.Context, jobs chan<- pendingRun, j pendingRun) bool {
	r.search.begin(j.vary)
	late := begin.Done()
	if j.i == 0 {
		late = nil
	}
	select {
	case jobs <- j:
		return true
	case <-late:
	case <-ctx.Done():
	}
	return false
}

// do performs a pending run.
func (r *runner) do(ctx context.Context, j pendingRun) runOutcome {
	o, keep := r.o, r.keep
	o.Seed, o.Vary, o.inSet = o.Seed+uint64(j.i), j.vary, true
	if o.Set.FailFast && keep != nil {
		keep = func(run *Run) (string, error) {
			if run.Verdict != history.Pass || !o.Brief { // the run may leave a folder, so no earlier run may have failed
				if _, ok := r.finished.await(j.i); !ok {
					return "", nil
				}
			}
			return r.keep(run)
		}
	}
	out := runOutcome{i: j.i}
	run, err := r.doAndKeep(ctx, o, j, keep, &out.line)
	r.search.learn(j.i, run)
	if out.err = err; err == nil {
		out.reached, out.covered = run.Reached, run.Coverage
	}
	return out
}

// doAndKeep performs one run, passes it to the keep callback, and summarizes it as a [Line].
func (r *runner) doAndKeep(ctx context.Context, o Options, j pendingRun, keep func(*Run) (string, error), line *Line) (run *Run, err error) {
	defer Recover(&err)
	run, err = r.admitted.do(ctx, r.lab, o, j.i)
	if err != nil {
		return nil, err
	}
	*line = run.line(r.lab, o, j.planned)
	if keep != nil {
		line.Folder, err = keep(run)
	}
	return run, err
}

// A progress holds the results so far of a multi-seed run, in seed order. Goroutines wait on it for the first n runs,
// so that their decisions do not depend on the order in which runs finish.
type progress struct {
	mu      sync.Mutex
	changed sync.Cond
	lines   []Line
	stopped bool
}

func newProgress() *progress {
	p := &progress{}
	p.changed.L = &p.mu
	return p
}

// update publishes the summaries of the runs that have finished so far. If stopped is true, no more will follow.
func (p *progress) update(lines []Line, stopped bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lines, p.stopped = lines, stopped
	p.changed.Broadcast()
}

// await blocks until the first n runs have finished, and returns their summaries. It returns false if the multi-seed
// run has stopped.
func (p *progress) await(n int) (lines []Line, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for len(p.lines) < n && !p.stopped {
		p.changed.Wait()
	}
	if p.stopped {
		return nil, false
	}
	return p.lines[:n], true
}
