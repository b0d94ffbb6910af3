package graph

import (
	"cmp"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	"faultlab/nodes/designs/graph"
	"faultlab/nodes/replicated"
)

// Latency budgets while no fault is active.
const (
	nearMost  = 30 * time.Millisecond  // a request within a region
	farMost   = 300 * time.Millisecond // a request to another region
	beginMost = 2 * time.Second        // a snapshot
	stepMost  = 250 * time.Millisecond // a step; starting and ending a job count as one step each
)

// limits holds the bounds that depend on the Raft knobs.
type limits struct {
	faultFree judging.FaultFree
	settle    time.Duration // the time after a fault until it no longer affects the next one
	regain    time.Duration // the time allowed after a node failure for a job to repeat the steps that it lost
}

func limitsOf(t nodes.Topology) limits {
	return limits{
		faultFree: judging.FaultFree{
			Of: judging.Any &^ judging.Repeats, Grace: judging.Elections(t, 5*time.Second), Rejoin: judging.Recovery,
		},
		settle: judging.Elections(t, 2*time.Second),
		regain: judging.Failover(t) + repeatedMost*stepMost,
	}
}

// latency checks B11: while no fault is active, requests, snapshots and jobs meet their latency budgets.
func (l limits) latency(f *facts) history.Result {
	requests, jobs := 0, 0
	var late []*history.Op
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if op.Phase == history.Final || !l.faultFree.During(f.h, op) {
			continue
		}
		if _, waits := op.Out.(replicated.NotYet); (op.Out == nil || waits) && f.queued(op) {
			continue
		}
		if op.Out == nil {
			return history.Refuted([]int{i}, "%s got no reply, although no fault was active", describe(op))
		}
		if _, runs := op.In.(graph.Run); runs {
			if waited := op.Return - max(op.Call, f.previousEnd(op)); waited > beginMost {
				return history.Refuted([]int{i}, "%s waited %s for its snapshot while no other job ran; the limit is %s",
					describe(op), judging.Seconds(waited), judging.Seconds(beginMost))
			}
		}
		if region, one := f.stays(op); one {
			requests++
			if took := op.Return - op.Call; took > farMost || took > nearMost && region == op.Region {
				late = append(late, op)
			}
		}
	}
	if checker.BelowShare(requests-len(late), requests, 980) {
		return history.Refuted([]int{late[0].Index}, "%d of %d single-shard requests were late while no fault was active; %s took %s",
			len(late), requests, describe(late[0]), judging.Seconds(late[0].Return-late[0].Call))
	}
	for _, j := range f.jobs {
		if j.ended == nil || j.ended.Attempt > 1 || !l.faultFree.Between(f.h, j.at, j.end) {
			continue
		}
		jobs++
		if limit := stepMost * time.Duration(j.ended.Step+2); j.end-j.at > limit {
			return history.Refuted(nil, "job j%d started at %s and took %s for %s; the limit is %s", j.Job, judging.Seconds(j.at),
				judging.Seconds(j.end-j.at), plural.Count(j.ended.Step, "step"), judging.Seconds(limit))
		}
	}
	r := history.Passed("%d of %d single-shard requests and %s met their latency bounds",
		requests-len(late), requests, plural.Count(jobs, "job"))
	r = judging.Enough(r, requests, 100, "single-shard requests were made while no fault was active")
	return judging.EnoughFaultFree(f.h, r, jobs, 1, "jobs ran while no fault was active")
}

// queued reports whether op is a Run request that was slow because it waited for earlier jobs. Such a request took
// longer than beginMost. While it waited, jobs ran one after another with gaps of at most beginMost. The wait is
// expected after a long outage, because a Run is acknowledged only when its job starts.
func (f *facts) queued(op *history.Op) bool {
	if _, runs := op.In.(graph.Run); !runs || op.Return-op.Call <= beginMost {
		return false
	}
	busyUntil := op.Call
	for _, j := range f.jobs {
		if j.at <= busyUntil+beginMost {
			busyUntil = max(busyUntil, cmp.Or(j.end, f.h.End))
		}
	}
	return op.Return <= busyUntil+beginMost
}

// previousEnd returns the end time of the job that ran directly before op's job. It returns 0 if there is no earlier
// job.
func (f *facts) previousEnd(op *history.Op) time.Duration {
	out, _ := op.Out.(graph.Running)
	if j := f.named(out.Job); j != nil && j.Job > 1 {
		return f.jobs[j.Job-2].end
	}
	return 0
}
