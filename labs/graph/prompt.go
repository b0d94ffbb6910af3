package graph

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/graph"
)

// The promises of what is done in time while nothing is wrong.

const (
	nearMost  = 30 * time.Millisecond  // for a request inside a region
	farMost   = 300 * time.Millisecond // and to another one
	beginMost = 2 * time.Second        // for a snapshot
	stepMost  = 250 * time.Millisecond // for a step, and twice as long to begin and to end a job
	saveEvery = 4                      // steps
	saveLate  = 3                      // steps after which a checkpoint is noted, though another one began meanwhile
)

// quiet says that nothing was wrong in some time, nor shortly before.
func (f *facts) quiet(from, to time.Duration) bool {
	return !slices.ContainsFunc(f.h.Windows, func(w history.Window) bool {
		after := 5 * time.Second
		if slices.Contains([]string{"wipe", "disk", "membership", "upgrade"}, w.Kind) {
			after *= 2
		}
		return (w.Took || w.Kind == "ops") && w.Start <= to && w.End+after > from && !slices.Contains([]string{"duplicate", "duplicate-submit"}, w.Kind)
	})
}

// prompt judges how long requests and jobs take.
func prompt(f *facts) history.Result {
	asked, late, last, jobs := 0, 0, -1, 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if op.Phase == history.Final || !f.quiet(op.Call, op.Return) {
			continue
		}
		if op.Out == nil {
			return history.Refuted([]int{i}, "%s asked for %+v, and nobody answered", op.Client, op.In)
		}
		took := op.Return - op.Call
		if _, runs := op.In.(graph.Run); runs {
			if waited := op.Return - max(op.Call, f.free(op)); waited > beginMost {
				return history.Refuted([]int{i}, "a client heard after %.3f s that its job runs, with none before it", waited.Seconds())
			}
		}
		region, one := f.stays(op)
		if !one {
			continue
		}
		if asked++; took > farMost || took > nearMost && region == op.Region {
			late, last = late+1, i
		}
	}
	if 50*late > asked {
		return history.Refuted([]int{last}, "of %d requests to one shard %d took more than %v, or %v to another region", asked, late, nearMost, farMost)
	}
	for _, j := range f.jobs {
		if j.ended == nil || j.ended.Attempt > 1 || !f.quiet(j.at, j.end) {
			continue
		}
		if jobs++; j.end-j.at > stepMost*time.Duration(j.ended.Step+2) {
			return history.Refuted(nil, "job %d took %.3f s for %d steps", j.Job, (j.end - j.at).Seconds(), j.ended.Step)
		}
	}
	return judging.EnoughFaultFree(f.h, judging.Enough(history.Passed("of %d requests to one shard %d were late; %d jobs took no longer than their steps need", asked, late, jobs), asked, 100, "requests went to one shard"), jobs, 1, "jobs ran while nothing was wrong")
}

// free is when the job was over that had its turn before the one that a client asked for; 0: there was none.
func (f *facts) free(op *history.Op) time.Duration {
	out, _ := op.Out.(graph.Running)
	if j := f.named(out.Job); j != nil && j.Job > 1 {
		return f.jobs[j.Job-2].end
	}
	return 0
}

// saved wants a checkpoint before each fourth step of an attempt, and one soon after each request for it.
func saved(f *facts) history.Result {
	judged := 0
	for _, j := range f.jobs {
		for _, b := range j.begins {
			done := map[int]time.Duration{} // when the first shard began a step
			for _, s := range j.steps {
				if s.Attempt == b.Attempt && (done[s.Step] == 0 || s.at < done[s.Step]) {
					done[s.Step] = s.at
				}
			}
			for step := b.Step/saveEvery*saveEvery + saveEvery; done[step+saveLate+1] > 0; step += saveEvery {
				if !f.quiet(done[step], done[step+saveLate+1]) {
					continue
				}
				if judged++; !slices.ContainsFunc(j.marks, func(m mark) bool { return m.Step >= step && m.at < done[step+saveLate+1] }) {
					return history.Refuted(nil, "job %d was in step %d, and had no checkpoint of what step %d began with", b.Job, step+saveLate+1, step)
				}
			}
			for i := range f.h.Ops {
				op := &f.h.Ops[i]
				if _, asks := op.In.(graph.Checkpoint); !asks || op.Outcome != history.OK || op.Call < b.at {
					continue
				}
				at := func(t time.Duration) int { // the step under way
					step := b.Step
					for done[step+1] > 0 && done[step+1] <= t {
						step++
					}
					return step
				}
				asked, step := at(op.Call), at(op.Return)
				if until := done[step+saveLate+2]; until > 0 && f.quiet(op.Call, until) && !slices.ContainsFunc(j.marks, func(m mark) bool {
					return m.Step > asked && m.Step <= step+saveLate && m.at <= until
				}) {
					return history.Refuted([]int{i}, "a checkpoint was asked for in step %d of job %d, and there was none by step %d", step, b.Job, step+saveLate+2)
				}
			}
		}
	}
	return judging.EnoughFaultFree(f.h, history.Passed("%d times a job was saved before every fourth step", judged), judged, 5, "fourth steps were done while nothing was wrong")
}
