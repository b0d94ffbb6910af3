package labs

import (
	"context"
	"math"
	"time"
)

// A StagedJob is a [Job] whose last stage runs without faults, and that may request fault-free periods before that
// stage. For such a job, Ended signals only the end of the fault phase.
type StagedJob interface {
	Job
	// Quiet returns the longest fault-free period that the job has requested since the previous call, or 0.
	Quiet() time.Duration
	// Finish starts the last stage, after the faults have been healed. The channel must be closed within a bounded time.
	Finish() <-chan struct{}
}

// staged returns the run's job, or nil if there is none or it is not staged.
func (j *jobState) staged() StagedJob {
	if j == nil || j.closed {
		return nil
	}
	staged, _ := j.Job.(StagedJob)
	return staged
}

// A healRequester is a [Job] that may request the end of all faults while it keeps running.
type healRequester interface {
	// HealRequested reports whether the job has made that request.
	HealRequested() bool
	// Healed notifies the job that no fault is active, and that none will follow. It may be called more than once.
	Healed()
}

// healRequester returns the run's job, or nil if there is none or it cannot request a heal.
func (j *jobState) healRequester() healRequester {
	if j == nil {
		return nil
	}
	requester, _ := j.Job.(healRequester)
	return requester
}

// healOnRequest handles a job's request for the end of all faults.
func (e *engine) healOnRequest(ctx context.Context) error {
	const forever = math.MaxInt64
	job := e.job.healRequester()
	if job == nil || !job.HealRequested() || e.job.quietUntil == forever {
		return nil
	}
	e.job.quietUntil = forever
	err := e.healInjected(ctx)
	if err == nil {
		job.Healed()
	}
	return err
}

// healInjected heals the active faults, and restarts the servers that have exited.
func (e *engine) healInjected(ctx context.Context) error {
	ctx = context.WithoutCancel(ctx)
	if err := e.injector.player.HealInjected(ctx); err != nil {
		return err
	}
	return e.injector.bootExited(ctx)
}

// keepQuiet handles a job's request for a fault-free period. It heals the active faults, and then starts the period.
func (e *engine) keepQuiet(ctx context.Context) error {
	job := e.job.staged()
	if job == nil {
		return e.healOnRequest(ctx)
	}
	d := job.Quiet()
	if d == 0 {
		return nil
	}
	e.job.quietUntil = max(e.job.quietUntil, e.cluster.Now()+d)
	err := e.healInjected(ctx)
	e.job.quietUntil = max(e.job.quietUntil, e.cluster.Now()+d)
	return err
}

// suppresses reports whether the i-th fault, which is due now, falls into a fault-free period that the job requested.
// If so, it records that fault.
func (j *jobState) suppresses(i int, now time.Duration) bool {
	if j == nil || now >= j.quietUntil {
		return false
	}
	j.suppressed = append(j.suppressed, i)
	return true
}

// finishJob runs the cluster until the last stage of a staged job has ended.
func (e *engine) finishJob(ctx context.Context, job StagedJob, end time.Duration) error {
	for done := job.Finish(); ctx.Err() == nil && !e.tooManyCrashes(); {
		select {
		case <-done:
			return e.step(e.cluster.Now()+checkInterval, end) // for the job's last events
		default:
		}
		if err := e.step(e.cluster.Now()+checkInterval, end); err != nil {
			return err
		}
	}
	return nil
}
