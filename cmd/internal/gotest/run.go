package gotest

import (
	"cmp"
	"context"
	"slices"

	"faultlab/checker/history"
	"faultlab/internal/pool"
	"faultlab/labs"
	"faultlab/nodes/cluster/gosim"
)

// This file executes the test binary.

// run runs a job's test alone, and finishes the job. With Options.Starve, a test that passes runs again with one stall.
// A test that fails with slow sockets runs again with fast ones, unless its run was costly.
func (o Options) run(ctx context.Context, j *job) {
	defer close(j.done)
	defer labs.Recover(&j.err)
	r := gosim.TestRun{Leaks: true}
	if o.Starve {
		r.Stall = gosim.TestStall(j.seed)
	}
	attempt := func(o Options, binary *gosim.TestPackage, r gosim.TestRun) (result outcome) {
		output, exit, err := o.execute(ctx, j, binary, r, j.Name)
		result, j.err = judge(j.Name, j.dir, output, exit), cmp.Or(j.err, err)
		result.addObservations(j.Name, o.Leaks)
		return result
	}
	alone := func() outcome { return attempt(o, j.built, r) }
	j.outcome = alone()
	costly := j.outcome.exit.Stopped || j.outcome.costlyHang()
	if j.err == nil && j.outcome.verdict == history.Fail && j.outcome.exit.Latency > 0 && !costly {
		r.FixedLatency = true
		if alone().verdict == history.Pass && j.err == nil {
			j.outcome.addLatency()
		}
	}
	r.StallAt = j.outcome.exit.ProposedStall
	if j.err == nil && j.outcome.verdict == history.Pass && r.StallAt != 0 {
		if stalled := alone(); stalled.verdict > history.Pass || len(stalled.notes) > len(j.outcome.notes) {
			j.outcome = stalled
			j.outcome.addStall(r.Stall)
		}
	}
	r.StallAt = 0
	if j.err == nil && j.outcome.verdict == history.Pass && j.samplesRaces() {
		if raced := attempt(o, j.raced, r); raced.asRace() {
			j.outcome = raced
		}
	}
	if j.err == nil && j.round.first {
		j.outcome.explainSkips(o.HostEnv, func(env []string) outcome {
			o := o
			o.Env = slices.Concat(env, o.Env)
			return attempt(o, j.built, r)
		})
	}
	if j.outcome.verdict <= history.Pass && (j.seed != o.Seed || !o.wantsOutput()) {
		j.outcome.lines = nil
	}
}

// execute runs tests in one process, with the seed of a job. It completes r.
func (o Options) execute(ctx context.Context, j *job, binary *gosim.TestPackage, r gosim.TestRun,
	tests ...string) (output outputBuffer, exit gosim.TestExit, err error) {
	if err := ctx.Err(); err != nil {
		return nil, exit, err
	}
	r.Seed, r.Args, r.Env, r.Switches = j.seed, o.only(tests...).binaryArgs(), o.Env, o.Switches
	r.Schedule = o.Schedule
	r.FixedLatency = r.FixedLatency || o.FixedLatency
	r.Limit = noTimeout
	if o.timeout > 0 {
		r.Limit = min(o.timeout, noTimeout) + graceTime
	}
	r.Date, r.CPUs = j.of.Date, 1
	if !o.Fixed {
		r.CPUs = gosim.TestCPUs(j.seed)
	}
	if !o.Fixed && o.Date.IsZero() {
		r.Date = j.of.dates.For(j.seed)
	}
	if o.cpus != nil {
		r.CPUs = slices.Max(o.cpus)
	}
	exit, err = pool.Guard(ctx, func(ctx context.Context) (gosim.TestExit, error) {
		output = nil // of an evicted run
		r.Output = output.write
		return binary.Run(ctx, r)
	})
	return output, exit, err
}
