package workload

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/internal/soften"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// Progress configures the check that a healthy majority serves requests while a minority is faulty.
type Progress struct {
	Quorums        [][]string
	FailoverWithin time.Duration // 0 means RecoverWithin
	RecoverWithin  time.Duration
	Timeout        time.Duration            // of an operation
	Exited         func(history.Event) bool // reports whether the event says that a server ended by itself

	classOf   func(any) class
	members   []nodes.ID // a pass needs an outage of each of them
	limitName string     // the field of x-lab that FailoverWithin comes from
	// shortest is the length from which an outage is reported. Most generated faults are shorter than RecoverWithin, so by
	// default an outage of a third of that time is unknown if only the end of its fault ended it.
	shortest time.Duration
}

// LongestWait returns the length of a fault in which a majority that serves no request is certain to violate R3. Beyond
// the limit, a client may still wait for an earlier request, pause before the next one, and wait for that request too.
func (p Progress) LongestWait() time.Duration {
	return cmp.Or(p.FailoverWithin, p.RecoverWithin) + 3*p.Timeout + 2*time.Second
}

// AddProgress adds the guarantee R3 to a lab that Workload.Complete has completed, unless there are no quorums. members are
// those of the quorums that a fault may take down.
func (w Workload) AddProgress(lab *labs.Lab, p Progress, members []nodes.ID) {
	if len(p.Quorums) == 0 {
		return
	}
	p.classOf, p.members = w.definition.class, members
	p.limitName, p.shortest = "failover_within", p.FailoverWithin
	if p.FailoverWithin == 0 {
		p.FailoverWithin = p.RecoverWithin
		p.limitName, p.shortest = "recover_within", p.RecoverWithin/3
	}
	statement := fmt.Sprintf("While only a minority of each quorum is down or cut off, the other nodes serve reads and "+
		"writes within %s.", judging.Limit(p.FailoverWithin))
	demanded := lab.Internal.Demanded
	lab.Internal.Demanded = func(t nodes.Topology, d labs.Demands) []labs.Guarantee {
		check := checker.Func(func(h *history.History) history.Result { return p.check(h, t) })
		g := liveness("R3", "majority-serves", statement, check)
		g.Needed = takesDownMembers
		return append(demanded(t, d), g)
	}
	lab.Internal.Served = func(h *history.History, since time.Duration, except []string) bool {
		return p.serves(h, since, func(op *history.Op) bool { return !slices.Contains(except, op.Node) })
	}
	lab.Gaps.Warnings = append(lab.Gaps.Warnings, p.neverJudged)
}

// takesDownMembers reports whether lab has planned the outage of each member, so that a pass needs a verdict of R3.
func takesDownMembers(run *labs.Run) bool {
	preset, _, _ := nemesis.SplitPreset(run.Options.Nemesis) // a plan may leave the list empty
	return preset == "all" && slices.ContainsFunc(run.Schedule, nemesis.Fault.TestsFailover)
}

// neverJudged returns a gap if the list of x-lab.nemesis has no fault that tests R3.
func (p Progress) neverJudged(run *labs.Run) []labs.Warning {
	unjudged := func(j labs.Judged) bool {
		return j.ID == "R3" && j.Verdict == history.NotJudged && j.Tier != labs.TierAdvisory && !takesDownMembers(run)
	}
	if len(p.members) == 0 || !slices.Equal(run.Options.Nemesis, []string{"all"}) || !slices.ContainsFunc(run.Judged, unjudged) {
		return nil
	}
	const clause = "the faults did not show that a majority serves without each member of x-lab.quorums; allow pause or partition"
	return []labs.Warning{{Kind: labs.WarningGap, Clause: clause, IfAllRuns: true}}
}

// serves reports whether the selected operations that were sent since a time show a working system. One of them must be an
// answered write, and one an answered read if reads were sent. A workload that has never written needs only the read.
func (p Progress) serves(h *history.History, since time.Duration, selects func(*history.Op) bool) bool {
	var sent, done [others + 1]bool // by class
	for i := len(h.Ops) - 1; i >= 0 && h.Ops[i].Call >= since; i-- {
		if op := &h.Ops[i]; isOrdinary(op) && selects(op) {
			of := p.classOf(op.In)
			sent[of], done[of] = true, done[of] || answered(op)
		}
	}
	if done[writes] {
		return done[reads] || !sent[reads]
	}
	return done[reads] && !slices.ContainsFunc(h.Ops, func(op history.Op) bool { return p.classOf(op.In) == writes })
}

// isOrdinary reports whether an operation belongs to the load, and no fault has changed its client.
func isOrdinary(op *history.Op) bool {
	return op.Phase != history.Final && !isState(op) && op.ClientFault == ""
}

// underLoad returns the ordinary operations before the final phase.
func underLoad(h *history.History, classOf func(any) class) (byClass [others + 1][]*history.Op) {
	for i := range h.Ops {
		if op := &h.Ops[i]; isOrdinary(op) {
			of := classOf(op.In)
			byClass[of] = append(byClass[of], op)
		}
	}
	return byClass
}

// answered reports whether the system processed an operation, even if the operation's condition did not hold.
func answered(op *history.Op) bool {
	_, no := op.Out.(refused)
	return no || op.Outcome == history.OK
}

