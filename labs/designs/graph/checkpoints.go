package graph

import (
	"math"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/designs/graph"
)

// Upper bounds on checkpoints and repeated work, in steps of a job.
const (
	saveLate      = 3                          // the delay from the start of a checkpoint until the log has it
	checkpointAge = graph.SaveEvery + saveLate // the age of the newest checkpoint in the log
	repeatedMost  = checkpointAge + 1          // the steps repeated after a failure, including the interrupted one
)

// saved checks B12, which applies while no fault is active. A job's newest checkpoint must be at most checkpointAge
// steps old. A requested checkpoint must be taken within saveLate steps. Taking checkpoints more often is allowed.
func (l limits) saved(f *facts) history.Result {
	judged := 0
	for _, j := range f.jobs {
		for _, b := range j.begins {
			started := map[int]time.Duration{} // when the first shard started each step of this attempt
			for _, s := range j.steps {
				if s.Attempt == b.Attempt && (started[s.Step] == 0 || s.at < started[s.Step]) {
					started[s.Step] = s.at
				}
			}
			for step := b.Step + checkpointAge + 1; started[step] > 0; step++ {
				oldest := step - checkpointAge
				if !l.faultFree.Between(f.h, started[oldest], started[step]) {
					continue
				}
				if judged++; !slices.ContainsFunc(j.marks, func(m mark) bool { return m.Step >= oldest && m.at < started[step] }) {
					return history.Refuted(nil, "job j%d started step %d at %s without a checkpoint from step %d or later",
						b.Job, step, judging.Seconds(started[step]), oldest)
				}
			}
			if op := l.ignoredRequest(f, j, b, started); op != nil {
				return history.Refuted([]int{op.Index}, "%s was acknowledged, but job j%d took no checkpoint in the next %d steps",
					describe(op), b.Job, saveLate)
			}
		}
	}
	r := history.Passed("jobs had a recent checkpoint at the start of every superstep (%s)",
		plural.Count(judged, "step"))
	return judging.EnoughFaultFree(f.h, r, judged, 5, "supersteps needed a checkpoint while no fault was active")
}

// ignoredRequest returns an acknowledged Checkpoint request after which job j took no checkpoint within saveLate steps.
// It examines only the attempt b, and only periods without faults. It returns nil if there is no such request.
func (l limits) ignoredRequest(f *facts, j *job, b begin, started map[int]time.Duration) *history.Op {
	stepAt := func(t time.Duration) int {
		step := b.Step
		for started[step+1] > 0 && started[step+1] <= t {
			step++
		}
		return step
	}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if _, is := op.In.(graph.Checkpoint); !is || op.Outcome != history.OK || op.Call < b.at {
			continue
		}
		after, last := stepAt(op.Call), stepAt(op.Return)+saveLate
		until := started[last+2]
		taken := slices.ContainsFunc(j.marks, func(m mark) bool { return after < m.Step && m.Step <= last && m.at <= until })
		if !taken && until > 0 && l.faultFree.Between(f.h, op.Call, until) {
			return op
		}
	}
	return nil
}

// redone checks B7, which limits the cost of a single node failure. A job may repeat at most repeatedMost steps. Within
// l.regain, the job must again reach the step that it had reached before the failure.
func (l limits) redone(f *facts) history.Result {
	if r := f.resumed(); r.Verdict == history.Fail {
		return r
	}
	others := judging.FaultFree{Of: judging.Harmful&^judging.HitsClients | judging.Reorders, Grace: l.settle, Rejoin: judging.Recovery}
	failures, mostSteps, longest := 0, 0, time.Duration(0)
	for _, w := range f.h.Windows {
		if !w.Took || len(w.Down) != 1 || !stopsNode(w.Kind) {
			continue
		}
		deadline := w.Start + l.regain
		for _, j := range f.jobs {
			i := slices.IndexFunc(j.begins, func(b begin) bool { return b.at > w.Start })
			if i < 1 || j.at > w.Start || j.begins[i].at > deadline {
				continue
			}
			b := j.begins[i]
			reached, regained := j.progressBefore(b.Attempt)
			if !f.alone(w, min(regained, deadline), others) {
				continue
			}
			repeated := reached - b.Step + 1
			if repeated > repeatedMost {
				return history.Refuted(nil, "after node %s failed at %s, job j%d went back from step %d to step %d; it may repeat at most %d steps",
					w.Down[0], judging.Seconds(w.Start), b.Job, reached, b.Step, repeatedMost)
			}
			if regained > deadline {
				return history.Refuted(nil, "after node %s failed at %s, job j%d had not reached step %d again by %s",
					w.Down[0], judging.Seconds(w.Start), b.Job, reached, judging.Seconds(deadline))
			}
			failures, mostSteps, longest = failures+1, max(mostSteps, repeated), max(longest, regained-w.Start)
		}
	}
	r := history.Passed("after %s, jobs repeated at most %s and regained their progress within %s",
		plural.Count(failures, "node failure"), plural.Count(mostSteps, "superstep"), judging.Seconds(longest))
	return judging.EnoughInFault(r, failures, 1, "jobs lost a node while no other fault was active")
}

// progressBefore returns the highest step that the job reached before the given attempt. regained is the time at which
// the job reached that step again, in the given attempt or a later attempt. regained is math.MaxInt64 if the job never
// reached the step again.
func (j *job) progressBefore(attempt int) (reached int, regained time.Duration) {
	regained = math.MaxInt64
	for _, s := range j.steps {
		if s.Attempt < attempt {
			reached = max(reached, s.Step)
		} else if s.Step >= reached {
			regained = min(regained, s.at)
		}
	}
	return reached, regained
}

// resumed checks that each job restarts from its last complete checkpoint. A restart from an earlier step is allowed if
// a disk had been lost. It is also allowed if a node may have been unreachable while the shards looked for the
// checkpoint.
func (f *facts) resumed() history.Result {
	reachable := judging.FaultFree{Of: judging.Harmful, Grace: graph.CheckpointWait}
	disksKept := judging.FaultFree{Of: judging.LosesData}
	for _, j := range f.jobs {
		since := time.Duration(0) // checkpoints from before this time were abandoned
		for _, b := range j.begins {
			newest := 0
			for _, m := range j.marks {
				if since <= m.at && m.at < b.at {
					newest = max(newest, m.Step)
				}
			}
			if b.Step >= newest {
				continue
			}
			if since = b.at; reachable.Between(f.h, b.at, b.at) && disksKept.Between(f.h, 0, b.at) {
				return history.Refuted(nil, "job j%d restarted from step %d at %s, although it had a checkpoint of step %d",
					b.Job, b.Step, judging.Seconds(b.at), newest)
			}
		}
	}
	return history.Passed("every job resumed from its last complete checkpoint")
}
