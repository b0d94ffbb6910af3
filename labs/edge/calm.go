package edge

import (
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	p "faultlab/nodes/edge"
	"faultlab/nodes/replicated"
)

// This file judges what clients see nothing of but time: retries heal much that is lost, done again for ever, or never done.

const (
	calmAfter    = 6 * time.Second // since the last heal
	atPop        = 2 * time.Millisecond
	nextDoor     = 8 * time.Millisecond
	atObject     = 15 * time.Millisecond // beyond the way to its region
	atCore       = 260 * time.Millisecond
	releasedIn   = 700 * time.Millisecond
	movedIn      = 3 * time.Second
	perSecond    = 350 // messages between nodes: heartbeats, and what PoPs ask of core
	perOperation = 4
)

// prompt judges E9, for each kind of request by itself, so that a frequent one does not hide a rare one.
func prompt(t nodes.Topology, f *facts) checker.Checker {
	of := func(class string, perMille int, within func(op *history.Op) time.Duration) checker.Checker {
		return checker.Calm{
			Class: class, Within: within, PerMille: perMille, AtLeast: 10, After: calmAfter, PerSecond: perSecond, PerOperation: perOperation,
			Served: func(op *history.Op) bool { return op.Outcome != history.Unknown },
		}
	}
	return checker.All{
		checker.Func(func(*history.History) history.Result { return f.inTime() }),
		of("requests that a PoP answers by itself", 980, func(op *history.Op) time.Duration {
			in, invokes := op.In.(p.Invoke)
			if _, reads := op.In.(p.KVGet); reads || invokes && in.Tenant != runaway && begins(in, shouts) {
				return atPop
			}
			return 0
		}),
		of("calls to objects", 900, func(op *history.Op) time.Duration {
			in, called := op.In.(p.Call)
			region := f.region(objectOf(op), op.Call)
			if !called || region == "" || in.Method != "add" && in.Method != "read" {
				return 0
			}
			return atObject + way(t, op.Region, region)
		}),
		judging.Supplementary(of("requests that write", 900, func(op *history.Op) time.Duration {
			switch in := op.In.(type) {
			case p.KVPut:
				return atCore
			case p.Invoke:
				if begins(in, keeps) {
					return atCore
				}
			}
			return 0
		})),
	}
}

// inTime judges what is too rare for shares of a thousand: deployments with nothing wrong, and the rush in the end.
func (f *facts) inTime() history.Result {
	n, leaves := 0, f.leaves()
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		_, deploys := op.In.(p.Deploy)
		in, invokes := op.In.(p.Invoke)
		within := time.Duration(0)
		switch {
		case deploys && op.Phase != history.WarmUp && f.quiet(op) && !left(leaves, op):
			within = releasedIn
		case invokes && op.Phase == history.Final && in.Tenant != runaway:
			within = nextDoor
		default:
			continue
		}
		if n++; len(f.h.Stalls) == 0 && (op.Return-op.Call > within || op.Outcome == history.Unknown) {
			return history.Refuted([]int{i}, "nothing was wrong, and %s waited %s for %s, where %s is promised", op.Client, op.Return-op.Call, op.Node, within)
		}
	}
	return history.Passed("%d deployments and requests in a rush were in time", n)
}

// ordersDone wants objects to move, and operations to be done, where nothing is in their way.
func ordersDone(f *facts) history.Result {
	n := 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		in, moves := op.In.(p.Move)
		if administers(op) && op.Out == nil && f.free(op.Call, op.Return) && op.Return < f.h.End {
			return history.Refuted([]int{i}, "%s asked for %+v with nothing wrong, and was not answered", op.Client, op.In)
		}
		if _, leaves := op.Out.(replicated.NotYet); !moves || !leaves || !f.free(op.Call, op.Return+movedIn) || op.Return+movedIn > f.h.End {
			continue
		}
		n++
		if !slices.ContainsFunc(f.moves, func(m move) bool {
			return m.object == in.Tenant+"/"+in.Object && m.region == in.To && m.to > op.Call && m.to < op.Return+movedIn
		}) {
			return history.Refuted([]int{i}, "%s was to move to region %s, and was not there %s later", in.Object, in.To, movedIn)
		}
	}
	for _, w := range f.h.Windows {
		if w.Kind == "ops" && slices.Contains([]string{"move", "drain"}, w.Form) && w.End > w.Start+movedIn && f.free(w.Start, w.End) {
			if n++; !w.Took {
				return history.Refuted(nil, "%s was asked for at %.3f s, and never done: %s", w.Form, w.Start.Seconds(), w.Why)
			}
		}
	}
	return judging.EnoughFaultFree(f.h, history.Passed("%d orders were done", n), n, 1, "orders came with nothing wrong")
}

// free reports whether no fault lost or delayed messages between from and to, or shortly before.
func (f *facts) free(from, to time.Duration) bool {
	if judging.Reordered(f.h, from-unharmedFor, to) {
		return false
	}
	return from > 2*time.Second && !slices.ContainsFunc(labs.Harmful(f.h.Windows), func(w history.Window) bool { return w.Start <= to && w.End+unharmedFor >= from })
}

// way is the round trip between two regions.
func way(t nodes.Topology, a, b string) time.Duration {
	if a == b {
		return 0
	}
	return t.RoundTrip(nodes.Member{Region: a}, nodes.Member{Region: b})
}
