package training

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/designs/training"
)

const (
	firstSteps = 210 // the steps of the first job, which must be long enough for the model to learn
	queued     = 2   // clients submit a new job while fewer than this many are unfinished
)

var texts = []string{"the ca", "otter swim", "queen l", "a", "", "Zebra 7 "}

// The model sizes and accelerator memories for Fit requests. Some combinations fit exactly.
var (
	parameters = []int64{0, 1, 1e9, 1e10, 2e10, 4e10, 3e11, 1e12, 7e12, 1e13, 2e13, 1e18}
	memories   = []int64{0, 1, 48, 80, 80, 192, 1e6, 1e6 + 1}
)

// edges holds requests at and just beyond the allowed limits. Clients send them only in the final phase, because some
// start a long job.
var edges = []any{
	training.Submit{Steps: 1, Exchange: "ring"}, training.Submit{Steps: 10000, Exchange: "servers"}, training.Resize{Workers: 4}, training.Resize{Workers: 12},
	training.Submit{Exchange: "ring"}, training.Submit{Steps: 10001, Exchange: "servers"}, training.Resize{Workers: 3}, training.Resize{Workers: 13},
	training.Submit{Steps: 9, Exchange: "mail"},
}

// A workload makes clients submit one long job and then shorter ones. Clients also request job status, predictions and
// checksums of the weights.
type workload struct {
	t     nodes.Topology
	asked int                        // the number of jobs submitted so far
	open  map[string]training.Submit // the accepted jobs that no client has seen finished
	named []string                   // the jobs that are known to have a checkpoint
	final map[nodes.ID]int
}

func newWorkload(t nodes.Topology, _ *rand.Rand) labs.Workload {
	return &workload{t: t, open: map[string]training.Submit{}, final: map[nodes.ID]int{}}
}

// Next returns a client's next request. In the final phase, each client reads a job's weights, and then sends one
// boundary-case request from the list named edges.
func (w *workload) Next(c *labs.Client, phase history.Phase) (labs.Request, bool) {
	if phase == history.Final {
		if w.final[c.ID]++; w.final[c.ID] == 1 {
			return w.near(c, 1, training.Weights{Job: w.job(c)}), true
		}
		b := edges[c.Place()%len(edges)]
		if in, ok := b.(training.Submit); ok {
			in.ID = fmt.Sprint(c.ID, "/", c.Number)
			b = in
		}
		return w.near(c, 0, b), w.final[c.ID] == 2
	}
	if w.asked == 0 || len(w.open) < queued && c.Rand.IntN(10) == 0 {
		w.asked++
		b := training.Submit{ID: fmt.Sprint(c.ID, "/", c.Number), Steps: firstSteps, Seed: 1 + c.Rand.Uint64N(3), Exchange: "ring", Compress: c.Rand.IntN(2) == 0}
		if c.Rand.IntN(2) == 0 {
			b.Exchange = "servers"
		}
		if w.asked == 2 { // the second job has the minimum length
			b.Steps = 1
		} else if w.asked > 2 {
			b.Steps = 60 + c.Rand.IntN(60)
		}
		return w.near(c, 0, b), true
	}
	switch n := c.Rand.IntN(100); {
	case n == 0: // this job never exists
		return w.near(c, 0, training.Status{Job: "j0"}), true
	case n == 1:
		return w.near(c, 0, training.Submit{ID: fmt.Sprint(c.ID, "/", c.Number), Exchange: "ring"}), true
	case n == 2 && len(w.open) > 0: // resubmit a job, as a client would after a lost reply
		return w.near(c, 0, w.open[slices.Min(slices.Collect(maps.Keys(w.open)))]), true
	case n == 3:
		return w.near(c, 0, training.Save{}), true
	case n == 4:
		return w.near(c, 0, training.Submit{Steps: 9, Exchange: "ring"}), true
	case n < 9:
		return w.near(c, 0, training.Fit{Parameters: parameters[c.Rand.IntN(len(parameters))], MemoryGB: memories[c.Rand.IntN(len(memories))]}), true
	case n < 40 || len(w.named) == 0:
		job := "j1"
		if len(w.open) > 0 {
			job = slices.Min(slices.Collect(maps.Keys(w.open)))
		}
		return w.near(c, 0, training.Status{Job: job}), true
	case n < 50:
		return w.near(c, 1, training.Weights{Job: w.job(c)}), true
	}
	return w.near(c, 1, training.Next{Job: w.job(c), Text: texts[c.Rand.IntN(len(texts))]}), true
}

// job returns a random job that has a checkpoint, or the first job if none is known to have one.
func (w *workload) job(c *labs.Client) string {
	if len(w.named) == 0 {
		return "j1"
	}
	return w.named[c.Rand.IntN(len(w.named))]
}

// near returns a request that goes to the coordinators if place is 0, and to the stores if place is 1. The request
// tries the node in the client's own rack first.
func (w *workload) near(c *labs.Client, place int, body any) labs.Request {
	all, first := training.PerRack(w.t, place), slices.Index(w.t.Regions(), c.Region)
	return labs.Request{Body: body, To: slices.Concat(all[first:], all[:first]), Wait: 300 * time.Millisecond, Deadline: time.Second}
}

// Done records which jobs were accepted, have a checkpoint, or have finished.
func (w *workload) Done(_ *labs.Client, op *history.Op) {
	switch out := op.Out.(type) {
	case training.Accepted:
		w.open[out.Job] = op.In.(training.Submit)
	case training.At:
		job := op.In.(training.Status).Job
		if out.Saved > 0 && !slices.Contains(w.named, job) {
			w.named = append(w.named, job)
		}
		if out.Saved == w.open[job].Steps {
			delete(w.open, job)
		}
	}
}
