package analytics

import (
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/figures"
	"faultlab/labs/labstest"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
	a "faultlab/nodes/designs/analytics"
)

func TestFigures(t *testing.T) {
	figures.Measure(t)
	trial := labstest.Trial{Lab: Lab(), Start: func(spec nodes.Spec) (labs.Cluster, error) { return sim.Start(spec) }}
	h := trial.Do(t, labs.Options{Seed: 1, Nemesis: []string{"none"}}).History
	took := map[string][]time.Duration{}
	bytes, reports := 0, 0
	sent, known := map[int]time.Duration{}, []time.Duration{}
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Outcome != history.OK {
			continue
		}
		what := ""
		switch in := op.In.(type) {
		case a.Events:
			what = "events"
			if n := op.Out.(a.Taken).Window; op.Region == "A" && sent[n] == 0 {
				sent[n] = op.Call
			}
		case a.Shared:
			what = "reports"
			reports += len(in.Users)
			for _, b := range slices.Concat(in.Boxes, in.Public, in.Nonces) {
				bytes += len(b)
			}
		case a.Dashboard:
			what = "dashboard"
		case a.Ask:
			kind, _, _ := strings.Cut(in.Metric, "/")
			what = "question about " + kind
			if slices.Equal(in.Regions, []string{"A"}) && sent[in.Window] > 0 {
				known = append(known, op.Return-sent[in.Window])
				delete(sent, in.Window)
			}
		}
		took[what] = append(took[what], op.Return-op.Call)
	}
	for _, what := range []string{"events", "reports", "dashboard", "question about visits", "question about health", "question about income"} {
		figures.Log(t, what, took[what])
	}
	figures.Log(t, "from the first event of a window to its first answer", known)
	t.Logf("a shared report has %d bytes, sealed with those of others", bytes/reports)

	type of struct {
		metric  string
		epsilon int
	}
	squares, n := map[of]int{}, map[of]int{}
	for seed := range uint64(4) {
		f := factsOf(trial.Do(t, labs.Options{Seed: seed + 1, Nemesis: []string{"none"}}).History)
		for _, b := range f.asks {
			out, _ := f.first(b)
			told, ok := out.(a.Answer)
			if !ok || len(b.Regions) > 1 {
				continue
			}
			for i, count := range f.on(b)[0].counts {
				off := told.Counts[i] - count
				squares[of{b.Metric, b.Epsilon}] += off * off
				n[of{b.Metric, b.Epsilon}]++
			}
		}
	}
	for _, metric := range []string{visits, income} {
		for _, epsilon := range []int{1, 2, 4} {
			x := of{metric, epsilon}
			t.Logf("%s, ε %d: the standard error of one region's count is %.2f, from %d", metric, epsilon, math.Sqrt(float64(squares[x])/float64(n[x])), n[x])
		}
	}
}
