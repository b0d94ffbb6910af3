package recommender

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/internal/soften"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	r "faultlab/nodes/designs/recommender"
	"faultlab/nodes/raftlog"
)

// This file uses the registry's events to judge when jobs start and end, and which events they read.

const (
	jobIn     = r.Rounds * 300 * time.Millisecond // the time that a job may take without faults
	readAfter = 2 * time.Second                   // a job must read events acknowledged this long before its start
	learnable = 300                               // requests after which the logs should have enough events for a job
	soon      = 1500 * time.Millisecond
)

// jobsInTime judges S10: without faults, jobs start on schedule and are not reassigned. The interval between jobs is
// r.JobEvery. It starts when a job ends, and restarts when the registry's leader changes.
func jobsInTime(f *facts) history.Result {
	if res := f.handed(); res.Verdict == history.Fail {
		return res
	}
	judged, position := 0, 0
	// from is the start of the leader's wait for the next job. leader is "" if the leader or that start is unknown.
	from, leader := time.Duration(0), ""
	for i := range f.h.Events {
		e := &f.h.Events[i]
		switch b := e.Event.(type) {
		case raftlog.Leads:
			if b.Group != r.Registry {
				continue
			}
			if f.due(from, e.At, leader) {
				return history.Refuted(nil, "no training job started between %s and %s, although no fault was active",
					judging.Seconds(from), judging.Seconds(e.At))
			}
			from, leader = e.At, e.Node
		case r.Recorded:
			if b.Position != position+1 {
				continue // another member has already emitted this event
			}
			position++
			switch {
			case b.Proof != nil:
				if from = e.At; b.Job.Offered != "" {
					leader = ""
				}
			case b.What == "begun":
				if f.due(from, e.At, leader) {
					return history.Refuted(nil,
						"training job %d started at %s, %s after the previous job, although no fault was active",
						b.Job.Number, judging.Seconds(e.At), judging.Seconds(e.At-from))
				}
				if e.At >= from+r.JobEvery {
					judged++
				}
				from = f.h.End
			}
		}
	}
	if f.due(from, f.h.End, leader) {
		return history.Refuted(nil, "no training job started after %s, although no fault was active",
			judging.Seconds(from))
	}
	return judging.EnoughFaultFree(f.h, history.Passed("%s started on schedule", plural.Count(judged, "training job")),
		judged, 1, "training jobs started on schedule")
}

// due reports whether a training job was overdue at the end of the interval [from, to]. The registry's leader started
// its r.JobEvery timer at the start of that interval. due returns false if the leader is unknown, if the logs may have
// had too few events for a job, or if a fault may have delayed the job.
func (f *facts) due(from, to time.Duration, leader string) bool {
	at := from + r.JobEvery
	if len(f.h.Ops) < learnable || f.h.Ops[learnable-1].Return > at {
		return false
	}
	faultFree := judging.FaultFree{Of: judging.Harmful, Grace: f.settle - followed - soon}.Between(f.h, at-soon, at+soon)
	return to > at+soon && leader != "" && faultFree && !f.lame(from, at+soon, leader)
}

// lame reports whether a fault in the interval [from, to] may have disturbed the leader's timer. Any clock fault
// counts, and so does any fault that targets the leader.
func (f *facts) lame(from, to time.Duration, leader string) bool {
	return slices.ContainsFunc(f.h.Windows, func(w history.Window) bool {
		return w.Start < to && w.End > from && (judging.SkewsClocks.Has(w.Kind) || slices.Contains(w.Nodes, leader) || slices.Contains(w.Down, leader))
	})
}

// handed checks the reassignments of training jobs. Each reassignment must name a different trainer, and must follow a
// fault that could have made the previous trainer time out.
func (f *facts) handed() history.Result {
	var last nodes.ID
	for _, x := range f.records {
		before := last
		if x.What == "passed-on" && x.Job.Trainer == last {
			return history.Refuted(nil, "job %d was reassigned at %s to node %s, the same trainer that had timed out", x.Job.Number, judging.Seconds(x.at), last)
		}
		if x.Job != nil {
			last = x.Job.Trainer
		}
		if x.What == "passed-on" && !f.silenced(before, x.at) {
			return history.Refuted(nil, "job %d was reassigned to node %s at %s, although no fault was active", x.Job.Number, x.Job.Trainer, judging.Seconds(x.at))
		}
	}
	return history.Passed("training jobs were reassigned only during faults")
}

// silenced reports whether a fault may have kept the trainer's heartbeats from reaching the registry. It considers the
// faults that were active in the interval [at-f.settle, at].
func (f *facts) silenced(trainer nodes.ID, at time.Duration) bool {
	concerns := func(id string) bool { return nodes.ID(id) == trainer || core.Has(nodes.ID(id)) }
	hits := func(w history.Window) bool {
		return len(w.Nodes) == 0 || len(w.Cuts)+len(w.Hurts) > 0 || slices.ContainsFunc(slices.Concat(w.Nodes, w.Down), concerns)
	}
	return !judging.FaultFree{Of: judging.Harmful, Only: hits, Grace: f.settle}.Between(f.h, at, at)
}

func jobsReadRecentEvents(f *facts) history.Result {
	jobs := 0
	for _, x := range f.records {
		if x.What != "begun" || !f.faultFree(x.at, x.at) {
			continue
		}
		jobs++
		for i := range f.h.Ops {
			op := &f.h.Ops[i]
			out, ok := op.Out.(r.Taken)
			if !ok || op.Return > x.at-readAfter {
				continue
			}
			if last := x.Job.Positions[slices.Index(regions, op.Region)]; out.Position > last {
				return history.Refuted([]int{i}, "job %d started at %s and read the event log only up to position %d, so the job missed %s",
					x.Job.Number, judging.Seconds(x.at), last, describe(op))
			}
		}
	}
	if jobs == 0 {
		return history.Skipped("no training job started while no fault was active")
	}
	return history.Passed("%s read all previously acknowledged events", plural.Count(jobs, "training job"))
}

// unfinishedJobs describes each job that did not end in time after recovery, and each uploaded model that was not
// validated by the end of the run.
func (f *facts) unfinishedJobs() (all []string) {
	begun, ended := map[int]time.Duration{}, map[string]bool{}
	end := func(number int, at time.Duration) {
		from, began := begun[number]
		if began && at > max(soften.Deadline(f.h, from, jobIn), soften.Deadline(f.h, f.h.Healed, judging.Recovery)) {
			all = append(all, fmt.Sprintf("job %d, which started at %s, did not end in time", number, judging.Seconds(from)))
		}
		delete(begun, number)
	}
	for _, x := range f.records {
		if x.What == "begun" {
			begun[x.Job.Number] = x.at
		}
		if x.Proof != nil {
			end(x.Job.Number, x.at)
			ended[x.Job.Offered] = true
		}
	}
	for _, number := range slices.Sorted(maps.Keys(begun)) {
		end(number, f.h.End)
	}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if out, ok := op.Out.(r.Offered); ok && !ended[out.Model] && f.h.End > max(op.Return, f.h.Healed)+judging.Recovery {
			all = append(all, fmt.Sprintf("model %s, which was uploaded at %s, was not validated",
				out.Model, judging.Seconds(op.Return)))
		}
	}
	return all
}
