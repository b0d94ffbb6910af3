package training

import (
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/designs/training"
	"faultlab/nodes/replicated"
)

// ownJob judges guarantee G9. It checks that:
//   - request ids and job names correspond one to one;
//   - a status request is not rejected if it was sent after its job was accepted;
//   - each status is consistent with itself and with its job's number of steps;
//   - the step of a job's latest checkpoint never decreases.
func ownJob(h *history.History) history.Result {
	jobs, names, accepted := map[string]training.Submit{}, map[string]string{}, map[string]time.Duration{}
	for i := range h.Ops {
		op := &h.Ops[i]
		out, ok := op.Out.(training.Accepted)
		if !ok {
			continue
		}
		in := op.In.(training.Submit)
		if other, known := jobs[out.Job]; known && other.ID != in.ID {
			return judging.WrongReply(op, "returned job %s for request id %s, but that job belongs to request id %s",
				out.Job, in.ID, other.ID)
		}
		if name, known := names[in.ID]; known && name != out.Job {
			return judging.WrongReply(op, "returned job %s for request id %s, but that id had already created job %s",
				out.Job, in.ID, name)
		}
		if at, known := accepted[out.Job]; !known || op.Return < at {
			accepted[out.Job] = op.Return
		}
		jobs[out.Job], names[in.ID] = in, out.Job
	}
	replies := 0
	for i := range h.Ops {
		op := &h.Ops[i]
		in, _ := op.In.(training.Status)
		task, known := jobs[in.Job]
		switch out := op.Out.(type) {
		case replicated.Refused:
			if known && accepted[in.Job] < op.Call {
				return judging.WrongReply(op, "was rejected with %q, but job %s had been accepted at %s",
					out.Why, in.Job, seconds(accepted[in.Job]))
			}
		case training.At:
			replies++
			if out.Step < out.Saved || out.Workers == 0 && out.Step != out.Saved {
				return judging.WrongReply(op,
					"returned an inconsistent status: step %d of job %s with %s, and a checkpoint at step %d",
					out.Step, in.Job, plural.Count(out.Workers, "worker"), out.Saved)
			}
			if known && out.Step > task.Steps {
				return judging.WrongReply(op, "returned step %d of job %s, which has only %d steps",
					out.Step, in.Job, task.Steps)
			}
		}
	}
	saved := checker.Epochs{AtLeast: 1, View: func(op *history.Op) (checker.Epoch, bool) {
		in, _ := op.In.(training.Status)
		out, ok := op.Out.(training.At)
		return checker.Epoch{Of: "the checkpoints of " + in.Job, Number: int64(out.Saved)}, ok
	}}.Check(h)
	if saved.Verdict == history.Fail {
		earlier, later := &h.Ops[saved.Ops[0]], &h.Ops[saved.Ops[1]]
		r := judging.WrongReply(later,
			"returned a checkpoint at step %d of job %s, but client %s had seen a checkpoint at step %d by %s",
			later.Out.(training.At).Saved,
			later.In.(training.Status).Job, earlier.Client, earlier.Out.(training.At).Saved, seconds(earlier.Return))
		r.Ops = saved.Ops
		return r
	}
	r := history.Passed("no job was lost, confused with another or set back to an older checkpoint (%s, %s)",
		plural.Count(replies, "status reply"), plural.Count(len(jobs), "job"))
	return judging.Enough(r, replies, 20, "status requests were answered")
}

func statusMatchesLog(f *facts) history.Result {
	tasks, replies := map[string]training.Submit{}, 0
	for _, g := range f.generations {
		tasks[g.Job] = g.Task
	}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		switch out := op.Out.(type) {
		case training.Accepted:
			if task, started := tasks[out.Job]; started && task != op.In {
				return judging.WrongReply(op, "got job %s, but the job that the workers ran under that name came from request id %s", out.Job, task.ID)
			}
		case training.At:
			replies++
			job := op.In.(training.Status).Job
			if least, most := f.savedBy(job, op.Call-1), f.savedBy(job, op.Return); out.Saved < least || out.Saved > most {
				return judging.WrongReply(op,
					"returned a checkpoint at step %d of job %s, but the last complete checkpoint was at step %d",
					out.Saved, job, most)
			}
			g := f.generation(out.Generation)
			ran := g != nil && g.Job == job && g.workers() == out.Workers && out.Step <= max(g.most, out.Saved)
			if out.Workers > 0 && !ran {
				return judging.WrongReply(op, "returned step %d of job %s with %d workers in generation %d, "+
					"which contradicts the coordinators' log",
					out.Step, job, out.Workers, out.Generation)
			}
		}
	}
	r := history.Passed("%s agreed with the coordinators' log", plural.Count(replies, "status reply"))
	return judging.Enough(r, replies, 20, "status requests were answered")
}
