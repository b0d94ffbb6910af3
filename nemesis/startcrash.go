package nemesis

import (
	"context"
	"fmt"
	"slices"
	"time"

	"faultlab/nodes"
)

// StartCrash is the kind of fault that interrupts the first start of simulated services. The cluster injects it before the
// run; see nodes.Spec.StartCrashes. It is not among [Kinds], whose faults can start at any time.
const StartCrash = "start-crash"

var startCrash = Kind{
	Name:   StartCrash,
	Code:   "P2",
	About:  "services lose power while they create their files, before they first use the network",
	OnlyGo: true,
	Works:  has[startCrasher],
	Check: func(f Fault) error {
		if len(f.Nodes) == 0 {
			return fmt.Errorf(`%s needs "nodes", because it precedes all roles and steps`, StartCrash)
		}
		return nil
	},
	Inject: func(_ context.Context, t Target, f Fault) (func(context.Context) error, Strike, error) {
		hit := only(f.Nodes, t.Cluster.(startCrasher).CrashedAtStart)
		if len(hit) == 0 {
			return noHeal, Strike{Why: join(f.Nodes) + " changed too few files before using the network"}, nil
		}
		return noHeal, Strike{Took: true, Why: join(hit) + " lost power during the first start"}, nil
	},
}.with(form{"one", one}, form{"all", allNodes})

// A startCrasher is a cluster that supports nodes.Spec.StartCrashes.
type startCrasher interface {
	CrashedAtStart(id nodes.ID) bool
}

func (a *adversary) canCrashStart() bool {
	return startCrash.Works(a.cluster) && len(a.g.exposed(StartCrash).Topology.Members) > 0
}

// crashFromStart is like [adversary.crash]. Its first round also crashes the first start of one service.
func (a *adversary) crashFromStart() {
	a.crash()
	a.stop(a.active...) // the insertion changes the indexes
	if !slices.ContainsFunc(a.s, func(f Fault) bool { return f.Kind == StartCrash }) {
		f := startCrash.Draw(a.r, a.g.exposed(StartCrash), "one")
		f.For = time.Millisecond
		a.s = slices.Insert(a.s, 0, f)
	}
}
