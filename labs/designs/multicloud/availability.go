package multicloud

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/standard"
	"faultlab/nemesis"
	"faultlab/nodes"
	p "faultlab/nodes/designs/multicloud"
	"faultlab/nodes/raftlog"
)

const (
	evacuated = 8 * time.Second             // the time within which a cloud must be evacuated
	noticed   = p.SilentAfter + time.Second // time after an API goes down until placement must avoid that cloud
	inFlight  = time.Second                 // time for a request to reach the log, and then all control nodes
)

var (
	hasOutage = labs.Lacks("this run has no ops:outage", func(f nemesis.Fault) bool { return f.Is("ops:outage") })
	// A generated fault names the role, and a plan names the nodes.
	losesMajority = labs.Lacks("no fault of this run kills exactly two control nodes", func(f nemesis.Fault) bool {
		return f.Kind == "kill" && (f.Role == most.Role || len(f.Nodes) == 2 && !slices.ContainsFunc(f.Nodes, p.IsCloud))
	})
)

func takesCloud(f nemesis.Fault) bool { return f.Is("partition:region") || f.Is("kill:region") }

// alone returns a Guarantee.Exercised function that requires a fault to be the only active fault for the duration d.
// The predicate argument selects the fault. The string argument names the fault in the message for a run without such a
// fault.
func alone(what string, d time.Duration, is func(nemesis.Fault) bool) func(nemesis.Schedule) string {
	why := fmt.Sprintf("this run has no %s that lasts %s without another fault", what, judging.Limit(d))
	return func(s nemesis.Schedule) string {
		return labs.Lacks(why, func(f nemesis.Fault) bool {
			apart := func(o nemesis.Fault) bool { return o.Step == nil && (o.At >= f.At+d || o.At+o.For <= f.At-grace) }
			return is(f) && f.For >= d && (f.Step != nil || len(slices.DeleteFunc(slices.Clone(s), apart)) == 1)
		})(s)
	}
}

// availability returns the guarantees of availability and recovery. A4 and A6 have Inside set, so their checkers use
// the nodes' events. The clients' reads are too sparse to show when each machine moved to another cloud.
func availability(t nodes.Topology, known *labs.Facts[*facts]) []labs.Guarantee {
	requests := standard.Requests{Name: "requests", Writes: writeKinds, Deadline: deadline, AtLeast: 15}
	gets := requests
	gets.Name = "gets"
	failover := judging.Failover(t)
	moved := failover + max(p.SilentAfter, p.LostAfter) + 4*time.Second
	const least = 3 * time.Second
	return []labs.Guarantee{
		standard.Outage{
			ID: "A1", Name: "available-without-a-cloud", Requests: requests, Covers: standard.Outside, Settle: failover, Least: least,
			Grace: judging.Failover(t),
			Statement: "From " + judging.Limit(failover) + " after a cloud fails with its control node, 99% of requests in the " +
				"other clouds are answered, with no gap over 2 s.",
			Exercised: labs.Lacks("no fault of this run takes down a cloud with its control node", takesCloud),
			Scope:     func(h *history.History, f checker.Faults) (string, bool) { return lostCloud(h.Members, f.All()) },
		}.Guarantee(),
		standard.Outage{
			ID: "A2", Name: "available-without-an-interface", Requests: requests, Least: least, Exercised: hasOutage,
			Grace:     judging.Failover(t),
			Statement: "While a provider's API is down, 99% of requests are answered, with no gap over 2 s.",
			Scope: func(_ *history.History, f checker.Faults) (string, bool) {
				return "", len(labs.Harmful(f.All())) == 0 && slices.ContainsFunc(f.Active, isOutage)
			},
		}.Guarantee(),
		withoutMajority(gets, least),
		{
			ID: "A4", Name: "evacuates", Inside: true, Timed: true,
			Statement: fmt.Sprintf("Within %s of a request to evacuate a cloud, machines not pinned to it run "+
				"elsewhere, unless the spending limit, a quota or another fault prevents that.",
				judging.Limit(evacuated)),
			Exercised: alone("evacuation", evacuated, func(f nemesis.Fault) bool { return f.Is("ops:evacuate") }),
			Checker: known.Judge(func(f *facts) history.Result {
				return f.leave(evacuated, func(w history.Window) (string, bool) { return judging.List(w.Nodes), w.Form == "evacuate" })
			}),
		}, {
			ID: "A6", Name: "fails-over", Inside: true, Timed: true,
			Statement: fmt.Sprintf("Within %s of a cloud's failure, machines not pinned to that cloud run elsewhere, "+
				"unless the spending limit, a quota or another fault prevents that.", judging.Limit(moved)),
			Exercised: alone("failure of a cloud", moved, takesCloud),
			Checker: known.Judge(func(f *facts) history.Result {
				return f.leave(moved, func(w history.Window) (string, bool) { return lostCloud(f.h.Members, []history.Window{w}) })
			}),
		},
		standard.Recovery{Requests: requests, Unfinished: stuck}.Guarantee(),
	}
}

