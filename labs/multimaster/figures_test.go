package multimaster_test

import (
	"maps"
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/figures"
	mm "faultlab/nodes/multimaster"
)

// TestFigures prints the rows of the table under "Figures" in README.md.
func TestFigures(t *testing.T) {
	figures.Measure(t)
	run := trial.Do(t, labs.Options{Seed: 1, Nemesis: []string{"none"}})
	layout := mm.NewLayout(run.Topology)
	rows := map[string][]time.Duration{}
	for i := range run.History.Ops {
		op := &run.History.Ops[i]
		if txn, ok := op.In.(mm.Txn); ok && op.Phase == history.Safety && op.Outcome == history.OK {
			row := figureRow(op.Region, layout.Participants(txn.Ops))
			rows[row] = append(rows[row], (op.Return - op.Call).Round(100*time.Microsecond))
		}
	}
	for _, row := range slices.Sorted(maps.Keys(rows)) {
		figures.Log(t, row, rows[row])
	}
}

// figureRow returns the table row for a transaction on the given ranges, sent by a client in region from.
func figureRow(from string, ranges []*mm.Range) string {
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
