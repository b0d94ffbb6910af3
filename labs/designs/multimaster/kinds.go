package multimaster

import (
	"slices"

	"faultlab/checker/history"
	"faultlab/nodes"
	mm "faultlab/nodes/designs/multimaster"
)

// requestKinds implements labs.Lab.Display.KindOf. It classifies transactions by the initial ranges, so it ignores splits and moves.
func requestKinds(t nodes.Topology) func(*history.Op) string {
	layout := mm.NewLayout(t)
	return func(op *history.Op) string {
		txn, _ := op.In.(mm.Txn)
		if len(txn.Ops) == 0 {
			return ""
		}
		return transactionKind(op.Region, layout.Participants(txn.Ops))
	}
}

// transactionKind names a transaction on the given ranges, sent by a client in region from.
func transactionKind(from string, ranges []*mm.Range) string {
	to := ranges[0].Region
	switch {
	case slices.ContainsFunc(ranges, func(r *mm.Range) bool { return r.Region != to }):
		return "several ranges in several regions"
	case len(ranges) > 1 && to == from:
		return "several ranges in the client's region"
	case len(ranges) > 1:
		return "several ranges in another region"
	case to == "": // the range has replicas in all regions
		return "range " + ranges[0].Name + ", from " + from
	case to == from:
		return "one range in the client's region"
	}
	return "one range in another region, " + min(from, to) + "–" + max(from, to)
}
