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
	Exited         func(history.Event) bool // reports whether the event says that a server ended by itself

	limitName string // the field of x-lab that FailoverWithin comes from
	// shortest is the length from which a period is judged. Most generated faults are shorter than RecoverWithin, so by default
	// an outage of a third of that time is unknown if only the end of its fault ended it.
	shortest time.Duration
}

// AddProgress adds the check R3 to a lab that Workload.Complete has completed, unless there are no quorums. R3 is not in
// the tier of guarantees, because a set must be able to pass without a fault that outlasts the limit.
func (w Workload) AddProgress(lab *labs.Lab, p Progress) {
	if len(p.Quorums) == 0 {
		return
	}
	p.limitName, p.shortest = "failover_within", p.FailoverWithin
	if p.FailoverWithin == 0 {
		p.FailoverWithin = p.RecoverWithin
		p.limitName, p.shortest = "recover_within", p.RecoverWithin/3
	}
	statement := fmt.Sprintf("While only a minority of each quorum is down or cut off, the other nodes serve reads and "+
		"writes within %s.", judging.Limit(p.FailoverWithin))
	demanded := lab.Internal.Demanded
	lab.Internal.Demanded = func(t nodes.Topology, d labs.Demands) []labs.Guarantee {
		g := liveness("R3", "majority-serves", statement,
			checker.Func(func(h *history.History) history.Result { return p.check(h, t, w.definition.class) }))
		g.Tier = labs.TierImplementation
		return append(demanded(t, d), g)
	}
	lab.Gaps.Warnings = append(lab.Gaps.Warnings, func(run *labs.Run) []labs.Warning { return p.neverServed(run, w.definition.class) })
}

// neverServed returns a gap if the default faults never showed a majority that serves, even during a fault that is too
// short for R3. A system that needs all nodes has that gap in every run.
func (p Progress) neverServed(run *labs.Run, classOf func(any) class) []labs.Warning {
	unjudged := func(j labs.Judged) bool {
		return j.ID == "R3" && j.Verdict == history.NotJudged && j.Tier != labs.TierAdvisory
	}
	if !slices.Equal(run.Options.Nemesis, []string{"all"}) || !slices.ContainsFunc(run.Judged, unjudged) {
		return nil
	}
	p.shortest = time.Second / 2
	byClass := underLoad(run.History, classOf)
	for _, period := range p.periods(run.History) {
		settled := period
		settled.from += p.shortest / 2 // requests may still get through while the fault starts
		if slices.ContainsFunc(p.sentToMajority(settled, byClass[writes]), answered) {
			return nil
		}
	}
	clause := "no majority served a write while only a minority was faulty; " + p.longerFault()
	return []labs.Warning{{Kind: labs.WarningGap, Clause: clause, IfAllRuns: true}}
}

