package queue

import (
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/derived"
	"faultlab/nodes"
	q "faultlab/nodes/designs/queue"
	"faultlab/nodes/replicated"
)

// This file judges runs in which the knob quota-bytes is so small that the backlog reaches it.

// recordOverhead is a generous bound on the bytes that a record adds to a node beyond its texts. It includes the record's share
// of its producer's state, of which each later shard has a copy.
const recordOverhead = 1024

// overQuota reports whether an operation is a send that was refused for the quota.
func overQuota(op *history.Op) bool {
	no, _ := op.Out.(q.NotNow)
	return isSend(op) && strings.HasPrefix(no.Why, replicated.QuotaExceeded)
}

// lowersQuota reports whether a run's quota is below the default.
func lowersQuota(t nodes.Topology) bool {
	return q.TuningOf(t).QuotaBytes < q.TuningOf(nodes.Topology{}).QuotaBytes
}

// withQuotaServed returns h with the outcome OK for each refusal for the quota, once clients have sent enough to fill it.
// It returns h itself if there is no such refusal. An invariant of the nodes checks that the quota is still full.
func (b *bounds) withQuotaServed(h *history.History) *history.History {
	lenient, sent := h, 0
	for i := range h.Ops {
		op := &h.Ops[i]
		in, _ := op.In.(q.Send)
		if !overQuota(op) {
			for _, v := range in.Values {
				sent += len(in.Producer) + len(in.Key) + len(v) + recordOverhead
			}
		} else if sent > b.QuotaBytes {
			if lenient == h {
				lenient = new(*h)
				lenient.Ops = slices.Clone(h.Ops)
			}
			lenient.Ops[i].Outcome = history.OK
		}
	}
	return lenient
}

// allowForQuota makes a guarantee that requires sends to be served accept the refusals of a full node. Such a refusal must
// still arrive in time. The statement says so in runs that lower the quota.
func (j *judge) allowForQuota(g *labs.Guarantee) {
	requiresSends := []string{"A1", "A2", "A3", "A6", "A7", "Q17", "Q27", "R1", "R2"}
	if !slices.Contains(requiresSends, g.ID) {
		return
	}
	if lowersQuota(j.topology) {
		g.Statement += " A send that is refused because the quota is full counts as served."
	}
	strict := g.Checker
	g.Checker = derived.Checker{
		Func: func(h *history.History) history.Result { return strict.Check(j.facts(h).lenient) },
		From: strict,
	}
}

// knownToLeader reports whether any leader that answers a retry must know the original send. Under a fault or around a
// promotion, a deposed leader may take the send for a new one.
func (f *facts) knownToLeader(n *sent, retry *history.Op) bool {
	first := &f.merged.Ops[n.op]
	acked := first.Outcome == history.OK && first.Return < retry.Call
	return acked && !n.expired && f.steady.During(f.h, retry) && !f.nearPromotion(keyspaceOf(retry.In), retry)
}
