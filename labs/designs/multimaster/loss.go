package multimaster

import (
	"slices"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	mm "faultlab/nodes/designs/multimaster"
)

// This file leaves out the ranges of a region that is lost permanently. All their replicas were in that region.

// Lost records a permanent loss.
func (w *workload) Lost(ids []nodes.ID) { w.lost = append(w.lost, ids...) }

// gone reports whether a key started in a group that is lost, so that no client need read it.
func (w *workload) gone(key string) bool {
	return len(w.lost) > 0 && isLost(w.layout.Group(w.layout.Find(key).Group), w.lost)
}

func isLost(group *mm.Range, lost []nodes.ID) bool {
	return !slices.ContainsFunc(group.Voters, func(id nodes.ID) bool { return !slices.Contains(lost, id) })
}

// durable judges O5.
func (j *judge) durable(h *history.History) history.Result {
	lost := judging.LostNodes(h)
	gone := func(key string) bool {
		first, last := j.layout.Group(j.layout.Find(key).Group), j.homes(h).lastKnown(key, h.End)
		return isLost(first, lost) || isLost(last, lost)
	}
	return checker.Durable{Of: j.lists, Gone: gone}.Check(h)
}
