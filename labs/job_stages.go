package labs

import (
	"context"
	"time"
)

// A StagedJob is a Job that has a last stage without faults, and that may request times without faults before that. Its Ended
// method ends the fault phase only.
type StagedJob interface {
	Job
	// Quiet returns the longest time without faults that was requested since the last call, or 0.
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

// keepQuiet serves a job's request for a time without faults. It heals the active faults, and then lets that time start.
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

// suppresses reports whether the i-th fault, which is due, falls into a time without faults. It then notes that.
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
