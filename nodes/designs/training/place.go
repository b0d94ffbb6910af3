package training

import (
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/designs/training/model"
)

// place returns the worker that hosts each rank. Each worker gets ranks of only one part of the model, so that its ranks
// share one copy of the weights.
func place(workers []nodes.ID) []nodes.ID {
	var parts [model.Parts][]nodes.ID
	for i, id := range workers {
		p := model.Of(i)
		parts[p] = append(parts[p], id)
	}
	hosts := make([]nodes.ID, Ranks)
	for rank := range hosts {
		own := parts[model.Of(rank)]
		hosts[rank] = own[rank/model.Parts%len(own)]
	}
	return hosts
}

// distinct returns the workers in hosts, sorted and without duplicates.
func distinct(hosts []nodes.ID) []nodes.ID {
	return slices.Compact(slices.Sorted(slices.Values(hosts)))
}

// clique returns a subset of workers that can all reach each other. It repeatedly removes the worker with the most
// broken links. deaf(a, b) reports whether a gets no messages from b.
func clique(workers []nodes.ID, deaf func(a, b nodes.ID) bool) []nodes.ID {
	workers = slices.Clone(workers)
	for {
		worst, most := 0, 0
		for i, a := range workers {
			n := 0
			for _, b := range workers {
				if deaf(a, b) || deaf(b, a) {
					n++
				}
			}
			if n > most {
				worst, most = i, n
			}
		}
		if most == 0 {
			return workers
		}
		workers = slices.Delete(workers, worst, worst+1)
	}
}
