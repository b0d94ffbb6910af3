package cdn_test

import (
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/figures"
	"faultlab/nodes/designs/cdn"
)

func TestFigures(t *testing.T) {
	figures.Measure(t)
	h := trial.Do(t, labs.Options{Seed: 1, Nemesis: []string{"none"}}).History
	took := map[string][]time.Duration{}
	served, fromCore, gets := 0, 0, 0
	for i := range h.Ops {
		op := &h.Ops[i]
		switch out := op.Out.(type) {
		case cdn.Object:
			gets++
			served += len(out.Body)
			took[out.From] = append(took[out.From], op.Return-op.Call)
		case cdn.Published:
			took["publish"] = append(took["publish"], op.Return-op.Call)
		case cdn.Purged:
			took["purge"] = append(took["purge"], op.Return-op.Call)
		}
	}
	for i := range h.Events {
		if b, ok := h.Events[i].Event.(cdn.Served); ok {
			v := cdn.Founded(b.Name)
			fromCore += min(cdn.PartSize, v.Size-b.Number*cdn.PartSize)
		}
	}
	for _, what := range []string{"edge", "cluster", "core", "publish", "purge"} {
		figures.Log(t, what, took[what])
	}
	share := func(n int) float64 { return 100 * float64(n) / float64(gets) }
	t.Logf("answered by edges %.1f %%, by edges and clusters %.1f %%; by edges that are plain LRU %.1f %%", share(len(took["edge"])), share(len(took["edge"])+len(took["cluster"])), share(plain(h)))
	t.Logf("%d kB came from the core, and users got %d kB", fromCore/1000, served/1000)
}

// plain returns the number of gets that would be hits if each edge were one LRU cache as large as its memory and disk
// together.
func plain(h *history.History) (hits int) {
	type part struct {
		name, lang string
		number     int
	}
	type edge struct {
		*simplelru.LRU[part, int]
		size int
	}
	edges := map[string]*edge{}
	events := h.Events
	for i := range h.Ops {
		op := &h.Ops[i]
		for ; len(events) > 0 && events[0].At < op.Call; events = events[1:] {
			b, ok := events[0].Event.(cdn.Changed)
			if !ok || b.What == "current" {
				continue
			}
			for _, e := range edges {
				for _, k := range e.Keys() {
					if k.name == b.Name || slices.Contains(b.Names, k.name) {
						e.Remove(k)
					}
				}
			}
		}
		in, gets := op.In.(cdn.Get)
		if _, ok := op.Out.(cdn.Object); !ok || !gets || cdn.Founded(in.Name).Private {
			continue
		}
		e := edges[op.Node]
		if e == nil {
			e = &edge{}
			e.LRU, _ = simplelru.NewLRU(1<<20, func(_ part, size int) { e.size -= size })
			edges[op.Node] = e
		}
		v := cdn.Founded(in.Name)
		lang, _ := v.For(in.Lang, "")
		from, to := 0, v.Size-1
		if len(in.Range) > 0 {
			from, to = in.Range[0], min(in.Range[1], to)
		}
		hit := true
		for n := from / cdn.PartSize; n <= to/cdn.PartSize; n++ {
			k := part{in.Name, lang, n}
			if _, has := e.Get(k); has {
				continue
			}
			hit = false
			size := min(cdn.PartSize, v.Size-n*cdn.PartSize)
			for e.size += size; e.size > cdn.EdgeMemory+cdn.EdgeDisk; {
				e.RemoveOldest()
			}
			e.Add(k, size)
		}
		if hit {
			hits++
		}
	}
	return hits
}