// check passes only if the majority has served requests without each of p.members, or without the known leader of that
// member's quorum. The outage of a follower needs no failover.
func (p Progress) check(h *history.History, t nodes.Topology) history.Result {
	byClass := underLoad(h, p.classOf)
	untested, served := slices.Clone(p.members), 0
	var late, unended history.Result
	for _, period := range p.periods(h) {
		if period.to-period.from > p.shortest {
			for _, r := range p.outagesIn(period, t, byClass) {
				if r.Verdict == history.Fail {
					late = late.Or(r)
				} else {
					unended = r
				}
			}
		}
		inPeriod := func(op *history.Op) bool { return op.Return <= period.to && slices.Contains(period.healthy, op.Node) }
		if p.serves(h, period.from+nemesis.RequestsPass, inPeriod) {
			served++
			untested = slices.DeleteFunc(untested, func(id nodes.ID) bool { return period.tests(string(id), p.Quorums) })
		}
	}
	switch {
	case late.Verdict == history.Fail:
		return late
	case unended.Verdict == history.Undetermined:
		return unended
	case served == 0:
		return judging.Inapplicable("no fault of a minority lasted until the majority served requests; %s", eachInTurn)
	case len(untested) > 0:
		return judging.Inapplicable("the majority was never seen to serve requests without %s, which may be the leader; %s",
			untested[0], eachInTurn).Sampled(history.Samples{What: "periods with a faulty minority", Count: served})
	}
	return history.Passed("the majority served requests in %s with a faulty minority", plural.Count(served, "period"))
}

const eachInTurn = "--nemesis all takes down each member in turn, within --time"

// outagesIn returns a failure for each outage of the period that exceeds the limit, and an unknown result for each shorter
// outage that only the end of the period ended.
func (p Progress) outagesIn(period majorityPeriod, t nodes.Topology, byClass [others + 1][]*history.Op) (all []history.Result) {
	report := func(noun string, outage []*history.Op, length time.Duration) history.Result {
		first, last := outage[0], outage[len(outage)-1]
		return history.Refuted([]int{first.Index, last.Index},
			"no %s succeeded on %s for %s from %s on (%s), although %s left a majority up and connected; %s is %s%s",
			noun, judging.List(period.healthy), judging.Seconds(length), judging.Seconds(first.Call),
			plural.Count(len(outage), "attempt"), describe(period.fault), p.limitName, judging.Limit(p.FailoverWithin),
			errorsOf(outage))
	}
	undecided := func(r history.Result, why string) history.Result {
		return history.Doubted("%s; %s, so try --nemesis all, or a fault with for=%s", r.Reason, why, p.LongestWait())
	}
	var sent []*history.Op
	var idle idlePeriods
	for of, noun := range []string{reads: "read", writes: "write"} {
		ops := p.sentToMajority(period, byClass[of])
		// A node of the minority may have served the request that started an idle period.
		own := findIdlePeriods(t, class(of), byClass[of])
		sent, idle = append(sent, ops...), append(idle, own...)
		for outage, length := range soften.Outages(ops, p.shortest, own.longestOutage) {
			first, last := outage[0], outage[len(outage)-1]
			servedLater := func(op *history.Op) bool { return op.Return > last.Call && answered(op) }
			if r := report(noun, outage, length); length > p.FailoverWithin {
				all = append(all, r.Late(first.Call, last.Call, length-p.FailoverWithin))
			} else if !slices.ContainsFunc(ops, servedLater) {
				all = append(all, undecided(r, "the fault ended before that limit"))
			}
		}
	}
	// Clients that wait for a reply send nothing, so an outage may have too few requests for a failure. One timeout does not
	// count, because the clients cannot see a failover meanwhile.
	silence := unansweredAtEnd(sent)
	if len(all) == 0 && len(silence) > 0 && idle.busy(silence[0].Call, period.to) > p.shortest+p.Timeout {
		r := report("request", silence, period.to-silence[0].Call)
		all = append(all, undecided(r, "the fault ended before enough requests had failed"))
	}
	return all
}

// unansweredAtEnd returns the operations that were sent after the last answer to any of ops, in the order of their starts.
func unansweredAtEnd(ops []*history.Op) []*history.Op {
	var lastAnswer time.Duration
	for _, op := range ops {
		if answered(op) {
			lastAnswer = max(lastAnswer, op.Return)
		}
	}
	later := slices.DeleteFunc(slices.Clone(ops), func(op *history.Op) bool { return answered(op) || op.Call < lastAnswer })
	slices.SortStableFunc(later, func(a, b *history.Op) int { return cmp.Compare(a.Call, b.Call) })
	return later
}

// sentToMajority returns the operations among ops that the healthy nodes of a period had to serve. A system that has
// answered none of ops since an earlier fault ended still has the rest of RecoverWithin.
func (p Progress) sentToMajority(period majorityPeriod, ops []*history.Op) (sent []*history.Op) {
	if !slices.ContainsFunc(ops, answered) {
		return nil // R1 reports a system that never worked
	}
	from := period.lastHeal + p.RecoverWithin - p.shortest
	recovered := func(op *history.Op) bool { return op.Call >= period.lastHeal && answered(op) }
	if i := slices.IndexFunc(ops, recovered); i >= 0 {
		from = min(from, ops[i].Call)
	}
	for _, op := range ops {
		if op.Call >= max(from, period.from) && op.Return <= period.to && slices.Contains(period.healthy, op.Node) {
			sent = append(sent, op)
		}
	}
	return sent
}
