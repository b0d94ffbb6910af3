package labs

import (
	"context"
	"slices"
	"time"

	"faultlab/nemesis"
)

// This file injects faults after the fault phase; see nemesis.Fault.Anytime. The run stays in its current phase until the
// system has had time to recover from them. Nothing changes before the first such fault.

// overtimeLimit is how long a person's faults may outlast the planned end of a run.
const overtimeLimit = 10 * time.Minute

// An overtime holds the state of the faults that start after the fault phase.
type overtime struct {
	ctx      context.Context
	recovery time.Duration    // the fault-free time that follows them
	planned  nemesis.Schedule // kept out of Run.Schedule until the fault phase ends
	active   bool             // such a fault has started, and the recovery from it has not ended
	readsEnd time.Duration    // the final reads may last until then; 0 without such faults
}

// deferLateFaults takes the faults that start after the fault phase out of the schedule.
func (e *engine) deferLateFaults(ctx context.Context, p phases) {
	e.overtime = overtime{ctx: ctx, recovery: max(p.rest, e.lab.Defaults.Calm)}
	all := e.run.Schedule
	if i := slices.IndexFunc(all, func(f nemesis.Fault) bool { return f.Anytime && f.At > e.o.Time }); i >= 0 {
		e.run.Schedule, e.overtime.planned = all[:i:i], all[i:]
	}
}

// scheduleLateFaults returns the deferred faults to the schedule, and sets their timers.
func (e *engine) scheduleLateFaults(ctx context.Context, p phases) {
	if e.pauses != nil {
		e.pauses.helm.limit = p.end + overtimeLimit
	}
	for _, f := range e.overtime.planned {
		i := len(e.run.Schedule)
		e.run.Schedule, e.run.Struck = append(e.run.Schedule, f), append(e.run.Struck, nil)
		e.afterUnlessFrozen(max(0, p.warm+f.At-e.cluster.Now()), func() { e.strike(ctx, i, p.warm) })
	}
	e.overtime.planned = nil
}

// strike injects fault i of the schedule now. began is the start of the fault phase.
func (e *engine) strike(ctx context.Context, i int, began time.Duration) {
	if e.healing && !e.overtime.active { // the previous player is closed
		e.overtime.active = true
		e.injector.play(nil)
	}
	e.injector.player.Strike(ctx, i, e.run.Schedule[i], began)
}

// runOvertime runs the cluster until the late faults that have started are healed, and the recovery time has passed.
func (e *engine) runOvertime(end time.Duration) (err error) {
	for o := e.overtime; o.ctx.Err() == nil && !e.tooManyCrashes(); {
		for _, w := range e.windowsSoFar() {
			e.h.Healed = max(e.h.Healed, w.End)
		}
		if e.cluster.Now() >= e.h.Healed+o.recovery {
			break
		}
		if err := e.stepWithPauses(e.cluster.Now()+checkInterval, end); err != nil {
			return err
		}
	}
	e.overtime.active = false
	e.overtime.readsEnd = e.cluster.Now() + finalMax
	e.h.Windows, err = e.injector.heal(context.WithoutCancel(e.overtime.ctx))
	e.amendAdminWindows(e.h.Windows)
	return err
}
