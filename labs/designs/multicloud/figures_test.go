package multicloud_test

import (
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/figures"
	p "faultlab/nodes/designs/multicloud"
)

func TestFigures(t *testing.T) {
	figures.Measure(t)
	run := trial.Do(t, labs.Options{Seed: 1, Nemesis: []string{"none"}})
	log := entries(run.History)
	placed, took := map[p.Key]time.Duration{}, map[string][]time.Duration{}
	paid, random := 0, 0.0
	held, last := 0.0, map[uint64]time.Duration{}
	for _, e := range log {
		switch e.Event.(p.Logged).What {
		case p.LogPlaced:
			b := e.Event.(p.Logged)
			placed[b.Key] = e.At
			if b.Where == "any" {
				paid += p.Price(b.Cloud, b.Kind, b.Size)
				for _, cloud := range p.Clouds {
					random += float64(p.Price(cloud, b.Kind, b.Size)) / float64(len(p.Clouds))
				}
			}
			if last[b.Key.Resource] == 0 {
				last[b.Key.Resource] = e.At
			}
		case p.LogReady:
			b := e.Event.(p.Logged)
			took[b.Cloud] = append(took[b.Cloud], e.At-placed[b.Key])
		case p.LogDeleted:
			n := e.Event.(p.Logged).Key.Resource
			held += (e.At - last[n]).Minutes()
			delete(last, n)
		}
	}
	for _, from := range last {
		held += (run.History.End - from).Minutes()
	}
	for _, cloud := range p.Clouds {
		figures.Log(t, cloud+": time until ready", took[cloud])
	}
	t.Logf("%.1f calls to providers for each resource and minute, with %.0f resources", float64(run.Reached["multicloud: a provider was called"])/held, held/run.History.End.Minutes())
	t.Logf("what may be anywhere costs %.0f %% of what it would at random", 100*float64(paid)/random)

	var moved []time.Duration
	for seed := range uint64(8) {
		h := trial.Do(t, labs.Options{Seed: seed + 1, Nemesis: []string{"partition:region:for=14s"}}).History
		for _, w := range h.Windows {
			lost, short := map[p.Key]bool{}, map[uint64]bool{} // a machine that had to wait for capacity is not measured
			for _, e := range entries(h) {
				switch b := e.Event.(p.Logged); {
				case e.At < w.Start || e.At > w.End:
				case b.What == p.LogShort:
					short[b.Key.Resource] = true
				case b.What == p.LogPlaced && b.Cause == "lost":
					lost[b.Key] = !short[b.Key.Resource]
				case b.What == p.LogReady && lost[b.Key]:
					moved = append(moved, e.At-w.Start)
				}
			}
		}
	}
	figures.Log(t, "from the loss of a cloud to a machine elsewhere", moved)
}

// entries returns the Logged events of a history, without the duplicates from other control nodes.
func entries(h *history.History) (all []history.Event) {
	told := map[uint64]bool{}
	for _, e := range h.Events {
		if b, ok := e.Event.(p.Logged); ok && !told[b.Number] {
			told[b.Number] = true
			all = append(all, e)
		}
	}
	return all
}
