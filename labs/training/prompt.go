package training

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/replicated"
	"faultlab/nodes/training"
)

// The promises of what is done in time while nothing is wrong with who does it.

const (
	fresh    = 2 * time.Second        // how old an answer may be
	served   = 300 * time.Millisecond // in which stores answer by a new checkpoint
	savedIn  = 3 * time.Second        // in which a checkpoint that was asked for is whole
	wholeIn  = 100 * time.Millisecond // and any one after its step
	aheadOf  = 4                      // steps that it may be ahead of the one under way
	lostMost = 5                      // steps that are done again for what is but better
	joinIn   = 6 * time.Second        // in which workers that are there have work

	bytesMost = 12000 // of gradients in a step
)

func anybody(string) bool     { return true }
func isServer(id string) bool { return !isWorker(id) }

// quiet says that from a while before some time nothing was wrong with such nodes.
func (f *facts) quiet(from, to time.Duration, one func(id string) bool) bool {
	return !slices.ContainsFunc(f.h.Windows, func(w history.Window) bool {
		if !w.Took && w.Kind != "ops" || w.Start > to || until(w)+3*time.Second <= from { // a leadership may go over belatedly
			return false
		}
		return slices.Contains(append([]string{"reorder", "lost-reply", "client-crash"}, blurs...), w.Kind) || f.strikes(w, one)
	})
}

// quietButOneStore says that nothing was wrong, or one store alone was gone.
func (f *facts) quietButOneStore(from, to time.Duration) bool {
	return slices.ContainsFunc(f.h.Members, func(m history.Member) bool {
		return m.ID[0] == 's' && f.quiet(from, to, func(id string) bool { return id != m.ID })
	})
}

// strikes says that a window harms one of these nodes, or its links.
func (f *facts) strikes(w history.Window, one func(id string) bool) bool {
	return slices.ContainsFunc(w.Nodes, one) || slices.ContainsFunc(w.Down, one) ||
		slices.ContainsFunc(append(slices.Clone(w.Cuts), w.Hurts...), func(l history.Link) bool { return one(l.From) || one(l.To) })
}

// savedBy is the last checkpoint of a job that was whole at some time; 0: there was none.
func (f *facts) savedBy(job string, at time.Duration) (step int) {
	for _, c := range f.kept {
		if c.job == job && c.at <= at {
			step = c.step
		}
	}
	return step
}

// during is the generation of some time, nil if there was none.
func (f *facts) during(at time.Duration) (last *generation) {
	for _, g := range f.generations {
		if g.at <= at {
			last = g
		}
	}
	return last
}

// by is the last step that all ranks of a generation had done by some time.
func (g *generation) by(at time.Duration) int {
	n, _ := slices.BinarySearch(g.done, at+1)
	return g.From + n
}

// upToDate judges answers by what was so shortly before; silence is none.
func upToDate(f *facts) history.Result {
	judged := 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		before := op.Call - fresh
		if before < 0 || !f.quiet(before, op.Return, isServer) {
			continue
		}
		if op.Out == nil && op.Phase != history.Final {
			return history.Refuted([]int{i}, "%s asked for %+v, and nobody answered", op.Client, op.In)
		}
		switch in := op.In.(type) {
		case training.Status:
			out, told := op.Out.(training.At)
			g := f.during(before)
			if !told || g == nil || g != f.during(op.Return) || g.Job != in.Job || g.by(before) == g.From || g.over > 0 && g.over <= op.Return {
				continue
			}
			if judged++; out.Workers == 0 || out.Step < g.by(before) || out.Loss <= 0 {
				return history.Refuted([]int{i}, "%s had done step %d by %.3f s, and %.3f s later a client was told of step %d, %d workers and a loss of %.2f", in.Job, g.by(before), before.Seconds(), (op.Call - before).Seconds(), out.Step, out.Workers, out.Loss)
			}
		case training.Next, training.Weights:
			job, step := "", -1
			switch out := op.Out.(type) {
			case training.Letter:
				job, step = in.(training.Next).Job, out.Step
			case training.Summed:
				job, step = in.(training.Weights).Job, out.Step
			case replicated.NotNow:
				if b, is := in.(training.Next); is {
					job = b.Job
				} else {
					job = in.(training.Weights).Job
				}
			}
			want := f.savedBy(job, op.Call-served)
			if want == 0 {
				continue
			}
			if judged++; step < want {
				return history.Refuted([]int{i}, "the checkpoint of %s after step %d was whole by %.3f s, and %.3f s later a store answered by step %d", job, want, (op.Call - served).Seconds(), served.Seconds(), step)
			}
		}
	}
	return judging.Enough(history.Passed("%d answers were not older than %.0f s", judged, fresh.Seconds()), judged, 50, "answers came while nothing was wrong")
}

