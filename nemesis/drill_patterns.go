package nemesis

import (
	"slices"
	"time"

	"faultlab/nodes"
)

// This file defines the faults that accompany admin operations in a step-triggered fault schedule; see [adversary.drill].

// A stepFault generates a fault that is triggered by a step: a message, an event or a probe. Most such faults name no
// target, and hit a node that is involved in the step.
type stepFault func(d *drill) Fault

// stepFaults lists all generators of step-triggered faults. Each is tried at every trigger point (see [levels]) of
// every admin operation. [seesSenderAlone], which leaves a half-finished handover to another node, is listed twice.
var stepFaults = [...]stepFault{
	dies, losesPower, freezes, diesWriting, losesPowerWriting, isCutOff, seesSenderAlone, seesSenderAlone,
	linkBreaks, isOvertaken, isSlow, losesMessages, repliesLost, leaderHit("partition"), leaderHit("pause"), leaderHit("kill"),
}

func dies(d *drill) Fault { return Fault{Kind: "kill", Form: "one", Step: &Step{On: d.end()}} }
func losesPower(d *drill) Fault {
	return Fault{Kind: "power-loss", Form: "one", Step: &Step{On: d.end()}}
}
func freezes(d *drill) Fault { return Fault{Kind: "pause", Form: "one", Step: &Step{On: d.end()}} }

// diesWriting kills a node between a write, its sync, and the messages that follow the sync.
func diesWriting(d *drill) Fault {
	return Fault{Kind: "kill", Form: "one", Step: &Step{On: d.end(), Disk: d.write()}}
}

func losesPowerWriting(d *drill) Fault {
	return Fault{Kind: "power-loss", Form: "one", Step: &Step{On: d.end(), Disk: d.write()}}
}

func isCutOff(d *drill) Fault {
	return Fault{Kind: "partition", Form: "one-node", Step: &Step{On: d.end()}}
}

func seesSenderAlone(*drill) Fault {
	return Fault{Kind: "partition", Form: "one-node", Step: &Step{On: Others}}
}

func linkBreaks(*drill) Fault { return Fault{Kind: "partition", Form: "link", Step: &Step{}} }

// isOvertaken delays a message so that later messages arrive before it.
func isOvertaken(d *drill) Fault {
	return Fault{
		Kind: "slow", Form: "link", Quality: &nodes.Quality{Delay: uniform(d.r, 100*time.Millisecond, 1500*time.Millisecond)},
		For: uniform(d.r, time.Millisecond, 100*time.Millisecond), Step: &Step{},
	}
}

func isSlow(d *drill) Fault {
	return Fault{Kind: "slow", Form: "one", Quality: &nodes.Quality{Delay: uniform(d.r, 20*time.Millisecond, 600*time.Millisecond)}, Step: &Step{On: d.end()}}
}

func losesMessages(d *drill) Fault {
	return Fault{Kind: "loss", Form: "one", Quality: &nodes.Quality{LossPerMille: within(d.r, 200, 700)}, Step: &Step{On: d.end()}}
}

// repliesLost briefly drops all replies to clients.
func repliesLost(d *drill) Fault {
	all := d.g.Topology.IDs()
	return Fault{
		Kind: "lost-reply", Form: "all", Nodes: all, Links: replies(d.g, all), Aim: "nodes", Quality: &nodes.Quality{Cut: true},
		For: uniform(d.r, 20*time.Millisecond, 500*time.Millisecond), Step: &Step{},
	}
}

// leaderHit returns a generator of faults that target the leader of a group, whether or not the leader is involved in
// the step that triggers the fault.
func leaderHit(kind string) stepFault {
	return func(d *drill) Fault {
		f := leader(d.r, d.g)
		f.Kind, f.Form, f.Step = kind, "leader", &Step{}
		if f.Role == "" {
			f.Form, f.Step.On = "one", d.end()
			if kind == partition.Name {
				f.Form = "one-node"
			}
		}
		f.Links = f.impliedLinks(d.g)
		return f
	}
}

func (d *drill) end() Side { return []Side{Sender, Receiver}[d.r.IntN(2)] }

func (d *drill) write() nodes.Write { return nodes.Writes[d.r.IntN(len(nodes.Writes))] }