// withoutMajority returns guarantee A3: while two control nodes are down, the third answers its clients' reads. A3
// covers a resource only if its Create was acknowledged before the fault, by a margin of at least inFlight.
func withoutMajority(gets standard.Requests, least time.Duration) labs.Guarantee {
	created := &labs.Facts[map[string]time.Duration]{Of: func(h *history.History) map[string]time.Duration {
		at := map[string]time.Duration{}
		for i := range slices.Backward(h.Ops) {
			if out, ok := h.Ops[i].Out.(p.Accepted); ok {
				at[out.Resource] = h.Ops[i].Return
			}
		}
		return at
	}}
	return standard.Outage{
		ID: "A3", Name: "available-without-majority", Requests: gets, Least: least, Exercised: losesMajority,
		Statement: fmt.Sprintf("While two of the three control nodes are down, the third answers 99%% of its "+
			"clients' reads of resources created at least %s before the outage.", judging.Limit(inFlight)),
		Scope: func(h *history.History, f checker.Faults) (string, bool) {
			if faults := labs.Harmful(f.All()); len(faults) == 1 && len(labs.Harmful(f.Active)) == 1 {
				return lastControl(h.Members, faults[0])
			}
			return "", false
		},
		Covers: func(h *history.History, op *history.Op, region string, f checker.Faults) bool {
			in, _ := op.In.(p.Get)
			at, exists := created.In(h)[in.Resource]
			return exists && op.Region == region && at <= labs.Harmful(f.Active)[0].Start-inFlight
		},
	}.Guarantee()
}

func isOutage(w history.Window) bool { return w.Form == "outage" }

// lostCloud returns the cloud that is unavailable during the given fault windows. ok is true only if the windows
// contain exactly one harmful fault. That fault must isolate the cloud, or take down both its provider and its control
// node.
func lostCloud(members []history.Member, windows []history.Window) (cloud string, ok bool) {
	faults := labs.Harmful(windows)
	if len(faults) != 1 {
		return "", false
	}
	if cloud, cut := labs.CutOff(members, faults[0]); cut {
		return cloud, true
	}
	for _, cloud := range p.Clouds {
		differs := func(m history.Member) bool { return (m.Region == cloud) != slices.Contains(faults[0].Down, m.ID) }
		if !slices.ContainsFunc(members, differs) {
			return cloud, true
		}
	}
	return "", false
}

// lastControl returns the cloud of the control node that stays up during the fault w. ok is false unless w takes down
// the other two control nodes and no other node.
func lastControl(members []history.Member, w history.Window) (cloud string, ok bool) {
	left := slices.DeleteFunc(slices.Clone(members), func(m history.Member) bool {
		return p.IsCloud(nodes.ID(m.ID)) || slices.Contains(w.Down, m.ID)
	})
	if len(left) != 1 || len(w.Down) != 2 {
		return "", false
	}
	return left[0].Region, true
}