// lacks names a store that does not have the last checkpoint of a job in the end, though nothing has been wrong for a while.
func (f *facts) lacks() string {
	late := f.h.End - 4*time.Second
	if !f.quiet(late, f.h.End, isServer) {
		return ""
	}
	last := map[string]checkpoint{}
	for _, c := range f.kept {
		if c.at < late {
			last[c.job] = c
		}
	}
	for _, m := range f.h.Members {
		if m.ID[0] != 's' {
			continue
		}
		lost := time.Duration(0) // when it lost its disk
		for _, w := range f.h.Windows {
			if w.Took && w.Kind == "wipe" && slices.Contains(w.Nodes, m.ID) {
				lost = max(lost, w.Start)
			}
		}
		for _, job := range slices.Sorted(maps.Keys(last)) {
			c := last[job]
			for rank, sum := range c.sums {
				if f.stored[training.Stored{Job: job, Step: c.step, Rank: rank, Sum: sum}][m.ID] <= lost {
					return fmt.Sprintf("in the end %s does not have the chunk of rank %d of %s's checkpoint after step %d, which is whole since %.3f s", m.ID, rank, job, c.step, c.at.Seconds())
				}
			}
		}
	}
	return ""
}

// saved wants each checkpoint to be whole soon, and one for each time that it was asked for.
func saved(f *facts) history.Result {
	judged, longest := 0, time.Duration(0)
	for _, c := range f.kept {
		g := f.during(c.at)
		if g == nil || g.Job != c.job || g.by(c.at) < c.step || !f.quietButOneStore(c.at-wholeIn, c.at) {
			continue
		}
		took := c.at - g.done[c.step-g.From-1]
		if longest = max(longest, took); took > wholeIn {
			return history.Refuted(nil, "%s had done step %d, and its checkpoint was whole %.3f s later", c.job, c.step, took.Seconds())
		}
	}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if _, asks := op.In.(training.Save); !asks || op.Outcome != history.OK || !f.quiet(op.Call, op.Return+savedIn, anybody) {
			continue
		}
		g := f.during(op.Call)
		if g == nil || g != f.during(op.Return+savedIn) || g.by(op.Call) == g.From || g.over > 0 && g.over <= op.Return || f.h.End < op.Return+savedIn {
			continue
		}
		last := g.by(op.Return) + 1 + aheadOf // a step may be done by some
		judged++
		if !slices.ContainsFunc(f.kept, func(c checkpoint) bool {
			return c.job == g.Job && c.step <= last && c.at >= op.Call && c.at <= op.Return+savedIn
		}) {
			return history.Refuted([]int{i}, "a checkpoint was asked for at %.3f s, in step %d of %s, and up to step %d there was none", op.Call.Seconds(), g.by(op.Call)+1, g.Job, last)
		}
	}
	return judging.EnoughFaultFree(f.h, history.Passed("%d times a checkpoint was asked for, and made soon; all were whole after %.3f s", judged, longest.Seconds()), judged, 1, "times somebody asked for a checkpoint while nothing was wrong")
}

// reasoned requires a fault of a worker or its links for each generation that ended early, and a fresh checkpoint for each
// other one.
func reasoned(f *facts) history.Result {
	judged := 0
	for _, g := range f.generations {
		since := g.at - 3*time.Second
		struck := slices.ContainsFunc(f.h.Windows, func(w history.Window) bool {
			return w.Took && w.Start <= g.at && until(w) > since && (slices.Contains(append([]string{"clock", "reorder"}, blurs...), w.Kind) || f.strikes(w, isWorker))
		})
		if judged++; g.Lost && !struck {
			return history.Refuted(nil, "generation %d took the place of one whose workers were all there, at %.3f s", g.Generation, g.at.Seconds())
		}
		if !g.Lost && g.discarded > lostMost && f.quiet(since, g.at, anybody) {
			return history.Refuted(nil, "the change to generation %d at %.3f s discarded %d steps, though no fault was active",
				g.Generation, g.at.Seconds(), g.discarded)
		}
	}
	return judging.EnoughFaultFree(f.h, history.Passed("%d generations began for a reason", judged), judged, 3, "generations began")
}

// light judges what gradients take on the wire.
func light(f *facts) history.Result {
	steps := 0
	for _, g := range f.generations {
		if len(g.done) == 0 {
			continue
		}
		sent, most := 0, bytesMost
		for _, s := range g.steps {
			if s.Step <= g.until {
				sent += s.Sent
			}
		}
		if g.Task.Compress {
			most /= 5
		}
		if steps += len(g.done); sent > most*len(g.done) {
			return history.Refuted(nil, "a step of generation %d sent %d bytes of gradients, and %d are promised", g.Generation, sent/len(g.done), most)
		}
	}
	return judging.Enough(history.Passed("gradients of %d steps took no more bytes than promised", steps), steps, 100, "steps were done")
}
