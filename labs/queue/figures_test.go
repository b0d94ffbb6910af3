package queue_test

import (
	"maps"
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/figures"
	q "faultlab/nodes/queue"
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
		if row := figureRow(op); row != "" {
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

// figureRow returns the table row for the latency of a successful request, or "" if the table omits the request.
func figureRow(op *history.Op) string {
	out, _ := op.Out.(q.Records)
	switch in := op.In.(type) {
	case q.Send:
		if in.Home == op.Region {
			return "send within the client's region"
		}
		return "send to another region, " + min(in.Home, op.Region) + "–" + max(in.Home, op.Region)
	case q.Commit, q.Deliver:
		return "commit, or delivery to the sink"
	case q.Join:
		return "join of a consumer group"
	case q.Poll:
		if len(out.Records) > 0 {
			return "poll that returns records"
		}
	case q.Read:
		if out.Copy {
			return "read of a local mirror"
		}
	}
	return ""
}
