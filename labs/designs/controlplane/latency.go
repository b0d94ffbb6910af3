package controlplane

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	p "faultlab/nodes/designs/controlplane"
)

// Upper bounds that apply while no fault is active. Each is about 1.5 times the measured value.
const (
	lookWithin  = 2 * time.Millisecond  // a controller answers from memory
	callWithin  = 4 * time.Millisecond  // a machine forwards the call
	readWithin  = 5 * time.Millisecond  // a machine or a controller contacts others first
	writeWithin = 7 * time.Millisecond  // two machines or two controllers sync their disks
	farWithin   = 15 * time.Millisecond // in addition to the round trip to another region

	messagesPerRequest = 3

	appliedWithin = 500 * time.Millisecond                                          // all machines apply a new plan
	doneWithin    = p.StartsWithin + p.CopyAfter + 3*p.Grace + 200*time.Millisecond // all machines match the plan

	waited      = 20 * time.Millisecond // a call that takes longer has waited for a machine that is down
	avoidsAfter = time.Second           // by then every gateway has sent a call to a machine that is down
)

// latency returns the checks of latency and message budgets.
func latency(t nodes.Topology, known *labs.Facts[*facts]) []labs.Guarantee {
	l := layoutOf(t)
	idle := idleMessages(t)
	return []labs.Guarantee{
		{
			ID: "A6", Name: "prompt", Inside: true, Timed: true,
			Statement: fmt.Sprintf("While no fault is active, all machines of a region accept a new placement plan "+
				"within %s. Their replicas and volumes match the plan within %s.",
				judging.Limit(appliedWithin), judging.Limit(doneWithin)),
			Checker: known.Judge(prompt),
		}, {
			ID: "A8", Name: "quick", Timed: true,
			Statement: fmt.Sprintf("From %s after the last fault, 99%% of requests meet their latency bound. "+
				"The bound is at most %s within a region, and one round trip plus %s across regions. "+
				"Nodes exchange at most %d messages per second, plus %d per request.",
				judging.Limit(judging.Recovery), judging.Limit(writeWithin), judging.Limit(farWithin), idle, messagesPerRequest),
			Checker: checker.Func(func(h *history.History) history.Result {
				return checker.Calm{
					Class: "requests", Within: l.budget, PerSecond: idle, PerOperation: messagesPerRequest,
					Served: func(op *history.Op) bool { _, wants := op.In.(p.Want); return wants || op.Outcome == history.OK },
					After:  max(judging.Recovery, wearEnds(h)-h.Healed),
				}.Check(h)
			}),
		}, {
			ID: "A9", Name: "moves-on", Timed: true, Exercised: downsMachine(2 * avoidsAfter),
			Statement: fmt.Sprintf("From %s after a machine goes down, at most 20%% of its region's calls to "+
				"high-priority services are delayed by waiting for that machine. This applies while the region has "+
				"no other fault.", judging.Limit(avoidsAfter)),
			Checker: known.Judge(movesOn),
		},
	}
}

// idleMessages returns the budget of messages per second that do not depend on requests.
func idleMessages(t nodes.Topology) int {
	perSecond := func(n int, every time.Duration) int { return int(time.Duration(n) * time.Second / every) }
	groups := len(t.Regions())
	machines := len(t.Members) - groups*inControl
	heartbeats := judging.Heartbeats(p.System(), t, p.Groups(t))
	reports := perSecond(machines*inControl, p.ReportEvery)
	summaries := perSecond(groups*(groups*inControl-1), p.SummaryEvery)
	return (heartbeats + reports + summaries) * 3 / 2 // the margin covers the plans that follow the load
}

// budget returns how long an operation may take, or 0 if it has no bound.
func (l *layout) budget(op *history.Op) time.Duration {
	if invalid(op.In) {
		return 0
	}
	switch in := op.In.(type) {
	case p.Fleet:
		return lookWithin
	case p.Read:
		if !slices.Contains(volumes, in.Volume) {
			return 0 // the volume does not exist, so the client tries all machines
		}
		return readWithin
	case p.Why:
		return readWithin
	case p.Store, p.Want:
		return writeWithin
	case p.Call:
		region, gold, _ := call(op)
		switch {
		case !gold:
			return 0 // an overflow region may serve a bronze call
		case region != op.Region:
			return farWithin + l.away(op.Region, region)
		}
		return callWithin
	}
	return 0
}

