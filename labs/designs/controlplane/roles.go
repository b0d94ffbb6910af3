package controlplane

import (
	"strings"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	p "faultlab/nodes/designs/controlplane"
)

// The prefixes of the lab's own role names. The region follows the prefix.
const (
	everyController = "all controllers of "
	busiest         = "busiest machine of "
)

// roles returns the names of the lab-specific roles that faults can target. Each name appears several times, so that
// faults target the role more often.
func roles(l *layout) (all []string) {
	for _, region := range l.Regions {
		for range 3 {
			all = append(all, everyController+region, busiest+region)
		}
		all = append(all, everyController+region)
	}
	return all
}

// resolve returns the nodes that currently have a role.
func resolve(h *history.History, role string) (ids []nodes.ID) {
	if region, is := strings.CutPrefix(role, busiest); is {
		return busy(h, region)
	}
	region, is := strings.CutPrefix(role, everyController)
	if !is {
		return labs.Leader(h, role)
	}
	for _, m := range h.Members {
		if id := nodes.ID(m.ID); m.Region == region && !isMachine(m.ID) {
			ids = append(ids, id)
		}
	}
	return ids
}

// busy returns the busiest machine of a region, measured by its number of ready replicas plus volume copies. In a tie,
// it returns the first machine. It returns nil if no machine has reported a replica or a copy.
func busy(h *history.History, region string) []nodes.ID {
	last := map[string]int{}
	for i := range h.Events {
		if r, tells := h.Events[i].Event.(p.Runs); tells {
			last[h.Events[i].Node] = len(r.Ready) + len(r.Copies)
		}
	}
	most, found := 0, []nodes.ID(nil)
	for _, m := range h.Members {
		if n := last[m.ID]; m.Region == region && n > most {
			most, found = n, []nodes.ID{nodes.ID(m.ID)}
		}
	}
	return found
}