// leave checks that machines are replaced in another cloud after their cloud fails or is evacuated. The duration
// argument is the time limit, and cloudOf returns the cloud that a fault affects. A machine is exempt if it is pinned
// to its cloud, or if the spending limit or a quota prevents the move. leave ignores faults that overlap another fault.
func (f *facts) leave(within time.Duration, cloudOf func(history.Window) (string, bool)) history.Result {
	moved := 0
	for _, w := range f.h.Windows {
		due := w.Start + within
		cloud, ok := cloudOf(w)
		if !ok || !w.Took || w.End < due || len(f.faults(w.Start-grace, due)) > 1 {
			continue
		}
		left, movable := map[uint64]p.Key{}, map[uint64]bool{}
		for _, e := range f.log {
			n := e.Key.Resource
			switch {
			case e.at > due:
			case e.What == p.LogPlaced:
				movable[n] = e.Where == "any" && e.Kind == "machine"
			case e.What == p.LogReady && e.Cloud == cloud && e.at < w.Start && movable[n]:
				left[n] = e.Key
			case e.What == p.LogReady, e.What == p.LogDeleted, e.What == p.LogShort && e.at > w.Start:
				if _, was := left[n]; was && e.at > w.Start {
					moved++
				}
				delete(left, n)
			}
		}
		for _, l := range f.lives { // an instance that died before the fault does not have to move
			if l.to < w.Start && left[l.key.Resource] == l.key {
				delete(left, l.key.Resource)
			}
		}
		if len(left) > 0 {
			k := left[slices.Min(slices.Collect(maps.Keys(left)))]
			return history.Refuted(nil, "instance %v had to leave cloud %s at %s, but had no replacement by %s",
				k, cloud, seconds(w.Start), seconds(due))
		}
	}
	if moved == 0 {
		return history.Skipped("no machine had to leave a cloud while no other fault was active")
	}
	return history.Passed(
		"%s moved to another cloud in time, or could not move because of a quota or the spending limit",
		plural.Count(moved, "machine"))
}

func avoidsSilentAPI(f *facts) history.Result {
	judged := 0
	for _, w := range f.h.Windows {
		endsIt := func(o history.Window) bool { return isOutage(o) && o.Nodes[0] == w.Nodes[0] && o.End < w.End }
		if !isOutage(w) || !w.Took || slices.ContainsFunc(f.faults(w.Start, w.End), endsIt) { // overlapping outages end together
			continue
		}
		if len(labs.Harmful(f.faults(w.Start-grace, w.End))) > 0 {
			continue
		}
		judged++
		cloud, due := w.Nodes[0], f.noticedBy(w)
		for _, e := range f.log {
			if placed := e.What == p.LogPlaced && e.Where == "any" && e.Cloud == cloud; placed && e.at > due && e.at < w.End {
				return history.Refuted(nil, "instance %v was placed in %s at %s, although that cloud's API had been down since %s",
					e.Key, cloud, seconds(e.at), seconds(w.Start))
			}
		}
		for at := w.Start + working; at < w.End; at += time.Second {
			if f.runs(cloud, at-working, at) && !f.gaveWork(cloud, at) {
				return history.Refuted(nil, "the machines in %s got no work from %s to %s, although only that cloud's API was down",
					cloud, seconds(at-working), seconds(at))
			}
		}
	}
	r := history.Passed("new resources avoided the affected provider during %s", plural.Count(judged, "API outage"))
	return judging.EnoughInFault(r, judged, 1, "API outages occurred while no other fault was active")
}

// noticedBy returns the time by which a leader must have logged an outage. An election before that time restarts the
// timeout, because a new leader knows only the outages in the log.
func (f *facts) noticedBy(outage history.Window) time.Duration {
	due := outage.Start + noticed
	for _, e := range f.h.Events {
		if _, won := e.Event.(raftlog.Leads); won && e.At < due {
			due = max(due, e.At+noticed)
		}
	}
	return due
}

// A staleRead is a Get that was answered while two control nodes were down.
type staleRead struct {
	*history.Op
	age  time.Duration
	loss history.Window
}