func movesOn(f *facts) history.Result {
	calls, late := 0, []int(nil)
	for _, o := range f.outages() {
		for i := range f.h.Ops {
			op := &f.h.Ops[i]
			_, gold, _ := call(op)
			during := op.Call >= o.from+avoidsAfter && op.Return <= o.to
			if !gold || !during || !local(op, o.region) || op.Outcome != history.OK {
				continue
			}
			// The client's own attempt at the dead machine is not the gateway's fault.
			if calls++; (op.Return-op.Call)%retryAfter > waited {
				late = append(late, i)
			}
		}
	}
	if checker.BelowShare(calls-len(late), calls, 800) {
		first := &f.h.Ops[late[0]]
		return history.Refuted(late[:min(5, len(late))],
			"%d of %s waited for a machine that was down; the first was sent by client %s at %s",
			len(late), plural.Count(calls, "call"), first.Client, seconds(first.Call))
	}
	r := history.Passed("%d of %s waited for a machine that was down", len(late), plural.Count(calls, "call"))
	return judging.EnoughInFault(r, calls, 50, "calls were made while one machine was down")
}

// slows reports whether a fault may delay a plan.
func slows(w history.Window) bool {
	return !judging.Administers.Has(w.Kind) || !slices.Contains([]string{"drain", "drill", "shadow", "snapshot"}, w.Form)
}

func prompt(f *facts) history.Result {
	applied := map[string]map[plan]time.Duration{} // by machine
	for i := range f.h.Events {
		e := &f.h.Events[i]
		if b, applies := e.Event.(p.Enacted); applies {
			if applied[e.Node] == nil {
				applied[e.Node] = map[plan]time.Duration{}
			}
			if _, known := applied[e.Node][plan{b.Service, b.Generation}]; !known {
				applied[e.Node][plan{b.Service, b.Generation}] = e.At
			}
		}
	}
	judged := 0
	for _, name := range sorted(f.plans) {
		for _, x := range f.plans[name][1:] {
			faults := f.faultsIn(x.region, x.at-judging.Recovery, min(x.until, x.at+doneWithin))
			if x.until < x.at+appliedWithin || slices.ContainsFunc(faults, slows) {
				continue
			}
			judged++
			if what := f.lateWork(x, applied); what != "" {
				return history.Refuted(nil,
					"placement plan %d of service %s was made at %s with no fault active, but %s",
					x.Generation, x.Service, seconds(x.at), what)
			}
		}
	}
	r := history.Passed("machines carried out %s in time", plural.Count(judged, "placement plan"))
	return judging.EnoughFaultFree(f.h, r, judged, plansLeast, "placement plans were made while no fault was active")
}

// lateWork returns a description of the first deadline that plan x missed, or "" if x met all deadlines. Machines must
// apply the plan within appliedWithin. Replicas and volumes must match the plan within doneWithin, unless a newer plan
// replaces it.
func (f *facts) lateWork(x planned, applied map[string]map[plan]time.Duration) string {
	due := x.at + doneWithin
	for _, id := range f.layout.Machines[x.region] {
		at, known := applied[string(id)][plan{x.Service, x.Generation}]
		planned := slices.Contains(x.Replicas, id)
		switch {
		case !known || at > x.at+appliedWithin:
			return fmt.Sprintf("machine %s had not applied the plan by %s", id, seconds(x.at+appliedWithin))
		case x.until < due:
		case planned && !f.wasReady(string(id), x.Service, due-p.StartsWithin*7/6, due): // a drill may restart the replica
			return fmt.Sprintf("machine %s had no ready replica at %s", id, seconds(due))
		case !planned && f.wasReady(string(id), x.Service, due, due):
			return fmt.Sprintf("machine %s still ran a replica at %s", id, seconds(due))
		}
	}
	for _, v := range x.Volumes {
		if v.From != "" && x.until > due {
			return fmt.Sprintf("volume %s was still moving at %s", v.Name, seconds(due))
		}
	}
	return ""
}
