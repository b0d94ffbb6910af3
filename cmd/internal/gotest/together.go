package gotest

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/nodes/cluster/gosim"
)

// This file runs tests in one process, as go test does, after they have passed alone. Only such a run shows a race between
// parallel tests, or the effect of a variable or a goroutine that an earlier test has left behind.

// serialPeriod is the distance between the seeds, from 1, with which tests that do not call Parallel also run together.
// They also do so with the first seed of a set. Doing so with each seed would double the cost of a set.
const serialPeriod = 10

// A round is the runs of one package's tests with one seed. The fields after done may be read once done is closed.
type round struct {
	jobs    []*job
	first   bool         // its seed is the first of the set
	running atomic.Int32 // the number of unfinished jobs
	done    chan struct{}

	members  []*job           // the tests that ran together
	failures map[*job]outcome // of that run
	err      error
	flags    *Flags // select the round again; nil until the round is settled
}

// newRound returns the round of some tests of one package.
func newRound(subjects []*subject, seed uint64, first bool) *round {
	r := &round{first: first, done: make(chan struct{})}
	for _, s := range subjects {
		r.jobs = append(r.jobs, &job{subject: s, seed: seed, round: r, done: make(chan struct{})})
	}
	r.running.Store(int32(len(r.jobs)))
	return r
}

// joins reports whether a finished job's test also runs together with others.
func (j *job) joins() bool {
	return j.err == nil && j.outcome.verdict == history.Pass && (j.round.first || j.joinsInAnySet()) && !j.dropped.Load()
}

func (j *job) joinsInAnySet() bool { return j.outcome.parallel || j.seed%serialPeriod == 1 }

// runTogether runs the tests that join in one process, unless the same tests have already run. All jobs have finished.
// The first seed of a set also has the run that it would have in any other set, so that it repeats that run's failures.
func (r *round) runTogether(ctx context.Context, o Options) {
	defer labs.Recover(&r.err)
	members := slices.DeleteFunc(slices.Clone(r.jobs), func(j *job) bool { return !j.joins() })
	if slices.Equal(members, r.members) {
		return
	}
	r.members, r.failures = members, map[*job]outcome{}
	r.err = r.runProcess(ctx, o, members)
	usual := slices.DeleteFunc(slices.Clone(members), func(j *job) bool { return !j.joinsInAnySet() })
	if r.err == nil && len(usual) < len(members) {
		r.err = r.runProcess(ctx, o, usual)
	}
}

// runProcess runs some tests in one process, and records their failures.
func (r *round) runProcess(ctx context.Context, o Options, members []*job) error {
	if len(members) < 2 {
		return nil
	}
	var names []string
	var alone time.Duration
	for _, j := range members {
		names, alone = append(names, j.Name), alone+j.outcome.exit.Elapsed
	}
	flags := *o.Flags
	if o.Flags = &flags; flags.timeout > 0 { // -timeout is for one test
		flags.timeout += 2 * alone.Truncate(time.Second)
	}
	first := members[0]
	output, exit, err := o.execute(ctx, first, first.built, gosim.TestRun{}, names...)
	if err != nil {
		return err
	}
	maps.Copy(r.failures, judgeTogether(members, output, exit))
	if len(r.failures) > 0 || !first.samplesRaces() {
		return nil
	}
	output, exit, err = o.execute(ctx, first, first.raced, gosim.TestRun{}, names...)
	for j, failure := range judgeTogether(members, output, exit) {
		if err == nil && failure.asRace() {
			r.failures[j] = failure
		}
	}
	return err
}

// settle waits for the run of all tests together, and returns a job's outcome if the test failed in that run. It is called
// in the order in which jobs are counted. Only then is it certain which tests were dropped before this seed.
func (r *round) settle(ctx context.Context, o Options, j *job, subjects []*subject) (_ outcome, failed bool, err error) {
	if r.flags == nil {
		for _, other := range r.jobs {
			if err := o.await(ctx, other.done, other.Test, j.seed); err != nil {
				return outcome{}, false, err
			}
			o.showFirstRun(other)
		}
		if err := o.await(ctx, r.done, nil, j.seed); err != nil {
			return outcome{}, false, err
		}
		r.runTogether(ctx, o)
		r.flags = new(*o.Flags)
		for _, s := range subjects {
			if s.of == j.of && s.dropped.Load() {
				r.flags.skip = append(slices.Clip(r.flags.skip), []string{exactly(s.Name)})
			}
		}
	}
	failure, failed := r.failures[j]
	return failure, failed, r.err
}

// await reports progress, and waits for the end of a run that may never start if ctx ends.
func (o Options) await(ctx context.Context, done <-chan struct{}, t *Test, seed uint64) error {
	if o.Progress != nil {
		o.Progress(t, seed)
	}
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// judgeTogether returns the outcomes of the tests that failed in one process. If the process failed and no test did, it blames
// the tests that were running, or else the last test.
func judgeTogether(members []*job, output []byte, exit gosim.TestExit) map[*job]outcome {
	t := readTranscript(members[0].dir, append(output, exit.Goroutines...))
	actions := map[string]string{}
	for _, l := range t.lines {
		if l.Action != "" && actions[l.Test] != "fail" {
			actions[l.Test] = l.Action
		}
	}
	whose := func(last ...string) []*job {
		return slices.DeleteFunc(slices.Clone(members), func(j *job) bool { return !slices.Contains(last, actions[j.Name]) })
	}
	blamed := whose("fail")
	if len(blamed) == 0 && (exit.Status != 0 || exit.Crashed || exit.Goroutines != "") {
		if blamed = whose("run", "cont"); len(blamed) == 0 {
			blamed = members[len(members)-1:]
		}
	}
	failures := map[*job]outcome{}
	for _, j := range blamed {
		o := judgeTranscript(j.Name, t.only(j.Name), exit)
		o.reason = "in one process with " + plural.Count(len(members)-1, "other test") + ": " + o.reason
		o.cause, o.together = "together "+o.cause, true
		failures[j] = o
	}
	return failures
}

// only returns the transcript of one top-level test. The lines of other tests stay as plain output.
func (t *transcript) only(test string) *transcript {
	other := func(name string) bool { return name != test && !strings.HasPrefix(name, test+"/") }
	part := &transcript{lines: slices.Clone(t.lines), last: t.last, missing: t.missing}
	part.printed = t.printed[t.reported:]
	part.errors = slices.DeleteFunc(slices.Clone(t.errors), func(m message) bool { return other(m.test) })
	for i, l := range part.lines {
		if other(l.Test) {
			part.lines[i] = Line{Text: l.Text, Partial: l.Partial}
		}
	}
	return part
}
