package grade

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/derived"
	"faultlab/labs/internal/standard"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// Some checkers can pass only if the run has a certain fault or lasts long enough. This file finds out whether a fault
// schedule meets those conditions. It gives the checker the best possible history: every fault takes effect, and every
// request is relevant and succeeds at once.

const (
	minIdealRate = 100     // requests per second, so that a low rate alone causes no warning
	maxIdealOps  = 200_000 // a longer run is not rehearsed
)

var alwaysPasses = checker.Func(func(*history.History) history.Result { return history.Passed("not checked") })

// lenient returns c without its conditions on requests and replies, so that only its conditions on faults and time are
// left. If c has no such conditions, timed is false and the checker always passes.
func lenient(c checker.Checker) (_ checker.Checker, timed bool) {
	every := func(*history.Op, checker.Faults) bool { return true }
	switch c := c.(type) {
	case checker.Availability:
		c.Of, c.Served, c.Writes, c.Per = every, nil, nil, nil
		if c.Refuse {
			c.Served = func(*history.Op) bool { return false }
		}
		return c, true
	case standard.Outage:
		c.Requests = standard.Requests{Name: c.Requests.Name, Deadline: c.Requests.Deadline, AtLeast: c.Requests.AtLeast}
		c.Covers, c.Except, c.Per, c.Refuse = nil, nil, nil, false // a refusal needs the same faults as a success
		return c, true
	case checker.Latency:
		c.Of, c.Took = every, nil
		return c, true
	case checker.Recovery:
		return checker.Recovery{Class: c.Class, Within: c.Within, AtLeast: c.AtLeast, NeedsFault: c.NeedsFault}, true
	case standard.Recovery:
		return standard.Recovery{Requests: standard.Requests{Name: c.Requests.Name}}, true
	case checker.Calm:
		within := func(*history.Op) time.Duration { return time.Second }
		return checker.Calm{Class: c.Class, Within: within, AtLeast: c.AtLeast, After: c.After}, true
	case derived.Checker:
		return lenient(c.From)
	case checker.NonVacuous:
		return lenient(c.Checker)
	case checker.All:
		var parts checker.All
		for _, part := range c {
			part, partTimed := lenient(part)
			parts, timed = append(parts, part), timed || partTimed
		}
		return parts, timed
	}
	return alwaysPasses, false
}

// idealHistory plays a schedule on idle nodes, and adds successful requests to the fault windows that result. It
// returns nil if the windows depend on what nodes do, or if the run is too long.
func (r rehearsal) idealHistory(o labs.Options, s nemesis.Schedule) *history.History {
	needsNodes := func(f nemesis.Fault) bool { return f.Step != nil || f.Role != "" || f.Group != "" }
	rate := max(cmp.Or(o.Rate, r.lab.Defaults.Rate), minIdealRate)
	if s.Cued() || slices.ContainsFunc(s, needsNodes) || rate*int((o.Time+o.Calm)/time.Second) > maxIdealOps {
		return nil
	}
	lab := labs.Lab{
		Name: r.lab.Name, Topology: r.lab.Topology, Ground: r.lab.Ground, Defaults: r.lab.Defaults,
		Workload: func(nodes.Topology, *rand.Rand) labs.Workload { return noRequests{} },
	}
	o.Plan, o.Nemesis, o.Start, o.Rate = append(nemesis.Schedule{}, s...), nil, r.startIdle, 1
	run, err := runOnce(context.Background(), lab, o)
	if err != nil {
		return nil
	}
	h := run.History
	for i := range h.Windows {
		h.Windows[i].Took = true
	}
	faulty, _ := run.Injected()
	for at := h.Healed - faulty; at < h.End; at += time.Second / time.Duration(rate) {
		op := history.Op{Index: len(h.Ops), Phase: history.Safety, Call: at, Return: at, Outcome: history.OK}
		if at >= h.Healed {
			op.Phase = history.Recovery
		}
		h.Ops = append(h.Ops, op)
	}
	return h
}

// needingFaults returns the ids of the guarantees that cannot pass without a fault. It finds them with a short run of
// the lab's built-in nodes, and so covers the checkers that [lenient] cannot inspect. It returns nil if the lab has no
// built-in nodes.
func (r rehearsal) needingFaults() (ids []string) {
	if r.lab.System.New == nil {
		return nil
	}
	o := r.task.options(r.lab, 1)
	o.Time, o.Calm, o.Rate, o.Clients, o.Nemesis, o.Plan = time.Second, 0, 0, 0, []string{"none"}, nil
	o.On, o.Start = "sim", r.Simulate
	run, err := runOnce(context.Background(), r.lab, o)
	if err != nil {
		return nil
	}
	for _, j := range run.Judged {
		if j.Verdict == history.NotJudged && j.Inapplicable {
			ids = append(ids, j.ID)
		}
	}
	return ids
}

// startIdle starts a simulated cluster of nodes that do nothing.
func (r rehearsal) startIdle(s nodes.Spec) (labs.Cluster, error) {
	s.System, s.Program = nodes.System{Name: s.System.Name, New: func(string) nodes.Node { return idleNode{} }}, nil
	return r.Simulate(s)
}

type idleNode struct{}

func (idleNode) Start(nodes.Env)                  {}
func (idleNode) Receive(nodes.Env, nodes.Message) {}
func (idleNode) Wake(nodes.Env, string)           {}

type noRequests struct{}

// Next returns no request.
func (noRequests) Next(*labs.Client, history.Phase) (labs.Request, bool) {
	return labs.Request{}, false
}

// Done is never called.
func (noRequests) Done(*labs.Client, *history.Op) {}