// majorityLosses returns the windows in which exactly two control nodes were down.
func majorityLosses(h *history.History) []history.Window {
	return slices.DeleteFunc(slices.Clone(h.Windows), func(w history.Window) bool {
		_, lost := lastControl(h.Members, w)
		return !w.Took || !lost
	})
}

func staleReads(h *history.History) (all []staleRead) {
	for _, w := range majorityLosses(h) {
		w = w.Surely()
		for i := range h.Ops {
			op := &h.Ops[i]
			if is, told := op.Out.(p.Is); told && op.Call >= w.Start+inFlight && op.Return <= w.End {
				all = append(all, staleRead{op, time.Duration(is.AgeMs) * time.Millisecond, w})
			}
		}
	}
	return all
}

func (r staleRead) wrongAge() history.Result {
	return wrongReply(r.Op, "reported its data as only %s old, but two control nodes had been down since %s",
		seconds(r.age), seconds(r.loss.Start))
}

func staleReadsShowAge(h *history.History) history.Result {
	reads := staleReads(h)
	for _, r := range reads {
		if r.age < (r.Call-r.loss.Start)*8/10-400*time.Millisecond { // the node's clock may be slow, and it counts in ticks
			return r.wrongAge()
		}
	}
	r := history.Passed("%s served without a Raft majority reported how stale the data was",
		plural.Count(len(reads), "read"))
	return judging.EnoughInFault(r, len(reads), 5, "reads were answered without a Raft majority")
}

func haltsWithoutMajority(f *facts) history.Result {
	for _, r := range staleReads(f.h) {
		// The node's clock may be fast, and its last entry may precede the fault.
		if r.age > (r.Return-r.loss.Start)*12/10+grace && len(f.faults(r.loss.Start-rested, r.loss.End)) == 1 {
			return r.wrongAge()
		}
	}
	losses := majorityLosses(f.h)
	for _, w := range losses {
		for _, e := range f.log {
			if len(e.Singles) > 0 && e.at > w.Start+inFlight && e.at < w.Surely().End {
				return history.Refuted(nil, "instance %v was given work at %s, while two control nodes were down",
					e.Singles[0], seconds(e.at))
			}
		}
	}
	r := history.Passed("no singleton resource was given work during %s of the Raft majority",
		plural.Count(len(losses), "loss"))
	return judging.EnoughInFault(r, len(losses), 1, "faults took down two control nodes")
}

// stuck returns a description of each resource that clients saw in the state "making" for longer than judging.Recovery,
// with an unchanged generation and cloud. It considers only reads that start at least judging.Recovery after the last
// heal. A resource that waits for quota is not reported, because it has no cloud or gets a new generation at each
// attempt.
func stuck(h *history.History) (all []string) {
	type making struct {
		resource string
		p.Is
	}
	first, named := map[making]time.Duration{}, map[string]bool{}
	for i := range h.Ops {
		op := &h.Ops[i]
		is, _ := op.Out.(p.Is)
		if op.Call < h.Healed+judging.Recovery || is.State != "making" || is.Cloud == "" || is.AgeMs > 0 {
			continue
		}
		x := making{op.In.(p.Get).Resource, is}
		if since, seen := first[x]; !seen {
			first[x] = op.Return
		} else if op.Call > since+judging.Recovery && !named[x.resource] {
			named[x.resource] = true
			all = append(all, fmt.Sprintf("resource %s was being created in %s from %s to %s", x.resource, is.Cloud, seconds(since), seconds(op.Call)))
		}
	}
	return all
}

// writeKinds classifies the writes that must succeed for the system to count as available. It returns the name of op's
// class, or nil if op is not such a write. It returns nil for a rejected Create, because the spending limit and the
// quotas can rule out every Create when there are many clients or a cloud has failed.
func writeKinds(op *history.Op) []string {
	switch in := op.In.(type) {
	case p.Create:
		if op.Outcome != history.Failed {
			return []string{"Create requests"}
		}
	case p.Delete:
		if !slices.Contains(nobodys, in.Resource) {
			return []string{"Delete requests"}
		}
	}
	return nil
}
