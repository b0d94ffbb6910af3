package recommender

import (
	"context"
	"maps"
	"slices"
	"testing"
	"time"

	"faultlab/labs"
	"faultlab/labs/internal/figures"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
	r "faultlab/nodes/designs/recommender"
)

func TestFigures(t *testing.T) {
	figures.Measure(t)
	run, err := labs.Do(context.Background(), Lab(), labs.Options{Seed: 1, Nemesis: []string{"none"}, Start: func(spec nodes.Spec) (labs.Cluster, error) { return sim.Start(spec) }})
	if err != nil {
		t.Fatal(err)
	}
	f, tastes := factsOf(nodes.Topology{}, run.History), newTastes()
	took := map[string][]time.Duration{}
	begun := time.Duration(0)
	for _, x := range f.records {
		switch {
		case x.What == "begun" && x.Job.Offered == "":
			begun = x.at
		case x.What == "model" && x.Job.Offered == "": // a training job ended, and its model passed validation
			took["job"] = append(took["job"], x.at-begun)
			for i := range f.h.Ops {
				if _, out, ok := got(&f.h.Ops[i]); ok && out.Model == x.Model {
					took["first served"] = append(took["first served"], f.h.Ops[i].Call-begun)
					break
				}
			}
		}
	}
	var ours, popular, best, n float64
	fallbacks := 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		switch op.In.(type) {
		case r.Recommend:
			took["recommend"] = append(took["recommend"], op.Return-op.Call)
		case r.Click:
			took["click"] = append(took["click"], op.Return-op.Call)
		}
		in, out, ok := got(op)
		if ok && out.Model == "popular" && out.Variant == "" {
			fallbacks++
		}
		if !ok || op.Call < 60*time.Second || !f.trained[out.Model] {
			continue
		}
		n++
		person, table := number(in.User), &f.tables[min(out.Table, len(f.tables)-1)]
		for _, item := range out.Items[:4] {
			ours += tastes.chance(person, item)
		}
		for _, item := range four(func(item int) float64 { return float64(table[item]) }) {
			popular += tastes.chance(person, item)
		}
		for _, item := range four(func(item int) float64 { return tastes.chance(person, item) }) {
			best += tastes.chance(person, item)
		}
	}
	for _, what := range slices.Sorted(maps.Keys(took)) {
		figures.Log(t, what, took[what])
	}
	t.Logf("after a minute, of %.0f exposures: %.2f clicks for each; %.2f for popular items, %.2f for the best there are; popular for want of a model: %d of %d", n, ours/n, popular/n, best/n, fallbacks, len(took["recommend"]))
	t.Logf("a job moves %d kB", (r.Rounds*6+3*2)*8*(r.Items*r.Width+r.Items+r.Steps)/1000)
}
