package queuestages

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/project"
	"faultlab/labs/internal/project/queuestages/msg"
	"faultlab/nemesis"
)

const (
	takeoverMost   = 2 * time.Second // from the first promote request until the promoted region serves sends
	nodeOutageMost = 4 * time.Second // twice the limit for a region, because a single node gets few requests
	servedPerMille = 900

	nodeOutageRequests = 3 // fewer unserved requests in a row may be among those that servedPerMille allows
)

// cutGuarantee returns guarantee A2, which covers availability during a partition between regions. Unlike the general
// availability guarantee A1, it allows no time for an election.
func (s setup) cutGuarantee() labs.Guarantee {
	statement := fmt.Sprintf("During a partition between the regions, each region serves %s of the reads of "+
		"its mirrors, and the same share of the sends to its own keyspace. "+
		"At a single node, an outage of these reads or of these sends lasts at most %s.",
		judging.Percent(servedPerMille), judging.Limit(nodeOutageMost))
	if s.promotion {
		statement += fmt.Sprintf(" Sends to a promoted keyspace count from %s after the promotion request.",
			judging.Limit(takeoverMost))
	}
	g := s.guarantee("A2", "survives-cut", statement, (*index).survivesCut)
	g.Class = labs.ClassLiveness
	g.Under = []string{"partition:region"}
	g.Exercised = func(faults nemesis.Schedule) string {
		if len(faults) == 0 {
			return "this run has no partition between the regions"
		}
		return ""
	}
	return g
}

func (x *index) survivesCut() history.Result {
	isOther := func(w history.Window) bool { return w.Kind != "partition" || w.Form != "region" }
	unearned := x.unearned()
	sends := checker.Availability{
		Class: "local sends", Of: x.isLocalSend, Writes: writes,
		When:   func(f checker.Faults) bool { return len(f.Active) > 0 && !slices.ContainsFunc(f.All(), isOther) },
		Served: func(op *history.Op) bool { return served(op) && !unearned(op) },
		Per: func(op *history.Op) string {
			return fmt.Sprintf("keyspace %s in group %s", keyspaceOf(op.In), x.groupAt(op))
		},
		PerMille: servedPerMille, Grace: quietAfter, AtLeast: 10, Least: 2 * time.Second,
	}
	reads := sends
	reads.Class, reads.Of = "reads of a mirror", func(op *history.Op, f checker.Faults) bool {
		read, isRead := op.In.(msg.Read)
		return isRead && x.groupAt(op) != homeOf(read.Shard) && !project.ClientIsCutOff(f, op)
	}
	result := checker.All{sends, reads}.Check(x.h)
	// Clients that wait for timeouts make few requests, so a node that never replies hardly lowers the served share.
	for _, atNode := range []checker.Availability{sends, reads} {
		atNode.Per = func(op *history.Op) string { return "node " + op.Node }
		atNode.Gap = nodeOutageMost
		if r := atNode.Check(x.h); r.Verdict == history.Fail && len(r.Ops) >= nodeOutageRequests {
			return result.Or(r)
		}
	}
	if r := x.takesOver(sends); r.Verdict == history.Fail {
		return result.Or(r)
	}
	return result
}

// takesOver judges the time of a takeover, which the share of all local sends would show only if it were much too long.
// It considers the requests that reach the new region after takeoverMost, and before it first serves a send.
func (x *index) takesOver(a checker.Availability) history.Result {
	if x.promote == nil {
		return history.Skipped("no keyspace was promoted")
	}
	atNewRegion := func(op *history.Op) bool {
		send, isSend := op.In.(msg.Send)
		return isPromote(op) || isSend && x.promoting(send.Shard) && x.groupAt(op) != homeOf(send.Shard)
	}
	done := x.h.End
	for i := range x.h.Ops {
		if op := &x.h.Ops[i]; op.Call >= x.promote.Call && atNewRegion(op) && !isPromote(op) && a.Served(op) {
			done = min(done, op.Return)
		}
	}
	a.Class = fmt.Sprintf("requests for the promoted keyspace, from %s after the promotion request,", judging.Limit(takeoverMost))
	a.Of = func(op *history.Op, f checker.Faults) bool {
		overdue := x.promote.Call+takeoverMost < op.Call && op.Call < done
		return overdue && atNewRegion(op) && !project.ClientIsCutOff(f, op)
	}
	a.PerMille, a.Counted, a.AtLeast = 1000, true, 1
	return a.Check(x.h)
}

// takingOver returns a test for the promote requests of the time that a region has for its takeover. The operator
// repeats them until one succeeds.
func takingOver(h *history.History) func(*history.Op) bool {
	first := slices.IndexFunc(h.Ops, func(op history.Op) bool { return isPromote(&op) })
	return func(op *history.Op) bool { return isPromote(op) && op.Call <= h.Ops[first].Call+takeoverMost }
}

func isPromote(op *history.Op) bool {
	_, is := op.In.(Promote)
	return is
}

// isLocalSend reports whether an operation is a send that its region must serve by itself during a cut.
func (x *index) isLocalSend(op *history.Op, f checker.Faults) bool {
	send, isSend := op.In.(msg.Send)
	switch atHome := x.groupAt(op) == homeOf(send.Shard); {
	case !isSend, project.ClientIsCutOff(f, op):
		return false
	case !x.promoting(send.Shard):
		return atHome
	case atHome: // the old home cannot know of a promotion that was requested during the current cut
		cutFirst := func(w history.Window) bool { return w.Surely().Start < x.promote.Call }
		return op.Return < x.promote.Call || slices.ContainsFunc(f.Active, cutFirst)
	}
	return op.Call > x.promote.Call+takeoverMost
}
