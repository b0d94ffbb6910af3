package nemesis

import (
	"math/rand/v2"
	"slices"
	"time"

	"faultlab/nodes"
)

// This file takes down each member of a compose file's quorums in turn. Only the outage of the leader tests a failover, and
// lab may not know which member leads.

const (
	failoverStep = time.Millisecond      // the planned length of such an outage, and of the time after it
	failoverPoll = 20 * time.Millisecond // between two calls of Target.Served
	failoverRest = time.Second           // in which the member rejoins
	usualTurn    = 2 * failoverRest      // the time that an outage and its rest take in a system that fails over
)

// RequestsPass is the time from the start of an outage in which a new request may not notice the outage yet.
const RequestsPass = 250 * time.Millisecond

// failoverKinds lists the outages that test a failover, the best first. A paused member refuses no connection, so its
// peers need a timeout to notice the outage. It also rejoins at once.
var failoverKinds = []string{pause.Name, partition.Name, kill.Name, powerLoss.Name}

// FailoverMembers returns the members of quorums whose outage the other nodes must survive, and that a fault may hit. It
// omits a member that alone receives the operations.
func (g Ground) FailoverMembers() []nodes.ID {
	members := slices.Concat(only(g.Groups, func(group []nodes.ID) bool { return tolerated(len(group)) > 0 })...)
	return only(g.union(members, nil), func(id nodes.ID) bool {
		exposed := slices.ContainsFunc(failoverKinds, func(kind string) bool { return !g.exempts(kind, id) })
		return exposed && !slices.Equal(g.services().Receivers, []nodes.ID{id})
	})
}

// WithFailovers returns s after an outage of each of [Ground.FailoverMembers], as far as the specs allow. The outages
// have [Fault.UntilServed], so they delay the faults of s, and take none of their planned time. But see [Schedule.FailoverTime].
func (s Schedule) WithFailovers(r *rand.Rand, g Ground, specs []string, over time.Duration, cluster any) Schedule {
	members, limit := g.FailoverMembers(), g.services().FailoverWait
	if limit == 0 || len(s) == 0 {
		return s
	}
	r.Shuffle(len(members), func(i, j int) { members[i], members[j] = members[j], members[i] })
	a := newAdversary(seedOf(r), g, specs, over, cluster)
	for _, id := range members {
		for _, kind := range failoverKinds {
			if f := g.withoutExempt(a.on(kind, id)); f.Kind != "" {
				f.At, f.For, f.UntilServed, f.from = a.now, failoverStep, limit, nil
				f.Graceful, f.UntilExit = false, false
				a.s, a.now = append(a.s, f), a.now+2*failoverStep
				break
			}
		}
	}
	for _, f := range s {
		f.At += a.now
		if f.At+f.For > over {
			f.For, f.Until = over-f.At, nil
		}
		if f.For > 0 {
			a.s = append(a.s, f)
		}
	}
	return a.s
}

// FailoverTime returns the time by which a fault phase must grow for the outages of [Schedule.WithFailovers]. A schedule
// with cues cannot outlast its phase, and those outages may take at most a third of the time that the user has chosen.
func (s Schedule) FailoverTime(phase time.Duration) time.Duration {
	needed := usualTurn * time.Duration(len(only(s, Fault.TestsFailover)))
	if !s.Cued() || needed <= phase/3 {
		return 0
	}
	return needed
}

// TestsFailover reports whether f is an outage of [Schedule.WithFailovers].
func (f Fault) TestsFailover() bool { return f.UntilServed > 0 }

// awaitsFailovers reports whether a fault with [Fault.UntilServed] that was planned to end before f has not ended yet, or
// whether the rest after such a fault has not.
func (p *Player) awaitsFailovers(f Fault) bool {
	precedes := func(a *activeFault) bool { return a.fault.UntilServed > 0 && a.fault.end() <= f.At }
	return p.t.Now() < p.restUntil || slices.ContainsFunc(p.active, precedes)
}

// awaitFailover makes a fault that has just been injected last as [Fault.UntilServed] says.
func (p *Player) awaitFailover(a *activeFault) {
	if a.fault.UntilServed == 0 || p.t.Served == nil {
		return
	}
	since := p.t.Now()
	a.window.Strike.unfinished = func() bool {
		lasted := p.t.Now() - since
		return lasted < a.fault.UntilServed && !p.t.Served(since+RequestsPass, a.window.Strike.Nodes)
	}
}

// restAfterFailover holds back the later faults while the targets of a fault with [Fault.UntilServed] rejoin.
func (p *Player) restAfterFailover(a *activeFault) {
	if a.fault.UntilServed == 0 {
		return
	}
	p.restUntil = p.t.Now() + failoverRest
	if p.cued == nil {
		p.delay += failoverRest
	}
}