// underLoad returns the ordinary operations before the final phase.
func underLoad(h *history.History, classOf func(any) class) (byClass [others + 1][]*history.Op) {
	for i := range h.Ops {
		if op := &h.Ops[i]; op.Phase != history.Final && !isState(op) && op.ClientFault == "" {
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

func (p Progress) check(h *history.History, t nodes.Topology, classOf func(any) class) history.Result {
	byClass := underLoad(h, classOf)
	judged := 0
	var late, unended history.Result
	for _, period := range p.periods(h) {
		serving, silent := false, false
		for of, noun := range []string{reads: "read", writes: "write"} {
			ops := p.sentToMajority(period, byClass[of])
			// A node of the minority may have served the request that started an idle period.
			idle := findIdlePeriods(t, class(of), byClass[of])
			for outage, length := range soften.Outages(ops, p.shortest, idle.longestOutage) {
				first, last := outage[0], outage[len(outage)-1]
				r := history.Refuted([]int{first.Index, last.Index},
					"no %s succeeded on %s for %s from %s on (%s), although %s left a majority up and connected; %s is %s%s",
					noun, judging.List(period.healthy), judging.Seconds(length), judging.Seconds(first.Call),
					plural.Count(len(outage), "attempt"), describe(period.fault), p.limitName, judging.Limit(p.FailoverWithin),
					errorsOf(outage))
				servedLater := func(op *history.Op) bool { return op.Return > last.Call && answered(op) }
				if length > p.FailoverWithin {
					late = late.Or(r.Late(first.Call, last.Call, length-p.FailoverWithin))
				} else if !slices.ContainsFunc(ops, servedLater) {
					unended = history.Doubted("%s; the fault ended before that limit, so %s, or set x-lab.failover_within",
						r.Reason, p.longerFault())
				}
			}
			if slices.ContainsFunc(ops, answered) {
				serving = true
			} else if len(ops) > 0 {
				silent = true
			}
		}
		if serving && !silent {
			judged++
		}
	}
	if late.Verdict == history.Fail {
		return late
	}
	if unended.Verdict == history.Undetermined {
		return unended
	}
	if judged == 0 {
		return history.Skipped("no fault of a minority lasted long enough; %s", p.longerFault())
	}
	return history.Passed("the majority served requests in %s with a faulty minority", plural.Count(judged, "period"))
}

func (p Progress) longerFault() string {
	return fmt.Sprintf("try --nemesis kill:one:for=%s", 2*p.FailoverWithin)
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

// A majorityPeriod is an interval in which the same faults were active, and left a healthy majority of each quorum.
type majorityPeriod struct {
	from, to time.Duration
	lastHeal time.Duration  // the last end of a fault, up to from
	fault    history.Window // the newest of the active faults
	healthy  []string
}

// periods returns the intervals with a healthy majority that are longer than p.shortest.
func (p Progress) periods(h *history.History) (all []majorityPeriod) {
	windows, end := disturbances(h), p.knownUntil(h)
	var changes []time.Duration
	for _, w := range windows {
		changes = append(changes, w.Start, w.Surely().Start, w.Surely().End, w.End)
	}
	slices.Sort(changes)
	for i := 1; i < len(changes); i++ {
		period := majorityPeriod{from: changes[i-1], to: min(changes[i], end)}
		if period.to-period.from <= p.shortest {
			continue
		}
		var active []history.Window
		for _, w := range windows {
			if w.End <= period.from {
				period.lastHeal = max(period.lastHeal, w.End)
			} else if w.Start < period.to {
				active = append(active, w)
			}
		}
		if len(active) == 0 || slices.ContainsFunc(active, period.unsteady) {
			continue
		}
		period.fault = slices.MaxFunc(active, func(a, b history.Window) int { return cmp.Compare(a.Start, b.Start) })
		if period.healthy = healthyMajority(h.Members, p.Quorums, active); period.healthy != nil {
			all = append(all, period)
		}
	}
	return all
}

// unsteady reports whether a fault may do anything else in the period than keep nodes down or links cut.
func (m majorityPeriod) unsteady(w history.Window) bool {
	if sure := w.Surely(); m.from < sure.Start || sure.End < m.to {
		return true
	}
	return !w.Steady() || !slices.Contains([]string{"kill", "power-loss", "pause", "partition"}, w.Kind)
}

// knownUntil returns the time from which a node without an active fault may be unable to vote: the node may have exited
// or lost its data, or a user-defined fault may have changed the membership.
func (p Progress) knownUntil(h *history.History) time.Duration {
	until := h.End
	if i := slices.IndexFunc(h.Events, p.Exited); i >= 0 {
		until = h.Events[i].At
	}
	for _, w := range h.Windows {
		if w.Kind == nemesis.Custom || w.Kind == "wipe" || w.Kind == "disk" && w.Form != "slow" {
			until = min(until, w.Start)
		}
	}
	return until
}

// healthyMajority returns the services that are up and fully connected under the faults. They include a majority of each
// quorum, and every service outside the quorums. It returns nil if there are no such services, or if a link joins them
// to another running member of a quorum, because such a member can disrupt a correct leader.
func healthyMajority(members []history.Member, quorums [][]string, faults []history.Window) []string {
	down, cut := map[string]bool{}, map[history.Link]bool{}
	for _, w := range faults {
		for _, id := range w.Down {
			down[id] = true
		}
		for _, link := range w.Cuts {
			cut[link] = true
		}
	}
	reaches := func(a, b string) bool { return !down[a] && !down[b] && !cut[history.Link{From: a, To: b}] }
	var healthy []string
	for _, m := range members {
		inMinority := func(quorum []string) bool {
			peers := slices.DeleteFunc(slices.Clone(quorum), func(id string) bool { return !reaches(m.ID, id) })
			return slices.Contains(quorum, m.ID) && 2*len(peers) <= len(quorum)
		}
		if !slices.ContainsFunc(quorums, inMinority) {
			healthy = append(healthy, m.ID)
		}
	}
	isHealthy := func(id string) bool { return slices.Contains(healthy, id) }
	for _, a := range healthy {
		if slices.ContainsFunc(healthy, func(b string) bool { return !reaches(a, b) }) {
			return nil
		}
	}
	for _, quorum := range quorums {
		minority := slices.DeleteFunc(slices.Clone(quorum), isHealthy)
		linked := func(a string) bool {
			eitherWay := func(b string) bool { return reaches(a, b) || reaches(b, a) }
			return isHealthy(a) && slices.ContainsFunc(minority, eitherWay)
		}
		if 2*len(minority) >= len(quorum) || slices.ContainsFunc(quorum, linked) {
			return nil
		}
	}
	return healthy
}
