package labs

import (
	"context"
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

// keepQuiet handles a job's request for a fault-free period. It heals the active faults, and then starts the period.
func (e *engine) keepQuiet(ctx context.Context) error {
	job := e.job.staged()
	if job == nil {
		return nil
	}
	d := job.Quiet()
	if d == 0 {
		return nil
	}
	ctx = context.WithoutCancel(ctx)
	e.job.quietUntil = max(e.job.quietUntil, e.cluster.Now()+d)
	err := e.injector.player.HealInjected(ctx)
	if err == nil {
		err = e.injector.bootExited(ctx)
	}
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
