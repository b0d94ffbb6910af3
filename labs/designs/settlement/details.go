package settlement

import (
	"fmt"
	"slices"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/internal/anomaly"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	s "faultlab/nodes/designs/settlement"
)

// This file judges, for L18, the details of replies that are required only of the built-in nodes. A history without
// events is that of third-party nodes.

// wrongDetail describes how a reply contradicts the log, the node's events or its request, or returns "".
func (f *facts) wrongDetail(op *history.Op) string {
	if len(f.h.Events) == 0 {
		return ""
	}
	if slices.ContainsFunc(headsIn(op.Out), func(h s.Head) bool { return h.Node == "" }) {
		return "its tree head names no node that signed it"
	}
	switch out := op.Out.(type) {
	case s.Paid:
		if e := f.entry(ledger.Home(out.Payment), out.Index); e != nil && e.Payment == out.Payment && e.Why != out.Why {
			return fmt.Sprintf("its reason is %q, and that of entry %d is %q", out.Why, e.Index, e.Why)
		}
	case s.Statement:
		if in, _ := op.In.(s.GetStatement); out.More && !in.Paged {
			return unpaged
		}
	case s.Entries:
		if in, _ := op.In.(s.GetEntries); out.More && !in.Paged {
			return unpaged
		}
		if out.Base > f.causes.gone[out.Shard] && !f.causes.partial(out.Shard) {
			return fmt.Sprintf("no entry compacts the log below index %d", out.Base)
		}
	case s.Scrubbed:
		return f.wrongScrub(op, out)
	}
	return ""
}

const unpaged = "it announces another page, and the request is not paged"

// wrongScrub describes how the result of a scrub contradicts the damage that its node reported meanwhile, or returns "".
func (f *facts) wrongScrub(op *history.Op, out s.Scrubbed) string {
	if string(out.Node) != op.Node {
		return "it names node " + string(out.Node)
	}
	found := uint64(0)
	for e, x := range events[s.Damaged](f.h) {
		if e.Node == op.Node && op.Call <= e.At && e.At <= op.Return && x.Log == fmt.Sprint(x.Shard, ".", x.Segment) {
			found++
		}
	}
	if out.Damaged > found {
		return fmt.Sprintf("it counts %s, while the node raised %s during the scrub",
			plural.Count(out.Damaged, "damaged segment"), plural.Count(found, "damage alarm"))
	}
	return ""
}

// unlistedBreak finds a corrected discrepancy that no reply lists, although the history has the replies to all
// reconciliations that can have corrected it. A fault may repeat a request, and the history has only one of its replies.
func (f *facts) unlistedBreak() (r history.Result, bad bool) {
	for i := range f.h.Ops {
		plant := &f.h.Ops[i]
		in, is := plant.In.(s.Plant)
		if !is || len(f.h.Events) == 0 {
			continue
		}
		x := f.book.Breaks[in.Shard+" "+in.Item]
		if x == nil || x.Planted == nil || x.Corrected == nil {
			continue
		}
		from, to := f.earliest(x.Planted)-judging.Recovery, f.latest(x.Corrected)
		mayList := func(op history.Op) bool {
			if _, is := op.In.(s.Reconcile); !is || op.Return < from {
				return false
			}
			out, _ := op.Out.(s.Reconciled)
			planted := func(b s.Break) bool { return b.Shard == in.Shard && b.Item == in.Item }
			return slices.ContainsFunc(out.Breaks, planted) || op.Outcome != history.OK || op.ClientFault != ""
		}
		if (judging.FaultFree{Of: judging.Any}).Between(f.h, from, to) && !slices.ContainsFunc(f.h.Ops, mayList) {
			r = f.byEntry(x.Corrected, "discrepancy %q is corrected, but no reconciliation reported it", in.Item).
				As(anomaly.WrongReply)
			return citing(r, plant), true
		}
	}
	return r, false
}
