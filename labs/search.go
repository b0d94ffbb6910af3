package labs

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"
	"sync"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/pool"
	"faultlab/internal/sites"
	"faultlab/labs/internal/guidance"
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

// maxAhead is the number of finished runs whose summaries may wait for an earlier run.
const maxAhead = 1024

// A pendingRun is a run that has yet to start.
type pendingRun struct {
	i       int // its index in the multi-seed run
	vary    []uint64
	tried   sites.Table // see Options
	planned bool        // the planner chose vary, which may be nil
	err     error       // of the planner, in place of a run
}

// A runOutcome is the part of a run that its set retains.
type runOutcome struct {
	line     Line
	reached  map[string]int
	covered  *coverage.Profile
	features guidance.Run
	sites    sites.Table
}

// A runner executes the individual runs of a multi-seed run.
type runner struct {
	lab      Lab
	o        Options
	shared   *Run // see Options.shared
	count    int  // 0: until the time is over
	keep     func(*Run) (folder string, err error)
	search   *guidedSearch
	sweep    setSweep
	finished progress
}

// doSet performs the number of runs given by count. If count is 0, it keeps starting runs until the second context
// (begin) ends, and always starts at least one.
func doSet(ctx, begin context.Context, lab Lab, o Options, count int, keep func(*Run) (folder string, err error), done func(Line)) (*Set, error) {
	own, ahead := &pool.Pool{Jobs: o.Set.Jobs, Fits: o.Fits, Throttled: o.Throttled}, maxAhead
	if o.Real { // no more processes or containers start once the set has stopped
		own.Jobs, ahead = 1, 0
	}
	if o.Fits != nil {
		o.Fits = own.Relieve
	}
	if own.Jobs > 0 || own.Fits != nil {
		ctx = pool.With(ctx, own)
	}
	set := &Set{Format: Format, Lab: lab.Name, On: o.On, Bug: o.Bug, Image: o.Image, Seed: o.Seed, Seeds: count, Runs: []Line{}}
	shared, err := o.shared(lab)
	if err != nil {
		return nil, fmt.Errorf("seed %d: %w", o.Seed, err)
	}
	r := &runner{lab: lab, o: o, shared: shared, count: count, keep: keep, search: newGuidedSearch(ctx, lab, o, shared)}
	r.finished.changed.L = &r.finished.mu
	if set.Pinned = shared.Knobs(); o.Knobs != KnobsAuto {
		set.Knobs = o.Knobs
	}
	set.Description = lab.Description
	if lab.Traits(o).policy().Variables {
		set.Pinned = o.Settings.Words()
	}
	var failed error
	var guarantees []Guarantee
	stopped := false
	add := func(i int, out runOutcome, err error) {
		stopped = true // also after a panic, or the runs that wait for this one would never end
		defer func() { r.finished.update(set.Runs, stopped) }()
		// If the simulated system started with an earlier seed, a failure to start now is due to a race in the
		// system, and not to the user's setup.
		if line, unstarted := unstartedLine(err, len(guarantees)); unstarted && i > 0 && !o.Real {
			out.line = line
		} else if err != nil {
			failed = fmt.Errorf("seed %d: %w", o.Seed+uint64(i), err)
			return
		}
		if i == 0 {
			guarantees = set.describe(lab, shared)
		}
		set.Runs = append(set.Runs, out.line)
		r.search.learn(i, out)
		r.sweep.add(out.sites)
		set.cover(out.covered)
		if done != nil {
			done(out.line)
		}
		stopped = o.Set.FailFast && out.line.failsSet()
	}
	for j, wait := range pool.Start(ctx, ahead, r.pending(begin), r.do) {
		out, err := wait()
		add(j.i, out, err)
		if stopped {
			break
		}
	}
	if failed != nil && !slices.ContainsFunc(set.Runs, func(l Line) bool { return l.Failed() && !l.Known }) {
		return nil, failed
	}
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
	set.Sum.Activity.Sites = r.sweep.all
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

// pending yields the runs in order. After the first run, it ends once begin has ended.
func (r *runner) pending(begin context.Context) iter.Seq[pendingRun] {
	return func(yield func(pendingRun) bool) {
		started, open := 0, true
		send := func(j pendingRun) bool {
			j.i = started
			started++
			j.tried = r.tried(j)
			open = open && (j.i == 0 || begin.Err() == nil) && yield(j) && j.err == nil
			return open
		}
		if err := r.planFirst(send); err != nil {
			send(pendingRun{err: err})
		}
		for open && (r.count == 0 || started < r.count) {
			send(pendingRun{vary: r.vary(started)})
		}
	}
}

// do performs a pending run, passes it to the keep callback, and summarizes it.
func (r *runner) do(ctx context.Context, j pendingRun) (out runOutcome, err error) {
	if j.err != nil {
		return out, j.err
	}
	defer Recover(&err)
	o := r.o
	o.Seed, o.Vary, o.inSet = o.Seed+uint64(j.i), j.vary, true
	o.tried = j.tried
	run, err := Do(ctx, r.lab, o)
	if err != nil {
		return out, err
	}
	out = runOutcome{reached: run.Reached, covered: run.Coverage, features: run.features(o), sites: run.sites}
	o.Vary = run.Options.Vary // with the picks of its sweep
	out.line = run.line(r.lab, o, j.planned && j.vary != nil)
	keeps := r.keep != nil
	if keeps && o.Set.FailFast && (run.Verdict != history.Pass || !o.Brief) {
		_, keeps = r.finished.await(j.i) // the run may leave a folder, so no earlier run may have failed
	}
	if keeps {
		out.line.Folder, err = r.keep(run)
	}
	return out, err
}

// A progress holds the results so far of a multi-seed run, in seed order. Goroutines wait on it for the first n runs,
// so that their decisions do not depend on the order in which runs finish.
type progress struct {
	mu      sync.Mutex
	changed sync.Cond
	lines   []Line
	stopped bool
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

// count returns the number of runs that have finished.
func (p *progress) count() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.lines)
}