// strike generates one step-triggered fault, which lasts at most 2.5 s.
func (d *drill) strike(b stepFault) Fault {
	f := b(d)
	if f.For == 0 {
		f.For = uniform(d.r, 500*time.Millisecond, 2500*time.Millisecond)
	}
	return f
}

// pick generates a fault from a randomly chosen stepFault.
func (d *drill) pick(some ...stepFault) Fault { return d.strike(some[d.r.IntN(len(some))]) }

// at returns f with a trigger: the nth message, event or probe with the given name. The parameter after is the delay
// from the trigger to the injection.
func (d *drill) at(name string, nth int, after time.Duration, f Fault) Fault {
	step := f.step()
	step.Name, step.Nth, step.After, step.Within = name, nth, after, stepWait
	return f
}

// levels is the number of trigger points in an admin operation at which each [stepFault] is tried: at each of the first
// four rare messages between nodes, and shortly after each of the first two. Sometimes events and probes count as well
// as messages.
const levels = 6

func (d *drill) atLevel(level int, f Fault) Fault {
	nth, after := level+1, time.Duration(0)
	if level >= 4 {
		nth, after = level-3, uniform(d.r, 100*time.Microsecond, 60*time.Millisecond>>d.r.IntN(7))
	}
	if d.r.IntN(2) == 0 && f.Step.On != Others && f.Form != "link" {
		return d.at(RareStep, 2*nth-d.r.IntN(2), after, f)
	}
	return d.at(RareMessage, nth, after, f)
}

// patterns is the number of fault patterns for an admin operation. There are three families: each [stepFault] at each
// trigger point, two faults at different trigger points, and [companions]. The last two families count three times,
// because they involve more random choices.
const patterns = len(stepFaults)*levels + 3*levels + 3*len(companions)

// pattern returns a schedule of op with fault pattern number n.
func (d *drill) pattern(n int, op Fault) Schedule {
	if n < len(stepFaults)*levels {
		first := d.atLevel(n%levels, d.strike(stepFaults[n/levels]))
		others := []Fault{first}
		if own := d.operationAtStep(); own.Kind != "" && d.r.IntN(2) == 0 {
			others = append(others, d.at(first.Step.Name, first.Step.Nth, uniform(d.r, 100*time.Microsecond, 500*time.Millisecond>>d.r.IntN(9)), own))
		}
		return d.during(op, others...)
	}
	if n -= len(stepFaults) * levels; n < 3*levels {
		return d.during(op, d.twice(n%levels)...)
	}
	return companions[(n-3*levels)%len(companions)](d, op)
}

// operationAtStep returns an admin operation that targets the node at which the triggering step occurs, or the zero
// Fault if there is no such operation.
func (d *drill) operationAtStep() Fault {
	able := d.operations(true)
	if len(able) == 0 {
		return Fault{}
	}
	return Fault{Kind: ops.Name, Form: able[d.r.IntN(len(able))].Name, For: 500 * time.Millisecond, Step: &Step{On: d.end(), Pick: d.r.IntN(1000)}}
}

// twice returns two faults that are triggered by different steps, for bugs that need two coincidences. Only the second
// fault makes a node unavailable.
func (d *drill) twice(level int) []Fault {
	first := d.atLevel(level, d.pick(linkBreaks, isOvertaken, isSlow, losesMessages, repliesLost))
	second := d.atLevel((level+within(d.r, 1, 3))%levels, d.pick(dies, losesPower, freezes, diesWriting, losesPowerWriting, isCutOff, seesSenderAlone, leaderHit("partition")))
	return []Fault{first, second}
}

// companions lists the functions that combine an admin operation with faults that start before or during the operation,
// mostly on the nodes involved.
var companions = [...]func(d *drill, op Fault) Schedule{memberGone, clientsRetry, memberLate, operationsMeet}

// memberGone runs an operation on a node that is unavailable, such as the intended new leader.
func memberGone(d *drill, op Fault) Schedule {
	if single := d.operations(true); len(single) > 0 && d.r.IntN(2) == 0 {
		op = d.operation(single[d.r.IntN(len(single))])
	}
	gone := d.pick(dies, freezes, isCutOff).hitting(d.g, d.member(op))
	gone.For = uniform(d.r, 2*time.Second, 3*time.Second)
	op.At = uniform(d.r, 50*time.Millisecond, 1500*time.Millisecond)
	return d.during(op, gone)
}

