package labs

import (
	"context"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
)

// This file runs and judges the recovery phase and the final reads after a permanent loss; see nemesis.Fault.Permanent.

// awaitReplies suspends the load until the operations in progress have ended. Some checks judge only the fault phase of a
// run with a loss, and need the outcomes of its last requests.
func (e *engine) awaitReplies(ctx context.Context, end time.Duration) error {
	e.idle++
	defer func() { e.idle-- }()
	for _, c := range e.clients {
		if !c.scripted {
			c.overdue = 0
		}
	}
	return e.drain(ctx, e.untilLastDeadline(), end)
}

// leaveLostNodes prepares the recovery of the survivors. The workload sends no more admin actions, which assume that all
// nodes run. The clients of a lost region send only their final reads.
func (e *engine) leaveLostNodes() {
	e.lost = judging.LostNodes(e.h)
	e.run.withoutActions = true
	for _, c := range e.clients {
		if slices.Contains(judging.LostRegions(e.h), c.Region) {
			c.crashed++
		}
	}
}

// avoidLost returns the survivors among the nodes of a request, and the region from which its client sends it. If there is
// no survivor, the other nodes of that region stand in. The next region stands in for a lost region.
func (e *engine) avoidLost(to []nodes.ID, region string) ([]nodes.ID, string) {
	t := e.run.Topology
	survivors := func(ids []nodes.ID) []nodes.ID {
		return slices.DeleteFunc(slices.Clone(ids), func(id nodes.ID) bool { return slices.Contains(e.lost, id) })
	}
	standIn := func(lost string) string {
		regions := t.Regions()
		at := slices.Index(regions, lost)
		for _, next := range slices.Concat(regions[at:], regions[:at]) {
			if len(survivors(t.In(next))) > 0 {
				return next
			}
		}
		return lost
	}
	first, _ := t.Member(to[0])
	for _, ids := range [][]nodes.ID{to, t.In(standIn(first.Region))} {
		if left := survivors(ids); len(left) > 0 {
			return left, standIn(region)
		}
	}
	return to, region
}

// prolongLosses makes the window of each permanent loss last until the end of h.
func prolongLosses(h *history.History) {
	for i, w := range h.Windows {
		if judging.IsLoss(w) {
			h.Windows[i].End, h.Windows[i].Healing = max(w.End, h.End), 0
		}
	}
}

// lostNodes reports whether the run has a permanent loss.
func (run *Run) lostNodes() bool { return slices.ContainsFunc(run.History.Windows, judging.IsLoss) }

// unreadAfterLoss returns a reason if a run has lost nodes, and has not read the data of the survivors.
func (run *Run) unreadAfterLoss() string {
	read := func(op history.Op) bool { return op.Phase == history.Final && op.Outcome == history.OK }
	if !run.lostNodes() || run.Options.load.partial() || slices.ContainsFunc(run.History.Ops, read) {
		return ""
	}
	return "durability was not tested, because no final read succeeded after the permanent loss"
}

// readsSurvivors reports whether g is judged on the phases that follow a permanent loss.
func (g Guarantee) readsSurvivors() bool { return g.AfterLoss || g.Safety() }

// lossViews holds the forms of a history with a permanent loss. Checkers cache their facts by the address of a history.
type lossViews struct {
	whole     *history.History // as recorded, for Guarantee.AfterLoss
	unhealed  *history.History // its faults last until its end, for the other safety guarantees
	faultOnly *history.History // it ends with the fault phase, for the remaining checks
}

// viewAfterLoss returns h in the form in which g judges a run that has lost nodes.
func (run *Run) viewAfterLoss(g Guarantee, h *history.History) *history.History {
	if run.lossViews.whole != h {
		unhealed, faultOnly := *h, *h
		unhealed.Healed = h.End
		faultOnly.Ops, faultOnly.Admin = slices.Clone(h.Ops), slices.Clone(h.Admin)
		faultOnly.Events, faultOnly.Windows = slices.Clone(h.Events), slices.Clone(h.Windows)
		faultOnly.Logs, faultOnly.Carried, faultOnly.Disks = slices.Clone(h.Logs), nil, nil
		cutHistory(&faultOnly, h.Healed)
		run.lossViews = lossViews{h, &unhealed, &faultOnly}
	}
	switch {
	case g.AfterLoss:
		return h
	case g.Safety():
		return run.lossViews.unhealed
	}
	return run.lossViews.faultOnly
}
