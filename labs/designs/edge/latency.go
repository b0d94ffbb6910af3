package edge

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	p "faultlab/nodes/designs/edge"
	"faultlab/nodes/replicated"
)

// This file judges latency and traffic. Retries hide many bugs from clients, but these checks reveal the cost of those
// retries.

const (
	settled      = 6 * time.Second // the bounds apply from this long after the last heal
	atPop        = 2 * time.Millisecond
	nextDoor     = 8 * time.Millisecond  // for a request that is forwarded to another PoP of the region
	atObject     = 15 * time.Millisecond // for a call, in addition to the round trip to the object's region
	atCore       = 260 * time.Millisecond
	releasedIn   = 700 * time.Millisecond
	movedIn      = 3 * time.Second
	besideFor    = 300 * time.Millisecond // a request this soon after a limit-exceeding program competes with it
	slowerMost   = 30 * time.Millisecond
	perOperation = 4  // budget of messages between nodes for each operation
	perPut       = 10 // additional messages for a put: a relay and one log entry
)

func latencyStatement() string {
	return fmt.Sprintf("From %s after the last fault, 98%% of the requests that an edge server can answer locally "+
		"take at most %s. 90%% of calls to stateful objects take at most one round trip plus %s. "+
		"90%% of key-value writes take at most %s. Nodes stay within a budget of messages per second. "+
		"A request to a fully loaded edge server takes at most %s. While no fault is active, "+
		"a deployment takes at most %s.", judging.Limit(settled), judging.Limit(atPop), judging.Limit(atObject),
		judging.Limit(atCore), judging.Limit(nextDoor), judging.Limit(releasedIn))
}

// perSecond returns the number of messages per second that nodes may exchange, in addition to those allowed for each
// operation.
func perSecond(t nodes.Topology) int {
	const other = 130 // messages per second for load reports and for the control nodes' checks that they keep up
	follows := int(time.Duration(len(p.Pops(t))) * time.Second / p.FollowEvery)
	return other + judging.Heartbeats(p.System(), t, p.Groups(t)) + 2*follows
}

// latency judges E9: the latencies and the message rate after the last fault. Each kind of request is judged
// separately, so that a frequent kind does not hide a rare one.
func latency(t nodes.Topology, f *facts) history.Result {
	of := func(class string, perMille int, within func(op *history.Op) time.Duration) checker.Calm {
		return checker.Calm{
			Class: class, Within: within, PerMille: perMille, AtLeast: 10, After: settled,
			Served: func(op *history.Op) bool { return op.Outcome != history.Unknown },
		}
	}
	local := of("local requests", 980, func(op *history.Op) time.Duration {
		in, invokes := op.In.(p.Invoke)
		if _, reads := op.In.(p.KVGet); reads || invokes && in.Tenant != runaway && begins(in, shouts) {
			return atPop
		}
		return 0
	})
	local.PerSecond, local.PerOperation = perSecond(t), perOperation
	local.Each = func(op *history.Op) int {
		if _, puts := op.In.(p.KVPut); puts {
			return perPut
		}
		return 0
	}
	calls := of("calls to objects", 900, func(op *history.Op) time.Duration {
		in, called := op.In.(p.Call)
		region := f.region(objectOf(op), op.Call)
		if !called || region == "" || in.Method != "add" && in.Method != "read" {
			return 0
		}
		return atObject + way(t, op.Region, region)
	})
	puts := of("writes to the store", 900, func(op *history.Op) time.Duration {
		in, _ := op.In.(p.Invoke)
		if _, puts := op.In.(p.KVPut); puts || begins(in, keeps) {
			return atCore
		}
		return 0
	})
	return checker.All{checker.Func(func(*history.History) history.Result { return f.inTime() }), local, calls, puts}.Check(f.h)
}

