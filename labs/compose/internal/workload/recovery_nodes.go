package workload

import (
	"fmt"
	"slices"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
)

// This file has the part of the guarantee R1 that each node serves again.

// nodeDown is the anomaly of a node that never serves again.
const nodeDown = "node-down"

// sharers returns the nodes that served requests at the same time as another node, before the first fault. Any other node may
// be a standby. It returns nothing if the user has set x-lab.every_node, which selects a stricter check or none.
func (s settings) sharers(ops []history.Op) (names []string) {
	first, last := map[string]int{}, map[string]int{}
	for i := range ops {
		if op := &ops[i]; s.Converges && op.Phase == history.WarmUp && served(op) {
			if _, seen := first[op.Node]; !seen {
				first[op.Node] = i
			}
			last[op.Node] = i
		}
	}
	for _, name := range s.names() {
		overlaps := func(other string) bool {
			return other != name && first[other] < last[name] && first[name] < last[other]
		}
		if slices.ContainsFunc(s.names(), overlaps) {
			names = append(names, name)
		}
	}
	return names
}

// silentSharer judges the sharers that answer no request after the last heal, while other nodes serve. It returns the zero
// result if there is none.
func (s settings) silentSharer(h *history.History) (worst history.Result) {
	if lostNodes(h) || s.exemptBackend(h) != "" { // the node may depend on what was lost
		return worst
	}
	for _, name := range s.sharers(h.Ops) {
		var failures []*history.Op
		back, others := false, false
		for i := range h.Ops {
			switch op := &h.Ops[i]; {
			case op.Call < h.Healed || op.Out == maskedReply:
			case op.Node != name:
				others = others || served(op)
			case answered(op):
				back = true
			default:
				failures = append(failures, op)
			}
		}
		mayStayDown := func(e exit) bool { return e.node == name && !e.Restarts && (e.Expected || s.excusesExit(h, e)) }
		excused := s.Exempt(h, name) || hadBadDisk(h, name, h.End) || slices.ContainsFunc(exitsSince(h, h.Healed), mayStayDown)
		if back || !others || len(failures) < downAfter || excused {
			continue
		}
		last := failures[len(failures)-1]
		reason := fmt.Sprintf("%s served requests before the faults, but none in the %s after the last heal (%s), while "+
			"other nodes did%s; if it need not serve, leave it out of x-lab.nodes or set x-lab.every_node to false",
			name, judging.Seconds(last.Return-h.Healed), plural.Count(len(failures), "attempt"), errorsOf(failures).Text)
		if last.Return >= h.Healed+s.failsAfter() {
			return history.Refuted([]int{last.Index}, "%s", reason).As(nodeDown).
				Late(h.Healed, last.Return, last.Return-h.Healed-s.RecoverWithin)
		}
		worst = history.Doubted("%s", reason)
	}
	return worst
}
