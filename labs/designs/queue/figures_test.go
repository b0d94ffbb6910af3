package queue_test

import (
	"maps"
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/figures"
	q "faultlab/nodes/designs/queue"
)

// TestFigures prints the rows of the table under "Figures" in README.md.
func TestFigures(t *testing.T) {
	figures.Measure(t)
	run := trial.Do(t, labs.Options{Seed: 1, Nemesis: []string{"none"}})
	rows := map[string][]time.Duration{}
	for i := range run.History.Ops {
		op := &run.History.Ops[i]
		if op.Phase != history.Safety || op.Outcome != history.OK {
			continue
		}
		if row := run.Display.KindOf(run.Topology)(op); row != "" {
			rows[row] = append(rows[row], (op.Return - op.Call).Round(100*time.Microsecond))
		}
		if out, ok := op.Out.(q.Records); ok && out.Copy && !out.Sealed {
			const row = "lag that mirrors report"
			rows[row] = append(rows[row], time.Duration(out.LagMs)*time.Millisecond)
		}
	}
	for _, row := range slices.Sorted(maps.Keys(rows)) {
		figures.Log(t, row, rows[row])
	}
}