// isolated checks E18: programs that exceed their limits add at most slowerMost to the p99 latency of other tenants. It
// compares two groups of invocations. An invocation is in the first group if it started less than besideFor after such
// a program on the same PoP. Otherwise it is in the second group. Both groups contain only invocations that need no
// other node and ran while no fault was active.
func isolated(f *facts) history.Result {
	ran := map[string][]time.Duration{} // by PoP: when programs that exceed their limits were invoked
	for i := range f.h.Ops {
		if op := &f.h.Ops[i]; isStopped(op) {
			ran[op.Node] = append(ran[op.Node], op.Call)
		}
	}
	var beside, alone []time.Duration
	leaves := f.leaves()
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		in, _ := op.In.(p.Invoke)
		shouted := op.Outcome == history.OK && in.Tenant != runaway && begins(in, shouts)
		if !shouted || !f.faultFree(op) || left(leaves, op) {
			continue
		}
		if slices.ContainsFunc(ran[op.Node], func(at time.Duration) bool { return at <= op.Call && op.Call < at+besideFor }) {
			beside = append(beside, op.Return-op.Call)
		} else {
			alone = append(alone, op.Return-op.Call)
		}
	}
	if min(len(beside), len(alone)) < 10 {
		return history.Skipped(
			"while no fault was active, %s shared a server with a runaway program and %d did not; 10 of each are needed",
			plural.Count(len(beside), "request"), len(alone))
	}
	a, b := p99(alone), p99(beside)
	verdict := history.Passed
	if b > a+slowerMost {
		verdict = func(format string, args ...any) history.Result { return history.Refuted(nil, format, args...) }
	}
	return verdict("the p99 latency was %s for requests that shared a server with a runaway program, and %s otherwise",
		judging.Seconds(b), judging.Seconds(a))
}

func p99(took []time.Duration) time.Duration {
	slices.Sort(took)
	return took[(len(took)*99+99)/100-1]
}

// inTime checks two latency limits. The constant releasedIn limits each deployment while no fault is active. The
// constant nextDoor limits each invocation at a fully loaded PoP in the final phase.
func (f *facts) inTime() history.Result {
	n, leaves := 0, f.leaves()
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		_, deploys := op.In.(p.Deploy)
		in, invokes := op.In.(p.Invoke)
		within := time.Duration(0)
		switch {
		case deploys && op.Phase != history.WarmUp && f.faultFree(op) && !left(leaves, op):
			within = releasedIn
		case invokes && op.Phase == history.Final && in.Tenant != runaway:
			within = nextDoor
		default:
			continue
		}
		if n++; op.Return-op.Call > within || op.Outcome == history.Unknown {
			return history.Refuted([]int{i}, "%s took %s, although no fault was active; the limit is %s",
				describe(op), judging.Seconds(op.Return-op.Call), judging.Seconds(within))
		}
	}
	return history.Passed("%d deployments and requests to fully loaded edge servers met their deadlines", n)
}

// ordersDone checks E13: while no fault is active, admin requests get a reply, and moves and drains complete.
func ordersDone(f *facts) history.Result {
	n := 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		in, moves := op.In.(p.Move)
		if administers(op) && op.Out == nil && f.free(op.Call, op.Return) && op.Return < f.h.End {
			return history.Refuted([]int{i}, "%s got no reply, although no fault was active", describe(op))
		}
		if _, leaves := op.Out.(replicated.NotYet); !moves || !leaves || !f.free(op.Call, op.Return+movedIn) || op.Return+movedIn > f.h.End {
			continue
		}
		n++
		if !slices.ContainsFunc(f.stays, func(s stay) bool {
			return s.object == in.Tenant+"/"+in.Object && s.region == in.To && s.at > op.Call && s.at < op.Return+movedIn
		}) {
			return history.Refuted([]int{i}, "%s had not brought the object to region %s within %s", describe(op), in.To, judging.Limit(movedIn))
		}
	}
	for _, w := range f.h.Windows {
		if judging.Administers.Has(w.Kind) && slices.Contains([]string{"move", "drain"}, w.Form) && w.End > w.Start+movedIn && f.free(w.Start, w.End) {
			if n++; !w.Took {
				return history.Refuted(nil, "ops:%s was requested at %s and did not complete, although no other fault was active",
					w.Form, judging.Seconds(w.Start))
			}
		}
	}
	return judging.EnoughFaultFree(f.h, history.Passed("%s completed", plural.Count(n, "admin request")),
		n, 1, "admin requests came while no fault was active")
}

// free reports whether the interval [from-f.settle, to] had no fault that can lose or delay messages. It always returns
// false if the parameter from lies in the first 2 s of the run.
func (f *facts) free(from, to time.Duration) bool {
	return from > 2*time.Second && judging.FaultFree{Of: judging.Harmful | judging.Reorders, Grace: f.settle}.Between(f.h, from, to)
}

// way returns the round-trip time between two regions, or 0 within one region.
func way(t nodes.Topology, a, b string) time.Duration {
	if a == b {
		return 0
	}
	return t.RoundTrip(nodes.Member{Region: a}, nodes.Member{Region: b})
}
