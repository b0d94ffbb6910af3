package controlplane_test

import (
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/figures"
	"faultlab/nodes"
	p "faultlab/nodes/designs/controlplane"
)

func TestFigures(t *testing.T) {
	figures.Measure(t)
	for _, n := range []int{21, 57, 201} {
		run := trial.Do(t, labs.Options{Seed: 1, Nemesis: []string{"none"}, Nodes: n})
		c := run.History.Carried
		first, last := c[0], c[len(c)-1]
		t.Logf("%d machines: %.1f messages a second for each member", n-9, float64(last.Messages-first.Messages)/(last.At-first.At).Seconds()/float64(n))
		if n == 21 {
			slack(t, run.History)
		}
	}
	var took []time.Duration
	for seed := range uint64(8) {
		took = append(took, replaced(trial.Do(t, labs.Options{Seed: seed + 1, Nemesis: []string{"kill:one:for=9s"}}).History)...)
	}
	figures.Log(t, "from a kill to the replacement of the gold replicas that ran there", took)
}

// slack logs the idle share of the gold services' capacity, and the share that would be idle if they always ran their
// peak number of replicas. It also logs the energy per 1,000 calls.
func slack(t *testing.T, h *history.History) {
	type now struct {
		ready []string
		at    time.Duration
	}
	paid, used, most, watts, looks, calls := 0.0, 0.0, map[string]int{}, 0, 0, 0
	ready, count := map[string]now{}, map[string]int{}
	must := func(service string) bool { return service[1:] != "/s3" }
	for i := range h.Events {
		e := &h.Events[i]
		b, ok := e.Event.(p.Runs)
		if !ok {
			continue
		}
		for _, s := range ready[e.Node].ready {
			if must(s) {
				paid += (e.At - ready[e.Node].at).Seconds() * p.Able
				count[s]--
			}
		}
		for _, s := range b.Ready {
			if must(s) {
				count[s]++
				most[s] = max(most[s], count[s])
			}
		}
		ready[e.Node] = now{b.Ready, e.At}
	}
	for _, x := range ready {
		for _, s := range x.ready {
			if must(s) {
				paid += (h.End - x.at).Seconds() * p.Able
			}
		}
	}
	for i := range h.Ops {
		switch in := h.Ops[i].In.(type) {
		case p.Call:
			if calls++; must(in.Service) && h.Ops[i].Outcome == history.OK {
				used += float64(in.Units)
			}
		case p.Fleet:
			if out, ok := h.Ops[i].Out.(p.Seen); ok && len(out.Regions) == 3 {
				looks++
				for _, r := range out.Regions {
					watts += r.Watts
				}
			}
		}
	}
	hand := 0.0
	for _, n := range most {
		hand += float64(n) * p.Able * h.End.Seconds()
	}
	t.Logf("slack: %.0f %% of what is paid, and %.0f %% with as many replicas as it ever takes", 100*(1-used/paid), 100*(1-used/hand))
	t.Logf("%.1f kJ for 1,000 calls", float64(watts)/float64(looks)*h.End.Seconds()/float64(calls))
}

// replaced returns, for each kill of a machine, the time until all replicas were ready in the latest plan that the kill
// caused for a gold service.
func replaced(h *history.History) (all []time.Duration) {
	for _, w := range h.Windows {
		if len(w.Nodes) != 1 || w.Nodes[0][1] != 'm' {
			continue
		}
		ready, planned := map[string][]string{}, p.Plan{}
		for i := range h.Events {
			e := &h.Events[i]
			if e.At > w.End {
				break
			}
			switch b := e.Event.(type) {
			case p.Runs:
				ready[e.Node] = b.Ready
			case p.Planned:
				if e.At > w.Start && b.Plan.Cause == w.Nodes[0] && b.Plan.Min > 0 {
					planned = b.Plan
				}
			}
			if planned.Service != "" && !slices.ContainsFunc(planned.Replicas, func(id nodes.ID) bool { return !slices.Contains(ready[string(id)], planned.Service) }) {
				all = append(all, e.At-w.Start)
				break
			}
		}
	}
	return all
}
