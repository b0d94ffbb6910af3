// Package settlement is the lab of the settlement ledger in nodes/designs/settlement: its topology, its workload, and its
// guarantees and implementation checks L1 to L29, A1 to A8, R1 and R2. REFERENCE.md lists them.
package settlement

import (
	_ "embed"
	"fmt"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/standard"
	"faultlab/nemesis"
	"faultlab/nodes"
	s "faultlab/nodes/designs/settlement"
	"faultlab/nodes/replicated"
)

//go:embed README.md
var readme string

//go:embed REFERENCE.md
var reference string

// Lab returns the lab.
func Lab() labs.Lab {
	return standard.WithProtocol(protocolIntro, protocol(), labs.Lab{
		Name: "settlement",
		About: "an immutable ledger for payments within and between regions and currencies, replicated across " +
			"three clouds",
		Guide:    readme + "\n" + reference,
		System:   s.System(),
		Topology: topology,
		Ground:   ground,
		Workload: newWorkload,
		Edition:  8,
		Outcome:  outcome,
		Writes:   func(op *history.Op) bool { return writeKinds(op) != nil },

		FailureIsFinal: true, // a key is applied at most once, and a refusal is permanent

		Operations: operations,
		Actions:    labs.Actions{Kinds: actions, Of: newActionOf()},
		Resolve:    resolve,
		Guarantees: guarantees,
		Gaps:       labs.Gaps{Untested: standard.EachTypeServed(needNotSucceed), MayFail: needNotSucceed},
		Audits:     []labs.Audit{saved()},
		Faults:     faults,
		Defaults:   labs.Defaults{Clients: 18, Rate: 90, WarmUp: 6 * time.Second, Calm: 15 * time.Second},

		Replies:     labs.ReplyRules{CheckLate: true},
		ClientForms: nemesis.ClientForms,
		RandomKnobs: true,
		Retuning:    retuning(),
		Help:        labs.Help{ManualRequests: manualRequests},

		Display: labs.Display{
			Readable: readable,
			KindOf:   func(nodes.Topology) func(*history.Op) string { return requestKind },
		},
		Scaling: scaling(),
	})
}

// faults lists the faults that --nemesis all picks from.
var faults = []string{
	"partition", "partition:region", "partition:zone:for=9s", "kill", "power-loss", "pause", "slow", "reorder", "loss",
	"lost-reply", "clock", "duplicate", "duplicate:late", "corrupt", "clog", "restart-all", "wipe", "wipe:zone:for=9s",
	"disk", "disk:bit-flip", "ops", "ops:close-window", "ops:compact", "ops:fx-down", "ops:fx-slow",
	"ops:compliance-down", "ops:compliance-slow", "upgrade", "client-crash", "duplicate-submit",
	"kill:zone:for=18s", // with the longest election timeout, A2 applies only after about 9 s
}

// ledgerNodes lists the ledger nodes. Each region has two in different clouds, and each cloud has two in different regions.
var ledgerNodes = []nodes.Member{
	{ID: "l1", Region: "EU", Zone: "aws"}, {ID: "l2", Region: "US", Zone: "aws"},
	{ID: "l3", Region: "US", Zone: "azure"}, {ID: "l4", Region: "AP", Zone: "azure"},
	{ID: "l5", Region: "AP", Zone: "gcp"}, {ID: "l6", Region: "EU", Zone: "gcp"},
}

// topology returns six ledger nodes, a router and a compliance service in each region, and the FX engine. All but the ledger
// nodes are in their region's edge zone, outside the ledger's clouds.
func topology(n int) (nodes.Topology, error) {
	if whole := len(ledgerNodes) + 7; n != 0 && n != whole {
		return nodes.Topology{}, fmt.Errorf("settlement cannot run with %d nodes: it always has %d, including 6 "+
			"ledger replicas; omit --nodes", n, whole)
	}
	t := nodes.Topology{Members: append([]nodes.Member(nil), ledgerNodes...), RoundTrips: []nodes.RoundTrip{
		{A: "EU", B: "US", Time: 80 * time.Millisecond},
		{A: "US", B: "AP", Time: 120 * time.Millisecond},
		{A: "EU", B: "AP", Time: 100 * time.Millisecond},
	}}
	for _, region := range []string{"EU", "US", "AP"} {
		low := strings.ToLower(region)
		for _, what := range []string{"router-", "compliance-"} {
			t.Members = append(t.Members, nodes.Member{ID: nodes.ID(what + low), Region: region, Zone: "edge-" + low})
		}
	}
	t.Members = append(t.Members, nodes.Member{ID: "fx", Region: "EU", Zone: "edge-eu"})
	return t, nil
}

// inCloud reports whether a zone is one of the ledger's clouds.
func inCloud(zone string) bool { return !strings.HasPrefix(zone, "edge-") }

// ground returns the fault targets: one group of all ledger nodes, which every shard uses, and the roles of leaders and of
// payment steps. The first partition cuts off a cloud, for long enough to judge A2 to A4.
func ground(t nodes.Topology) nemesis.Ground {
	j := newJudge(t)
	return nemesis.Ground{
		Topology: t, Groups: [][]nodes.ID{j.layout.ledger}, Roles: leaders(j.layout), Moments: moments(),
		First:      map[string]string{"partition": "zone"},
		FirstLasts: j.cloudFailover() + clientDeadline(j.tuning) + 4*time.Second,
	}
}

// outcome classifies a reply.
func outcome(in, out any) history.Outcome {
	switch out.(type) {
	case s.Paid, s.Quote, s.Balance, s.Statement, s.Receipt, s.Head, s.Consistency, s.Entries, s.WindowClosed, s.Reconciled, s.Scrubbed, s.Done,
		s.Proof, s.Rules:
		return history.OK
	case s.Conflict, s.Refused, s.NoQuote:
		return history.Failed
	case s.NotYet:
		switch in.(type) {
		case s.Lead, replicated.HandOver, replicated.Reseat: // the change may be under way
			return history.Unknown
		}
		return history.Failed
	}
	return history.Unknown
}

// needNotSucceed selects invalid requests.
func needNotSucceed(run *labs.Run, op *history.Op) bool {
	return newJudge(run.Topology).invalid(op.In) != ""
}
