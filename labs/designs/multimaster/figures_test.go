package multimaster_test

import (
	"maps"
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/figures"
)

// TestFigures prints the rows of the table under "Figures" in README.md.
func TestFigures(t *testing.T) {
	figures.Measure(t)
	run := trial.Do(t, labs.Options{Seed: 1, Nemesis: []string{"none"}})
	kindOf := run.Display.KindOf(run.Topology)
	rows := map[string][]time.Duration{}
	for i := range run.History.Ops {
		op := &run.History.Ops[i]
		if row := kindOf(op); row != "" && op.Phase == history.Safety && op.Outcome == history.OK {
			rows[row] = append(rows[row], (op.Return - op.Call).Round(100*time.Microsecond))
		}
	}
	for _, row := range slices.Sorted(maps.Keys(rows)) {
		figures.Log(t, row, rows[row])
	}
}
