package settlement_test

import (
	"maps"
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/figures"
	s "faultlab/nodes/designs/settlement"
)

// TestFigures prints the rows of the table under "Figures" in README.md.
func TestFigures(t *testing.T) {
	figures.Measure(t)
	run := trial.Do(t, labs.Options{Seed: 1, Nemesis: []string{"none"}})
	seen := map[string]bool{}
	rows := map[string][]time.Duration{}
	for i := range run.History.Ops {
		op := &run.History.Ops[i]
		if paid, ok := op.Out.(s.Paid); ok {
			if seen[paid.Payment] || paid.State == s.Voided {
				continue
			}
			seen[paid.Payment] = true
		}
		if op.Phase != history.Safety || op.Outcome != history.OK {
			continue
		}
		if row := run.Display.KindOf(run.Topology)(op); row != "" {
			rows[row] = append(rows[row], (op.Return - op.Call).Round(100*time.Microsecond))
		}
	}
	for _, row := range slices.Sorted(maps.Keys(rows)) {
		figures.Log(t, row, rows[row])
	}
}
