package training

import (
	"fmt"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/replicated"
	"faultlab/nodes/training"
)

// told says which checkpoint a client should have been told of, if it was told of another one: the last that was whole when it asked,
// or a later one.
func (f *facts) told(op *history.Op, out training.At) (want string, wrong bool) {
	least, most := 0, 0
	for _, c := range f.kept {
		if c.job == op.In.(training.Status).Job && c.at <= op.Return {
			if most = c.step; c.at < op.Call {
				least = c.step
			}
		}
	}
	return fmt.Sprintf("that after step %d to %d", least, most), out.Saved < least || out.Saved > most || out.Step < out.Saved
}

// ownJob compares what clients are told of a job with what was submitted, and with who did its steps.
func ownJob(f *facts) history.Result {
	tasks, known, judged := map[string]training.Submit{}, map[string]time.Duration{}, 0
	for _, g := range f.generations {
		tasks[g.Job] = g.Task
	}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		switch out := op.Out.(type) {
		case training.Accepted:
			if at, before := known[out.Job]; !before || op.Return < at {
				known[out.Job] = op.Return
			}
			if task, begun := tasks[out.Job]; begun && task != op.In {
				return history.Refuted([]int{i}, "%s was told that its job is %s, which is another one: %+v", op.Client, out.Job, task)
			}
		case training.At:
			job := op.In.(training.Status).Job
			if judged++; out.Workers == 0 {
				if out.Step != out.Saved {
					return history.Refuted([]int{i}, "%s has no workers, and is said to be at step %d, after the checkpoint of step %d", job, out.Step, out.Saved)
				}
				continue
			}
			g := f.generation(out.Generation)
			if g == nil || g.Job != job || g.workers() != out.Workers || out.Step > max(g.most, out.Saved) {
				return history.Refuted([]int{i}, "%s is said to be at step %d, with %d workers in generation %d, which did no such thing", job, out.Step, out.Workers, out.Generation)
			}
		}
	}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		in, asks := op.In.(training.Status)
		if no, refused := op.Out.(replicated.Refused); asks && refused && no.Why == training.NoJob {
			if at, is := known[in.Job]; is && at < op.Call {
				return history.Refuted([]int{i}, "%s was told that there is no %s, which had been accepted", op.Client, in.Job)
			}
		}
	}
	return judging.Enough(history.Passed("%d answers told of the job that was asked about", judged), judged, 20, "clients asked how far a job is")
}
