package graph_test

import (
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/figures"
	"faultlab/nodes/designs/graph"
)

func TestFigures(t *testing.T) {
	figures.Measure(t)
	h := trial.Do(t, labs.Options{Seed: 1, Nemesis: []string{"none"}}).History
	took := map[string][]time.Duration{}
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Outcome != history.OK {
			continue // the request may be invalid
		}
		what, home := "", true
		switch in := op.In.(type) {
		case graph.Link:
			what, home = "write", graph.Shards[graph.CommunityOf(in.From)/4][:1] == op.Region
		case graph.Near:
			what = []string{"", "one hop", "two hops", "three hops"}[in.Hops]
			home = graph.Shards[graph.CommunityOf(in.Of)/4][:1] == op.Region
		case graph.Run:
			what = "snapshot"
		}
		if what != "" {
			if !home {
				what += " from another region"
			}
			took[what] = append(took[what], op.Return-op.Call)
		}
	}
	type job struct {
		what                     string
		began, last              time.Duration
		steps, messages, crosses int
	}
	jobs := map[int]*job{}
	for i := range h.Events {
		at := h.Events[i].At
		switch b := h.Events[i].Event.(type) {
		case graph.Began:
			if jobs[b.Job] == nil {
				jobs[b.Job] = &job{what: b.What, began: at}
			}
		case graph.Stepped:
			j := jobs[b.Job]
			for _, p := range b.Out {
				if j.messages += p.Messages; p.Shard != b.Shard {
					j.crosses += p.Messages
				}
			}
			if b.Shard == "A1" {
				if b.Step > 0 {
					took["superstep"] = append(took["superstep"], at-j.last)
				}
				j.last = at
				j.steps++
			}
		case graph.Ended:
			if j := jobs[b.Job]; j.what != "" {
				took["job: "+j.what] = append(took["job: "+j.what], at-j.began)
				t.Logf("job %d, %s: %d steps, %.2f messages an edge and step, %.1f %% of them between shards", b.Job, j.what, j.steps, float64(j.messages)/15000/float64(j.steps), 100*float64(j.crosses)/float64(max(j.messages, 1)))
				j.what = ""
			}
		}
	}
	for what, all := range took {
		figures.Log(t, what, all)
	}
	for seed := range uint64(5) {
		for _, j := range trial.Do(t, labs.Options{Seed: seed + 1, Nemesis: []string{"kill:leader"}}).Judged {
			if j.ID == "B7" {
				t.Log(j.Reason)
			}
		}
	}
}
