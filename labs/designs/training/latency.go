package training

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/designs/training"
	"faultlab/nodes/replicated"
)

const (
	fresh        = 8 * training.BeatEvery                 // the maximum age of a status
	servedWithin = 300 * time.Millisecond                 // time until stores must answer from a new checkpoint
	savedWithin  = (training.SaveAhead + 2) * slowestStep // time until a requested checkpoint must be complete
	wholeWithin  = 100 * time.Millisecond                 // time from a step until its checkpoint must be complete
)

// steady returns the generation that was current throughout the given interval, if it had completed a step before that
// interval. Otherwise it returns nil.
func (f *facts) steady(from, to time.Duration) *generation {
	g := f.during(from)
	if g == nil || g != f.during(to) || g.by(from) == g.From {
		return nil
	}
	return g
}

// endedBy reports whether the generation had done the last step of its job by the given time.
func (g *generation) endedBy(at time.Duration) bool { return g.over > 0 && g.over <= at }

func upToDate(f *facts) history.Result {
	judged := 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		before := op.Call - fresh
		if before < 0 || op.Call < f.failover-time.Second || !f.faultFree(before, op.Return, isServer) {
			continue
		}
		if op.Out == nil && op.Phase != history.Final {
			return judging.WrongReply(op, "got no reply, although no fault affected coordinators or storage nodes")
		}
		switch out := op.Out.(type) {
		case training.At:
			g := f.steady(before, op.Return)
			if g == nil || g.Job != op.In.(training.Status).Job || g.endedBy(op.Return) {
				continue
			}
			if judged++; out.Workers == 0 || out.Step < g.by(before) || out.Loss <= 0 {
				return judging.WrongReply(op,
					"returned step %d, %s and a loss of %.2f, but job %s had completed step %d by %s",
					out.Step, plural.Count(out.Workers, "worker"), out.Loss, g.Job, g.by(before), seconds(before))
			}
		case training.Letter, training.Summed, replicated.NotNow:
			job, step := checkpointRead(op)
			if want := f.savedBy(job, op.Call-servedWithin); want > 0 {
				if judged++; step < want {
					return judging.WrongReply(op,
						"was not answered from the checkpoint at step %d of job %s, which was complete by %s",
						want, job, seconds(op.Call-servedWithin))
				}
			}
		}
	}
	r := history.Passed("job status and checkpoints were up to date in %s", plural.Count(judged, "reply"))
	return judging.Enough(r, judged, 50, "replies arrived while no fault affected coordinators or storage nodes")
}

func savedOnRequest(f *facts) history.Result {
	for _, c := range f.kept {
		g := f.during(c.at)
		if g == nil || g.Job != c.job || g.by(c.at) < c.step || !f.faultFreeButOneStore(c.at-wholeWithin, c.at) {
			continue
		}
		if done := g.done[c.step-g.From-1]; c.at > done+wholeWithin {
			return history.Refuted(nil,
				"job %s finished step %d at %s, but the checkpoint of that step was not complete until %s",
				c.job, c.step, seconds(done), seconds(c.at))
		}
	}
	judged := 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		due := op.Return + savedWithin
		if _, saves := op.In.(training.Save); !saves || op.Outcome != history.OK || due > f.h.End {
			continue
		}
		g := f.steady(op.Call, due)
		if g == nil || g.endedBy(op.Return) || !f.faultFree(op.Call, due, anyNode) {
			continue
		}
		judged++
		last := g.by(op.Return) + 1 + training.SaveAhead // some ranks may be one step ahead
		if !slices.ContainsFunc(f.kept, func(c checkpoint) bool {
			return c.job == g.Job && c.step <= last && c.at >= op.Call && c.at <= due
		}) {
			return judging.WrongReply(op, "was acknowledged, but job %s got no checkpoint up to step %d by %s",
				g.Job, last, seconds(due))
		}
	}
	r := history.Passed("%s completed in time", plural.Count(judged, "requested checkpoint"))
	return judging.EnoughFaultFree(f.h, r, judged, 1, "checkpoints were requested while no fault was active")
}
