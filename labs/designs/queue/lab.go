// Package queue is the lab of the cross-region FIFO queue in nodes/designs/queue: its topology, its workload, and its guarantees and
// implementation checks Q1 to Q46, A1 to A7 and R1 to R3. REFERENCE.md lists them.
package queue

import (
	_ "embed"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/standard"
	"faultlab/nemesis"
	"faultlab/nodes"
	q "faultlab/nodes/designs/queue"
)

//go:embed README.md
var readme string

//go:embed REFERENCE.md
var reference string

// Lab returns the lab.
func Lab() labs.Lab {
	return standard.WithProtocol(protocolIntro, protocol(), labs.Lab{
		Name:     "queue",
		About:    "a cross-region, partitioned FIFO queue: a replicated log for each shard, mirrors in the other regions",
		Guide:    readme + "\n" + reference,
		System:   q.System(),
		Topology: topology,
		Ground:   ground,
		Workload: newWorkload,
		Edition:  8,
		Outcome:  outcome,
		Writes:   func(op *history.Op) bool { return writeKinds(op) != nil },

		FailureIsFinal: true, // a send is reported as failed only if its name was refused
		Replies: labs.ReplyRules{
			LacksID:   func(request any) bool { _, commit := request.(q.Commit); return commit },
			CheckLate: true,
		},

		ClientForms: nemesis.ClientForms,

		Actions:    labs.Actions{Kinds: actions, Of: actionOf},
		Operations: operations,
		Resolve:    labs.Leader,
		Guarantees: guarantees,
		Gaps:       labs.Gaps{Untested: standard.EachTypeServed(needNotSucceed), MayFail: needNotSucceed},
		Faults:     drawn,
		Defaults:   labs.Defaults{Clients: 18, Rate: 120, WarmUp: 5 * time.Second, Calm: 15 * time.Second},

		RandomKnobs: true,
		Retuning:    retuning(),
		Help:        labs.Help{ManualRequests: manualRequests},

		Display: labs.Display{KindOf: func(nodes.Topology) func(*history.Op) string { return requestKind }},
		Scaling: scaling(),
	})
}

// everything lists the faults under which the guarantees hold.
var everything = []string{"partition", "partition:region", "kill", "power-loss", "pause", "slow", "reorder", "loss", "lost-reply", "clock",
	"duplicate", "corrupt", "clog", "restart-all", "wipe", "disk", "ops", "ops:promote", "upgrade", "client-crash", "duplicate-submit"}

// drawn lists the faults that --nemesis all picks from. Region cuts are listed twice, because A2 to A5 are mostly about them;
// "hard=100" is the default intensity. Splits get an extra entry for A6.
var drawn = append([]string{"partition:region:hard=100", "ops:split", "duplicate:late"}, everything...)

func topology(n int) (nodes.Topology, error) { return labs.ThreeRegions("queue", n) }

// ground returns the fault targets: the consensus groups and their leaders.
func ground(t nodes.Topology) nemesis.Ground {
	g := nemesis.Ground{
		Topology: t,
		// The first partition cuts off a region for long enough to judge A2 to A5.
		First: map[string]string{"partition": "region"}, FirstLasts: judging.Failover(t) + 5*time.Second,
	}
	for _, group := range q.NewLayout(t).Groups {
		g.Groups = append(g.Groups, group.Voters)
		g.Roles = append(g.Roles, labs.LeaderOf(group.Name))
	}
	return g
}

// outcome classifies the reply to one attempt. An earlier attempt of a refused commit may have preceded the newer
// generation.
func outcome(in, out any) history.Outcome {
	if !answers(in, out) {
		return history.Unknown
	}
	switch out.(type) {
	case q.SendOK, q.Assigned, q.Records, q.Gone, q.Committed, q.Described, q.Delivered, q.Effected, q.Reported, q.Reconciled, q.Done:
		return history.OK
	case q.Refused:
		return history.Failed
	case q.NotNow:
		switch in.(type) {
		case q.Send, q.Deliver, q.Resend:
			return history.Unknown
		}
		return history.Failed
	}
	return history.Unknown
}

// needNotSucceed selects invalid requests, and the reply "not_yet" to the requests that the operator may not repeat.
// A transfer of leadership is then under way, or the record to corrupt is about to expire. It also selects the sends that
// a lowered quota refuses.
func needNotSucceed(run *labs.Run, op *history.Op) bool {
	if overQuota(op) {
		return lowersQuota(run.Topology)
	}
	_, transfer := op.In.(q.Lead)
	_, flip := op.In.(q.Flip)
	_, notYet := op.Out.(q.NotYet)
	return isInvalid(op.In) || notYet && (transfer || flip)
}
