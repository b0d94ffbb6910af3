package recommender

import (
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	"faultlab/nodes/raftlog"
	r "faultlab/nodes/recommender"
)

// This file judges what clients see little of: when jobs begin, how long requests take in calm, and what they cost.

const (
	every     = 15 * time.Second // from one model to the next
	learnable = 300              // requests, whose events are enough to learn from
	soon      = 1500 * time.Millisecond
)

// jobsInTime judges S10: by when models were trained, and who led the registry meanwhile.
func jobsInTime(f *facts) history.Result {
	if res := f.handed(); res.Verdict == history.Fail {
		return res
	}
	judged, position := 0, 0
	from, leader := time.Duration(0), "" // since when the leader counts, and who it is; "": nobody knows
	for i := range f.h.Events {
		e := &f.h.Events[i]
		switch b := e.Event.(type) {
		case raftlog.Leads:
			if b.Group != r.Registry {
				continue
			}
			if f.due(from, e.At, leader) {
				return history.Refuted(nil, "no job began in the %.3f s from %.3f s on, though nothing was wrong", (e.At - from).Seconds(), from.Seconds())
			}
			from, leader = e.At, e.Node
		case r.Recorded:
			if b.Position != position+1 {
				continue // another member has told of it
			}
			position++
			switch {
			case b.Proof != nil:
				if from = e.At; b.Job.Offered != "" {
					leader = ""
				}
			case b.What == "begun":
				early := e.At < from+every-100*time.Millisecond && leader != "" && b.Job.Offered == "" && !f.lame(from, e.At, leader)
				if early && !slices.ContainsFunc(f.h.Windows, func(w history.Window) bool { return w.Kind == "ops" && w.Form == "train" && w.Start < e.At }) {
					return history.Refuted(nil, "job %d began at %.3f s, and the one before had ended at %.3f s", b.Job.Number, e.At.Seconds(), from.Seconds())
				}
				if f.due(from, e.At, leader) {
					return history.Refuted(nil, "job %d began at %.3f s, %.3f s after the one before, though nothing was wrong", b.Job.Number, e.At.Seconds(), (e.At - from).Seconds())
				}
				if e.At >= from+every {
					judged++
				}
				from = f.h.End
			}
		}
	}
	if f.due(from, f.h.End, leader) {
		return history.Refuted(nil, "no job began after %.3f s, though nothing was wrong", from.Seconds())
	}
	return judging.EnoughFaultFree(f.h, history.Passed("%d jobs began when they were due", judged), judged, 1, "jobs began because they were due")
}

// due says that a job should have begun between two times.
func (f *facts) due(from, to time.Duration, leader string) bool {
	at := from + every
	if len(f.h.Ops) < learnable || f.h.Ops[learnable-1].Return > at {
		return false
	}
	return to > at+soon && leader != "" && f.calm(at-soon, at+soon, soon) && !f.lame(from, at+soon, leader)
}

// lame says that a leader may not have counted as it should.
func (f *facts) lame(from, to time.Duration, leader string) bool {
	return slices.ContainsFunc(f.h.Windows, func(w history.Window) bool {
		return w.Start < to && w.End > from && (w.Kind == "clock" || slices.Contains(w.Nodes, leader) || slices.Contains(w.Down, leader))
	})
}

// handed wants a job to change hands, and only where something was wrong.
func (f *facts) handed() history.Result {
	var last nodes.ID
	for _, x := range f.records {
		before := last
		if x.What == "passed-on" && x.Job.Trainer == last {
			return history.Refuted(nil, "job %d was taken from %s at %.3f s, and given to it again", x.Job.Number, last, x.at.Seconds())
		}
		if x.Job != nil {
			last = x.Job.Trainer
		}
		if x.What == "passed-on" && !f.silenced(before, x.at) {
			return history.Refuted(nil, "job %d was given to %s at %.3f s, though nothing was wrong", x.Job.Number, x.Job.Trainer, x.at.Seconds())
		}
	}
	return history.Passed("jobs changed hands where something was wrong")
}

// silenced says that a trainer may not have been heard shortly before some time: something was wrong, and not just with nodes that are
// neither it nor of the registry.
func (f *facts) silenced(trainer nodes.ID, at time.Duration) bool {
	others := *f.h
	others.Windows = slices.DeleteFunc(slices.Clone(f.h.Windows), func(w history.Window) bool {
		return len(w.Nodes) > 0 && len(w.Cuts)+len(w.Hurts) == 0 && !slices.ContainsFunc(slices.Concat(w.Nodes, w.Down), func(id string) bool {
			return nodes.ID(id) == trainer || core.Has(nodes.ID(id))
		})
	})
	return !(&facts{h: &others}).calm(at, at, 5*time.Second)
}

const (
	perSecond    = 450 // messages between members, in calm: heartbeats, what is asked of the registry, and a job now and then
	perOperation = 4   // and for each request of a client

	atOnce = 2 * time.Millisecond // to recommend
	logged = 5 * time.Millisecond // for an event
)

// prompt judges A4, for one kind of request at a time.
func prompt() checker.Checker {
	of := func(class string, is func(op *history.Op) bool, within time.Duration) checker.Checker {
		return checker.Calm{
			Class: class, Served: served, PerMille: 980, AtLeast: 30, PerSecond: perSecond, PerOperation: perOperation,
			Within: func(op *history.Op) time.Duration {
				if is(op) {
					return within
				}
				return 0
			},
		}
	}
	return checker.All{of("recommendations", recommends, atOnce), of("events", reports, logged)}
}
