package report

import (
	"slices"

	"faultlab/checker/history"
	"faultlab/internal/latency"
	"faultlab/labs"
)

// A kindRow is a row of the table of latency by kind of request.
type kindRow struct{ Kind, Count, P50, P95, P99 string }

// kindRows returns the latencies of the successful operations under load. An operation that the lab does not classify
// counts under the name of its function or request.
func kindRows(r *labs.Run) (rows []kindRow) {
	kindOf := func(*history.Op) string { return "" }
	if r.Display.KindOf != nil {
		kindOf = r.Display.KindOf(r.Topology)
	}
	took := latency.Samples{}
	for i := range r.History.Ops {
		op := &r.History.Ops[i]
		if op.Outcome != history.OK || op.Phase != history.Safety && op.Phase != history.Recovery {
			continue
		}
		kind := kindOf(op)
		if kind == "" && r.Display.AsCall != nil {
			kind, _, _ = r.Display.AsCall(op)
		}
		if kind == "" && op.In != nil {
			kind = typeName(op.In)
		}
		took[kind] = append(took[kind], op.Return-op.Call)
	}
	kinds := took.Summaries()
	slices.SortStableFunc(kinds, func(a, b latency.Summary) int { return b.Count - a.Count })
	for _, k := range kinds {
		rows = append(rows, kindRow{k.Kind, Number(k.Count), short(k.P50), short(k.P95), short(k.P99)})
	}
	return rows
}
