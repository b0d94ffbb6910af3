// Package multimaster is the lab of the multi-region multi-master OLTP store in nodes/designs/multimaster: its topology, its
// workload, and its guarantees and implementation checks (O1 to O27, A1 to A7, R1 and R2). REFERENCE.md lists them.
package multimaster

import (
	_ "embed"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/standard"
	"faultlab/nemesis"
	"faultlab/nodes"
	mm "faultlab/nodes/designs/multimaster"
	"faultlab/nodes/replicated"
	"faultlab/nodes/wire"
)

//go:embed README.md
var readme string

//go:embed REFERENCE.md
var reference string

// Lab returns the lab.
func Lab() labs.Lab {
	return standard.WithProtocol(protocolIntro, protocol(), labs.Lab{
		Name:     "multi-master",
		About:    "a multi-region multi-master OLTP store: consensus per key range, two-phase commit between ranges",
		Guide:    readme + "\n" + reference,
		System:   mm.System(),
		Topology: topology,
		Ground:   ground,
		Workload: newWorkload,
		Edition:  7,
		Outcome:  outcome,
		Writes:   func(op *history.Op) bool { return writeKinds(op) != nil },

		Replies:        labs.ReplyRules{CheckLate: true},
		ClientForms:    nemesis.ClientForms,
		FailureIsFinal: true, // by (session, number)

		Operations: operations,
		Actions:    labs.Actions{Kinds: actions, Of: actionOf},
		Resolve:    labs.Leader,
		Guarantees: guarantees,
		Gaps:       labs.Gaps{Untested: standard.EachTypeServed(needNotSucceed), MayFail: needNotSucceed},
		Audits:     []labs.Audit{replays()},
		// The cut of a region is listed separately because A2 to A6 need it. A5 starts after failover and needs a long cut,
		// the longer one under the longest election timeout.
		Faults: []string{
			"partition", "partition:region", "partition:region:for=9s", "partition:region:for=11s",
			"kill", "power-loss", "pause", "slow", "reorder", "loss", "lost-reply", "clock",
			"duplicate", "duplicate:late", "corrupt", "clog", "restart-all", "wipe", "disk", "ops", "ops:move", "membership", "upgrade",
			"client-crash", "duplicate-submit",
		},
		Defaults: labs.Defaults{Clients: 18, Rate: 200, MostNodes: 30, WarmUp: 5 * time.Second, Calm: 15 * time.Second},

		RandomKnobs: true,
		Retuning:    retuning(),
		Help:        labs.Help{ManualRequests: manualRequests},

		Display: labs.Display{KindOf: requestKinds},
		Scaling: scaling(),
	})
}

func topology(n int) (nodes.Topology, error) { return labs.ThreeRegions("multi-master", n) }

// ground returns the fault targets: the consensus groups and their leaders. The leader of a status group coordinates the
// cross-region transactions whose records it keeps. The first partition cuts off a region for long enough to judge A5:
// failover, 3 s of samples, and the clients' deadline.
func ground(t nodes.Topology) nemesis.Ground {
	g := nemesis.Ground{Topology: t, First: map[string]string{"partition": "region"}}
	g.FirstLasts = judging.Failover(t) + 5*time.Second
	l := newPlaces(t)
	for _, r := range l.Groups() {
		g.Groups = append(g.Groups, r.Voters)
		g.Roles = append(g.Roles, labs.LeaderOf(r.Name))
	}
	return g
}

// outcome classifies a reply. The store reports an outcome only if it is certain.
func outcome(in, out any) history.Outcome {
	switch out.(type) {
	case mm.TxnOK, mm.Done, mm.Fenced, mm.Scanned, mm.Aggregated:
		return history.OK
	case mm.TxnAborted:
		return history.Failed
	case replicated.Refused:
		switch in.(type) { // an external node may refuse one attempt of any other request
		case mm.Lead, mm.Members, mm.MoveRange, mm.Compact, mm.Flip:
			return history.Failed
		}
	}
	return history.Unknown
}

// needNotSucceed selects invalid requests, and the admin requests that a third-party node does not implement.
func needNotSucceed(run *labs.Run, op *history.Op) bool {
	e, _ := op.Out.(wire.Error)
	action, _ := actionOf(op.In)
	return impossible(op.In) || action != "" && e.Code == wire.NotSupported && run.Traits().Foreign
}
