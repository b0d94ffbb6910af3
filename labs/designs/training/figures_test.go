package training_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/figures"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/designs/training"
	"faultlab/nodes/designs/training/model"
)

const long = 2 * time.Minute

// TestFigures measures the figures in README.md. It sets no bounds on them, but fails if a run violates a guarantee.
func TestFigures(t *testing.T) {
	figures.Measure(t)
	full := 0.0
	for _, workers := range []string{"12", "8", "4"} {
		plan := nemesis.Schedule{{Kind: "ops", Form: "resize", Group: workers, For: long}}
		if workers == "12" {
			plan = nil // 12 is the default
		}
		h := planned(t, plan)
		steps, products := 0, 0
		for _, s := range stepped(h) {
			if s.Rank != 0 { // measure only rank 0, a half of the first stage
				continue
			}
			steps++
			for _, sample := range s.Samples {
				forward, back := model.Part(0).Products()
				products += (forward + back) * len(model.Shown(sample).Next)
			}
		}
		rate := float64(steps) / h.End.Seconds()
		if workers == "12" {
			full = rate
			busy := time.Duration(products) * training.PerProduct
			t.Logf("a worker of the first stage is idle for %.0f %% of the time", 100*(1-busy.Seconds()/h.End.Seconds()))
		}
		t.Logf("%s workers do %.1f steps a second", workers, rate)
	}
	sent, steps := map[bool]int{}, map[bool]int{}
	compressed := map[int]bool{}
	h := planned(t, nemesis.Schedule{})
	for i := range h.Events {
		switch b := h.Events[i].Event.(type) {
		case training.Formed:
			compressed[b.Generation] = b.Task.Compress
		case training.Stepped:
			sent[compressed[b.Generation]] += b.Sent
			if b.Rank == 0 {
				steps[compressed[b.Generation]]++
			}
		}
	}
	for _, c := range []bool{false, true} {
		t.Logf("compressed %v: %d bytes of gradients a step, over %d steps", c, sent[c]/max(1, steps[c]), steps[c])
	}
	workers := training.Workers(topology(t))
	for _, every := range []time.Duration{60 * time.Second, 30 * time.Second, 10 * time.Second} {
		var plan nemesis.Schedule
		for at := every / 2; at+5*time.Second < long; at += every {
			plan = append(plan, nemesis.Fault{Kind: "kill", Form: "one", At: at, For: 4 * time.Second, Nodes: []nodes.ID{workers[len(plan)*5%len(workers)]}})
		}
		h := planned(t, plan)
		last, useful, generation := map[string]int{}, 0, map[int]string{}
		for i := range h.Events {
			switch b := h.Events[i].Event.(type) {
			case training.Formed:
				generation[b.Generation] = b.Job
			case training.Stepped:
				if job := generation[b.Generation]; b.Rank == 0 && b.Step > last[job] {
					last[job] = b.Step
					useful++
				}
			}
		}
		t.Logf("with a failure every %s, %.0f %% of the time is useful", every, 100*float64(useful)/h.End.Seconds()/full)
	}
}

func topology(t *testing.T) nodes.Topology {
	top, err := trial.Lab.Topology(0)
	if err != nil {
		t.Fatal(err)
	}
	return top
}

func planned(t *testing.T, plan nemesis.Schedule) *history.History {
	o := labs.Options{Seed: 2, Time: long, Plan: plan}
	if len(plan) == 0 {
		o.Plan, o.Nemesis = nil, []string{"none"}
	}
	run := trial.Do(t, o)
	if i := slices.IndexFunc(run.Judged, func(j labs.Judged) bool { return j.Verdict == history.Fail }); i >= 0 {
		t.Error(fmt.Sprint(run.Judged[i].ID, " fails: ", run.Judged[i].Reason))
	}
	return run.History
}

func stepped(h *history.History) (all []training.Stepped) {
	for i := range h.Events {
		if s, is := h.Events[i].Event.(training.Stepped); is {
			all = append(all, s)
		}
	}
	return all
}
