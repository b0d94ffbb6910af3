package judging

import (
	"slices"

	"faultlab/checker/history"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// This file finds the nodes that a run has lost permanently.

// IsLoss reports whether w is the window of a fault with nemesis.Fault.Permanent that took effect.
func IsLoss(w history.Window) bool { return w.Kind != nemesis.Custom && len(w.Permanent) > 0 }

// LostNodes returns the nodes of all permanent losses.
func LostNodes(h *history.History) (lost []nodes.ID) {
	for _, w := range h.Windows {
		for _, id := range w.Permanent {
			if IsLoss(w) {
				lost = append(lost, nodes.ID(id))
			}
		}
	}
	return lost
}

// LostRegions returns the regions whose nodes are all lost.
func LostRegions(h *history.History) (regions []string) {
	lost := LostNodes(h)
	for _, m := range h.Members {
		survives := func(o history.Member) bool { return o.Region == m.Region && !slices.Contains(lost, nodes.ID(o.ID)) }
		if !slices.Contains(regions, m.Region) && !slices.ContainsFunc(h.Members, survives) {
			regions = append(regions, m.Region)
		}
	}
	return regions
}

// NotAfterLoss returns the result of a guarantee that makes no claim once a part of the system is lost, such as "a region".
func NotAfterLoss(part string) history.Result {
	return Inapplicable("the guarantee does not apply after the permanent loss of %s", part)
}
