package settlement_test

import (
	"maps"
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/labs"
	"faultlab/labs/internal/figures"
	s "faultlab/nodes/settlement"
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
		if row := figureRow(op); row != "" {
			rows[row] = append(rows[row], (op.Return - op.Call).Round(100*time.Microsecond))
		}
	}
	for _, row := range slices.Sorted(maps.Keys(rows)) {
		figures.Log(t, row, rows[row])
	}
}

// figureRow returns the table row for a successful request, or "" if the table omits the request.
func figureRow(op *history.Op) string {
	switch in := op.In.(type) {
	case s.Pay:
		home, from, to := ledger.Shard(in.Client), ledger.Shard(in.From), ledger.Shard(in.To)
		switch {
		case ledger.Region(from) != ledger.Region(home) || ledger.Region(to) != ledger.Region(home):
			return "payment between regions"
		case from != home || to != home:
			return "payment between shards of one region"
		case in.Quote == nil && ledger.Currency(in.From) != ledger.Currency(in.To):
			return "payment in one shard, for which the ledger gets a quote"
		}
		return "payment in one shard"
	case s.GetBalance:
		if ledger.Region(ledger.Shard(in.Account)) == op.Region {
			return "balance in the client's region"
		}
		return "balance in another region"
	case s.GetStatement:
		return "account statement"
	case s.GetQuote:
		return "quote"
	}
	return ""
}
