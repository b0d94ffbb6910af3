package training

import (
	"fmt"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/designs/training"
	"faultlab/nodes/designs/training/model"
)

// This file judges the results of training: weights, checkpoints and samples.

const learnedAfter = 200 // the number of steps after which the model must beat the baseline

// submitted returns the jobs that clients submitted, by their names.
func submitted(h *history.History) map[string]training.Submit {
	jobs := map[string]training.Submit{}
	for i := range h.Ops {
		if out, ok := h.Ops[i].Out.(training.Accepted); ok {
			jobs[out.Job] = h.Ops[i].In.(training.Submit)
		}
	}
	return jobs
}

// checkpointRead returns the job that a Next or Weights request names, and the step of the checkpoint that the reply is
// based on. The step is -1 if op has no such reply.
func checkpointRead(op *history.Op) (job string, step int) {
	switch in := op.In.(type) {
	case training.Next:
		job = in.Job
	case training.Weights:
		job = in.Job
	}
	switch out := op.Out.(type) {
	case training.Letter:
		return job, out.Step
	case training.Summed:
		return job, out.Step
	}
	return job, -1
}

func (o *oracle) sameWeights(h *history.History) history.Result {
	type checkpoint struct {
		job  string
		step int
	}
	jobs, read, replies := submitted(h), map[checkpoint]bool{}, 0
	for i := range h.Ops {
		op := &h.Ops[i]
		job, step := checkpointRead(op)
		task, known := jobs[job]
		if !known || step < 0 {
			continue
		}
		if step > task.Steps {
			return judging.WrongReply(op, "was answered from step %d of job %s, which has %d steps",
				step, job, task.Steps)
		}
		want := o.after(task, step)
		switch out := op.Out.(type) {
		case training.Summed:
			if out.Sum != want.all {
				return judging.WrongReply(op,
					"returned the weights checksum %s for step %d of job %s, but single-process training gives %s",
					out.Sum, step, job, want.all)
			}
		case training.Letter:
			if letter := model.Next(want.whole, op.In.(training.Next).Text); out.Letter != letter {
				return judging.WrongReply(op,
					"predicted the letter %q with the model from step %d of job %s, but single-process training predicts %q",
					out.Letter, step, job, letter)
			}
		}
		read[checkpoint{job, step}] = true
		replies++
	}
	r := history.Passed("%s from %s matched the result of training in a single process",
		plural.Count(replies, "reply"), plural.Count(len(read), "checkpoint"))
	return judging.Enough(r, replies, 50, "replies came from checkpoints")
}

func (o *oracle) sameSteps(f *facts) history.Result {
	steps := 0
	for _, g := range f.generations {
		for _, s := range g.steps {
			if s.Sum != o.after(g.Task, s.Step).parts[model.Of(s.Rank)] {
				return history.Refuted(nil,
					"after step %d of job %s, the weights of the worker with rank %d differ from those of single-process training (%s)",
					s.Step, g.Job, s.Rank, g)
			}
		}
		steps += len(g.steps)
	}
	steps /= training.Ranks
	return judging.Enough(history.Passed("the weights matched those of single-process training after every step (%s)",
		plural.Count(steps, "step")), steps, 100,
		"training steps completed")
}

func (o *oracle) wholeCheckpoint(f *facts) history.Result {
	for _, c := range f.kept {
		if c.thin > 0 {
			return history.Refuted(nil, "the checkpoint of job %s at step %d was recorded as complete at %s, "+
				"with %s on fewer than 2 storage nodes",
				c.job, c.step, seconds(c.at), plural.Count(c.thin, "chunk"))
		}
	}
	if f.forgot.Text != "" {
		return history.Refuted(nil, "%s", f.forgot)
	}
	restarts := 0
	for _, g := range f.generations {
		for _, l := range g.loaded {
			if l.Step > 0 && l.Sum != o.after(g.Task, l.Step).parts[model.Of(l.Rank)] {
				return history.Refuted(nil, "the worker with rank %d loaded the checkpoint of job %s at step %d, "+
					"but the loaded weights differ from the weights at that step (%s)",
					l.Rank, g.Job, l.Step, g)
			}
		}
		if g.From > 0 && len(g.loaded) == training.Ranks {
			restarts++
		}
	}
	r := history.Passed("every complete checkpoint was durable (%s), and %s loaded the right weights",
		plural.Count(len(f.kept), "checkpoint"), plural.Count(restarts, "restart"))
	r = judging.EnoughFaultFree(f.h, r, len(f.kept), 100/training.CheckpointEvery, "checkpoints completed")
	return judging.EnoughInFault(r, restarts, 2, "worker generations loaded a checkpoint")
}

func sampleOnce(f *facts) history.Result {
	type epoch struct {
		job    string
		number int // from 1
	}
	stepOf, generations := map[epoch]map[int]int{}, map[epoch]map[int]bool{}
	var epochs []epoch
	for _, g := range f.generations {
		for _, s := range g.steps {
			if s.Step > g.counts || len(s.Samples) == 0 {
				continue
			}
			e := epoch{g.Job, (s.Step-1)/model.PerEpoch + 1}
			if stepOf[e] == nil {
				stepOf[e], generations[e], epochs = map[int]int{}, map[int]bool{}, append(epochs, e)
			}
			generations[e][g.Generation] = true
			for _, sample := range s.Samples {
				if before, again := stepOf[e][sample]; again {
					return history.Refuted(nil,
						"epoch %d of job %s used sample %d in step %d and again in step %d (%s)",
						e.number, e.job, sample, before, s.Step, g)
				}
				stepOf[e][sample] = s.Step
			}
		}
	}
	complete, restarted := 0, 0
	for _, e := range epochs {
		switch n := len(stepOf[e]); {
		case n < model.Samples && stepOf[epoch{e.job, e.number + 1}] != nil:
			return history.Refuted(nil, "epoch %d of job %s used only %d of %d samples",
				e.number, e.job, n, model.Samples)
		case n == model.Samples:
			if complete++; len(generations[e]) > 1 {
				restarted++
			}
		}
	}
	r := history.Passed("every epoch used each training sample exactly once (%s, %d interrupted by a restart)",
		plural.Count(complete, "epoch"), restarted)
	return judging.EnoughInFault(r, restarted, 1, "epochs were interrupted by a restart")
}