// clientsRetry drops replies, so that requests that were applied before an admin operation are retried after the
// operation.
func clientsRetry(d *drill, op Fault) Schedule {
	deaf := repliesLost(d)
	deaf.Step, deaf.Quality, deaf.For = nil, &nodes.Quality{LossPerMille: within(d.r, 300, 1000)}, uniform(d.r, 300*time.Millisecond, 2*time.Second)
	op.At = uniform(d.r, 0, deaf.For/2)
	return d.during(op, deaf)
}

// memberLate delays all messages to and from one of the operation's nodes.
func memberLate(d *drill, op Fault) Schedule {
	late := d.strike(isSlow).hitting(d.g, d.member(op))
	late.For = max(d.g.takes(op), 2*time.Second) + time.Second
	op.At = 100 * time.Millisecond
	return d.during(op, late)
}

// operationsMeet requests other operations, such as snapshots or leader transfers, on the operation's nodes while it runs.
func operationsMeet(d *drill, op Fault) Schedule {
	var others []Fault
	single := d.operations(true)
	for range min(3, len(single)) {
		o := single[d.r.IntN(len(single))]
		who := d.member(op)
		if mine := only(o.Aims, func(a Aim) bool { return a.Nodes[0] == who }); len(mine) > 0 {
			o.Aims = mine
		}
		other := d.operation(o)
		other.At = uniform(d.r, 0, 600*time.Millisecond)
		others = append(others, other)
	}
	return d.during(op, others...)
}

// member returns a random node of the operation, or any node if the operation names none.
func (d *drill) member(op Fault) nodes.ID {
	ids := op.Nodes
	if len(ids) == 0 {
		ids = d.g.Topology.IDs()
	}
	return ids[d.r.IntN(len(ids))]
}

// hitting returns a copy of f that targets the given node and has no trigger (Fault.Step).
func (f Fault) hitting(g Ground, id nodes.ID) Fault {
	f.Step, f.Nodes = nil, []nodes.ID{id}
	f.Links = f.impliedLinks(g)
	return f
}

// lasting generates long faults, which outlast an admin operation, and admin operations on the affected nodes. The
// faults are either a partition that outlasts the system's short-lived state, or a series of disk losses in one group,
// each as soon as the previous loss is repaired.
func (d *drill) lasting() (s Schedule) {
	d.r = d.seed.stream("lasting")
	at := min(lead, d.over/5)
	var hit []nodes.ID
	if long := uniform(d.r, 31*time.Second, 38*time.Second); d.r.IntN(2) == 0 && at+long < d.over {
		cut := partition.Draw(d.r, d.g, []string{"region", "one-node", "minority"}[d.r.IntN(3)])
		cut.At, cut.For, hit = at, long, cut.Nodes
		s = d.with(s, d.at(AnyStep, 1, 0, cut))
	} else {
		hit = d.g.groups()[d.r.IntN(len(d.g.groups()))]
		for i := d.r.IntN(len(hit)); at < d.over; i++ {
			f := []Kind{wipe, disk}[d.r.IntN(2)].Draw(d.r, d.g, "").hitting(d.g, hit[i%len(hit)])
			f.At, f.For = at, uniform(d.r, 500*time.Millisecond, 2*time.Second)
			f = d.at(AnyStep, d.any(), 0, f)
			s = d.with(s, f)
			at = f.end() + replacedWithin + uniform(d.r, time.Millisecond, 2*time.Second)
		}
	}
	able := append(d.operations(false), d.operations(true)...)
	for at = lead + uniform(d.r, 0, 2*time.Second); len(able) > 0 && len(s) > 0; at += uniform(d.r, 2*time.Second, 5*time.Second) {
		o := able[d.r.IntN(len(able))]
		if mine := only(o.Aims, func(a Aim) bool { return len(a.Nodes) > 0 && slices.Contains(hit, a.Nodes[0]) }); len(mine) > 0 {
			o.Aims = mine
		}
		op := d.operation(o)
		op.At, op.For = at, max(o.Takes, 2*time.Second)
		if op.end() > d.over {
			break
		}
		s = d.with(s, op)
	}
	return s
}
