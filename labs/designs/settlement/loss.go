package settlement

import (
	"slices"

	"faultlab/nodes"
	s "faultlab/nodes/designs/settlement"
)

// This file adapts the final reads to a permanent loss.

// Lost records a permanent loss.
func (w *workload) Lost(ids []nodes.ID) {
	w.lost = append(w.lost, ids...)
	w.read.stuck = w.layout.hasService(w.lost)
}

// needsLostNode reports whether a step of the final phase cannot complete without a node that is lost.
func (w *workload) needsLostNode(step any) bool {
	switch step := step.(type) {
	case at:
		return slices.Contains(w.lost, step.node)
	case mended:
		return slices.Contains(w.lost, nodes.ID(step))
	case s.Pay:
		return w.read.stuck
	}
	return false
}

// hasService reports whether the FX engine or a compliance service is among the nodes. Neither has a replica.
func (l *layout) hasService(ids []nodes.ID) bool {
	return slices.ContainsFunc(ids, func(id nodes.ID) bool { return id == l.fx || slices.Contains(l.compliance, id) })
}