func fenced(f *facts) history.Result {
	late := 0
	for _, g := range f.generations {
		for _, s := range g.steps {
			if s.Oldest < g.Generation {
				return history.Refuted(nil,
					"the worker with rank %d used a message from the outdated generation %d in step %d of job %s (%s)",
					s.Rank, s.Oldest, s.Step, g.Job, g)
			}
			late += s.Late
		}
	}
	r := history.Passed("workers discarded %s sent under an earlier assignment of workers, and used none",
		plural.Count(late, "message"))
	return judging.EnoughInFault(r, late, 1, "messages arrived from an earlier assignment of workers")
}

// memoryBound judges G6 from the workers' own counts: no worker holds more than half of a job's state in memory. That
// state consists of the weights, one gradient per data-parallel replica, and the optimizer's two moments.
func memoryBound(f *facts) history.Result {
	const most = (1 + training.Slots + 2) * model.Total / 2
	few, highest := 0, 0
	for _, g := range f.generations {
		for _, s := range g.steps {
			if highest = max(highest, s.Held); s.Held > most {
				return history.Refuted(nil, "worker %s held %d values in memory in step %d of job %s (%s); "+
					"the limit is %d, half of the job's state",
					g.Hosts[s.Rank], s.Held, s.Step, g.Job, g, most)
			}
		}
		if g.workers() == training.Fewest {
			few += g.until - g.From
		}
	}
	r := history.Passed("no worker held more than %d values in memory; the limit is %d, half of the job's state",
		highest, most)
	return judging.EnoughInFault(r, few, 10, fmt.Sprintf("training steps ran on only %d workers", training.Fewest))
}

func learns(h *history.History) history.Result {
	replies, worst, baseline := 0, 0.0, model.Frequencies()
	for i := range h.Ops {
		if out, ok := h.Ops[i].Out.(training.Summed); ok && out.Step >= learnedAfter {
			if replies++; out.Loss >= baseline || out.Loss <= 0 {
				return judging.WrongReply(&h.Ops[i],
					"returned a loss of %.2f after %d steps, but the loss must be positive and below the letter-frequency baseline's loss of %.2f",
					out.Loss, out.Step, baseline)
			}
			worst = max(worst, out.Loss)
		}
	}
	r := history.Passed("the loss after %d steps was at most %.2f; the letter-frequency baseline has a loss of %.2f",
		learnedAfter, worst, baseline)
	return judging.EnoughFaultFree(h, r, replies, 1, fmt.Sprintf("replies came from step %d or later", learnedAfter))
}

// bytesMost is the budget for a step's gradients: each 8-byte sum travels to the slot that owns it from the other slots.
// It is rounded up to whole kB.
const bytesMost = (8*(training.Slots-1)*model.Total/1000 + 1) * 1000

// meanOver is the least number of steps over which the traffic of a compressed ring is averaged.
const meanOver = 20

// light judges G16, which limits the gradient traffic. The limit per step is bytesMost, or 20% of bytesMost with
// compression.
//
// Compression keeps 10% of a gradient's entries. With parameter servers, each kept entry is sent at most once, so every
// step meets the limit. In a ring, an entry travels between 0 and Slots-1 hops, depending on the replica that owns it.
// A ring therefore meets the limit only on average. For a ring, a generation with fewer than meanOver steps gets the
// worst-case limit, which is Slots-1 times as high.
func light(f *facts) history.Result {
	type traffic struct{ sent, steps int }
	steps, jobs := 0, map[string]traffic{} // by job: the steps that have not been part of a mean yet
	for _, g := range f.generations {
		sent, most := 0, bytesMost
		for _, s := range g.steps {
			if s.Step <= g.until {
				sent += s.Sent
			}
		}
		if g.Task.Compress {
			most /= 5
		}
		mean := most
		if g.Task.Compress && g.Task.Exchange == "ring" && len(g.done) < meanOver {
			most *= training.Slots - 1
		}
		if steps += len(g.done); len(g.done) > 0 && sent > most*len(g.done) {
			return history.Refuted(nil, "job %s sent %d bytes of gradients per step (%s); the limit is %d",
				g.Job, sent/len(g.done), g, most)
		}
		job := traffic{jobs[g.Job].sent + sent, jobs[g.Job].steps + len(g.done)}
		if jobs[g.Job] = job; job.steps < meanOver {
			continue
		}
		if job.sent > mean*job.steps {
			return history.Refuted(nil, "job %s sent %d bytes of gradients per step over %d steps, up to %s; the limit is %d",
				g.Job, job.sent/job.steps, job.steps, g, mean)
		}
		delete(jobs, g.Job)
	}
	r := history.Passed("gradient traffic stayed within its byte limit over %s", plural.Count(steps, "training step"))
	return judging.Enough(r, steps, 100, "training steps completed")
}
