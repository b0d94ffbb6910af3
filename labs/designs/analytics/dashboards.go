package analytics

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	a "faultlab/nodes/designs/analytics"
)

// spread is how long an answer may take to reach every node: two rounds in which a node pulls from its eight peers.
const spread = 2*8*a.Tick + 2*time.Second

// dashboardsConverge checks P15: a dashboard read shows every matching answer that has had time to reach all nodes.
func dashboardsConverge(f *facts) history.Result {
	required := 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		in, _ := op.In.(a.Dashboard)
		shown, is := op.Out.(a.Answers)
		if !is {
			continue
		}
		for _, id := range f.order {
			b := f.asks[id]
			if b.Consumer != in.Consumer || in.Metric != "" && in.Metric != b.Metric {
				continue
			}
			out, first := f.first(b)
			if _, answered := out.(a.Answer); !answered || !f.mustShow(op, f.h.Ops[first].Return) {
				continue
			}
			if required++; !slices.ContainsFunc(shown.Answers, func(k a.Kept) bool { return k.ID == id }) {
				return history.Refuted([]int{first, i}, "%s was answered, but %s did not show that answer", describe(&f.h.Ops[first]), describe(op))
			}
		}
	}
	r := history.Passed("dashboards showed %s in time", plural.Count(required, "query result"))
	return judging.EnoughFaultFree(f.h, r, required, 1, "query results were old enough to be required on a dashboard")
}

// mustShow reports whether a dashboard read must include an answer. The parameter answered is the time at which the
// consumer received the answer. An answer is never required until the duration spread has passed. After that, it is
// required if no fault interfered. A final read after recovery must also include the answer, unless a fault may have
// destroyed the only copy.
func (f *facts) mustShow(dashboard *history.Op, answered time.Duration) bool {
	if dashboard.Call <= answered+spread {
		return false
	}
	if f.faultFree(answered-spread, dashboard.Return) {
		return true
	}
	// A node does not sync an answer, so it may lose the only copy before a peer has pulled it.
	mayBeLost := slices.ContainsFunc(f.h.Windows, func(w history.Window) bool {
		forgets := judging.LosesData.Has(w.Kind) || w.Kind == "power-loss" || w.Kind == "restart-all"
		return forgets && w.End > answered-time.Second && w.Start < answered+spread
	})
	return dashboard.Phase == history.Final && dashboard.Call >= f.h.Healed+spread && !mayBeLost
}
