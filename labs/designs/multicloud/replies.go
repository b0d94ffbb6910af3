package multicloud

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	p "faultlab/nodes/designs/multicloud"
	"faultlab/nodes/replicated"
)

// This file compares the replies that clients got with the log.

// wrongReply is like [judging.WrongReply]. If op is a Get, the message also names the requested resource.
func wrongReply(op *history.Op, format string, args ...any) history.Result {
	if get, is := op.In.(p.Get); is {
		format = "for resource " + get.Resource + " " + format
	}
	return judging.WrongReply(op, format, args...)
}

func repliesMatchLog(f *facts) history.Result {
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		switch out := op.Out.(type) {
		case replicated.Refused:
			if !f.lackedRoom(op, out.Why) {
				return wrongReply(op, "was rejected with %q, although it fit within the quotas and the spending limit",
					out.Why)
			}
		case p.Owes:
			bill := [3]int{out.AWS, out.Azure, out.GCP}
			if all := f.owedIn(op); out.Limit != p.Limit || !slices.Contains(all, bill) {
				return wrongReply(op, "showed costs of %d (aws), %d (azure) and %d (gcp) with a limit of %d, "+
					"but the Raft log has %d, %d and %d with a limit of %d",
					bill[0], bill[1], bill[2], out.Limit, all[0][0], all[0][1], all[0][2], p.Limit)
			}
		case p.Is:
			if out.AgeMs > 0 && !f.wasTrue(op, out) {
				return wrongReply(op, "returned %s marked as %s old, but that state had been outdated for longer",
					describe(out), seconds(time.Duration(out.AgeMs)*time.Millisecond))
			}
			if out.AgeMs == 0 && out.State != "deleted" && !f.stateAgrees(op, out) {
				return wrongReply(op, "returned the state %q in %s, which contradicts the Raft log",
					out.State, cmp.Or(out.Cloud, "no cloud"))
			}
		}
	}
	return f.exactlyLinearizable()
}

// exactlyLinearizable checks linearizability of the history, after adding one operation for each generation that the
// control plane started without a client's request. An added operation may take effect at any time before a control
// node first reported its generation.
func (f *facts) exactlyLinearizable() history.Result {
	later := *f.h
	later.Ops = slices.Clone(f.h.Ops)
	made := map[string]string{}
	for _, e := range f.log {
		if e.What == p.LogCreated {
			made[e.ID] = fmt.Sprint("r", e.Key.Resource)
		}
		if e.automatic() {
			op := history.Op{Index: len(later.Ops), Client: "the log", In: e.Key, Out: e.Key, Return: e.at, Outcome: history.OK}
			later.Ops = append(later.Ops, op)
		}
	}
	r := checker.Linearizable[resource]{Model: model(true), View: view(made), AtLeast: 100}.Check(&later)
	r.Ops = slices.DeleteFunc(r.Ops, func(i int) bool { return i >= len(f.h.Ops) })
	return r
}

// stateAgrees reports whether the State field in the reply to a Get agrees with the log. The state "ready" is valid
// only if the resource became ready in the cloud that the reply names. The state "making" is invalid if the
// generation's instance was ready and alive throughout the Get.
func (f *facts) stateAgrees(op *history.Op, is p.Is) bool {
	key := p.Key{Resource: p.KeyOf(op.In.(p.Get).Resource).Resource, Generation: is.Generation}
	ready := f.ready[key.Resource]
	if is.State == "ready" {
		return slices.ContainsFunc(ready, func(e entry) bool { return e.Cloud == is.Cloud && e.at <= op.Return })
	}
	return !slices.ContainsFunc(ready, func(e entry) bool { return e.Key == key && e.at < op.Call }) ||
		!slices.ContainsFunc(f.lives, func(l life) bool { return l.key == key && l.to > op.Return })
}

// wasTrue reports whether the reply to a stale read is consistent with its reported age. The reply must match a state
// that the log had within that age, plus a margin for slow clocks. wasTrue accepts any reply if a fault may have
// delayed replication to the node.
func (f *facts) wasTrue(op *history.Op, is p.Is) bool {
	since := op.Return - time.Duration(is.AgeMs)*12/10*time.Millisecond - time.Second // the node's clock may be slow
	delays := judging.FaultFree{
		Of:   judging.Degrades | judging.Reorders | judging.LosesData, // a node may learn of an entry long after its commit
		Only: func(w history.Window) bool { return w.Kind != "wipe" },
	}
	if !delays.Between(f.h, since-rested, op.Return) {
		return true
	}
	number, was := p.KeyOf(op.In.(p.Get).Resource).Resource, true
	for i := range f.log {
		e := &f.log[i]
		if e.at > op.Return {
			break
		}
		if e.Key.Resource != number || e.What != p.LogPlaced && e.What != p.LogDeleted {
			continue
		}
		same := is.State == "deleted"
		if e.What == p.LogPlaced {
			same = !same && is.Generation == e.Key.Generation && is.Size == e.Size
		}
		was = same || was && e.at > since
	}
	return was
}

// lackedRoom reports whether the rejection of op for the given reason was justified. It checks only WhyQuota and
// WhyLimit, and returns true for any other reason.
//
// While no fault is active, WhyQuota is justified for a Create that permits any cloud only if aws and gcp are full.
// azure need not be full, because lost replies can make its API appear to be down.
func (f *facts) lackedRoom(op *history.Op, why string) bool {
	create, creates := op.In.(p.Create)
	switch why {
	case p.WhyQuota:
		full := func(cloud string) bool { return f.crowded(cloud, op.Call-rested, op.Return) }
		anywhere := creates && create.Where == "any"
		return !anywhere || !f.faultFree(op.Call-2*rested, op.Return) || full("aws") && full("gcp")
	case p.WhyLimit:
		update, _ := op.In.(p.Update)
		highest := 0
		for _, cloud := range p.Clouds {
			if !creates || create.Where == "any" || create.Where == cloud {
				highest = max(highest, p.Price(cloud, "machine", max(create.Size, update.Size)))
			}
		}
		return slices.ContainsFunc(f.owedIn(op), func(o [3]int) bool { return o[0]+o[1]+o[2]+highest > p.Limit-p.Reserve })
	}
	return true
}

// owed returns the history of the cost per cloud. Element 0 is the cost before the first log entry, and element i+1 is
// the cost after log[i]. The cost includes every instance that may be alive.
func owed(log []entry) [][3]int {
	total := [3]int{}
	all := [][3]int{total}
	placed := map[p.Key]*entry{}
	for i := range log {
		e := &log[i]
		switch e.What {
		case p.LogPlaced:
			placed[e.Key] = e
			total[slices.Index(p.Clouds, e.Cloud)] += p.Price(e.Cloud, e.Kind, e.Size)
		case p.LogGone:
			if x := placed[e.Key]; x != nil {
				total[slices.Index(p.Clouds, x.Cloud)] -= p.Price(x.Cloud, x.Kind, x.Size)
			}
		}
		all = append(all, total)
	}
	return all
}

// owedIn returns every value that the cost per cloud had while op was in progress, according to the log.
func (f *facts) owedIn(op *history.Op) [][3]int {
	const reported = 50 * time.Millisecond // the lab learns of an entry within this time
	by := func(at time.Duration) int {
		n, _ := slices.BinarySearchFunc(f.log, at, func(e entry, at time.Duration) int { return cmp.Compare(e.at, at) })
		return n
	}
	return f.owed[by(op.Call-reported) : by(op.Return+reported)+1]
}
