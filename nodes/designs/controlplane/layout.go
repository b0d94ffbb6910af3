package controlplane

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

const (
	// Room is a machine's capacity for replicas, in the unit of Want.Size.
	Room = 10
	// Able is the number of units of work that a replica can serve per second.
	Able = 60
	// Grace is how long a permission to stop a replica is valid, counted from when the machine requested it.
	Grace = 400 * time.Millisecond

	reportEvery = 500 * time.Millisecond
	cell        = 4 // machines per cell; a volume never leaves its cell, so each cell tolerates one lost machine
)

// A Layout holds each node's role, which follows from its name. In region A, a1 to a3 are the controllers, and am1, am2
// and so on are the machines.
type Layout struct {
	Regions     []string
	Controllers map[string][]nodes.ID
	Machines    map[string][]nodes.ID
	Racks       map[nodes.ID]string // a region's controllers share a rack that has the region's name
	topology    nodes.Topology
}

// NewLayout returns the layout of a topology.
func NewLayout(t nodes.Topology) *Layout {
	l := &Layout{Regions: t.Regions(), Controllers: map[string][]nodes.ID{}, Machines: map[string][]nodes.ID{}, Racks: map[nodes.ID]string{}, topology: t}
	for _, m := range t.Members {
		if isMachine(m.ID) {
			l.Machines[m.Region] = append(l.Machines[m.Region], m.ID)
			l.Racks[m.ID] = m.Zone
		} else {
			l.Controllers[m.Region] = append(l.Controllers[m.Region], m.ID)
			l.Racks[m.ID] = m.Region
		}
	}
	return l
}

// isMachine reports whether a node is a machine, and not a controller.
func isMachine(id nodes.ID) bool { return len(id) > 1 && id[1] == 'm' }

// cellOf returns the machines of the cell that contains machine id. A volume moves only within its cell.
func (l *Layout) cellOf(region string, id nodes.ID) []nodes.ID {
	all := l.Machines[region]
	first := slices.Index(all, id) / cell * cell
	return all[first:min(first+cell, len(all))]
}

// away returns the round-trip time between two regions.
func (l *Layout) away(from, to string) time.Duration {
	a, _ := l.topology.Member(l.Machines[from][0])
	b, _ := l.topology.Member(l.Machines[to][0])
	return l.topology.RoundTrip(a, b)
}

// regionOf returns the region of a node, which follows from its name: am1 is in A.
func regionOf(id nodes.ID) string { return strings.ToUpper(string(id[:min(1, len(id))])) }

// home returns the region of a service: A for A/s1. If that part of the name is empty, it returns "?", which names no
// region.
func home(service string) string {
	region, _, _ := strings.Cut(service, "/")
	return cmp.Or(region, "?")
}

// Groups returns one Raft group for each region. Its voters are the region's controllers.
func Groups(t nodes.Topology) (all []replicated.Group) {
	l := NewLayout(t)
	for _, region := range l.Regions {
		all = append(all, replicated.Group{Name: region, Voters: l.Controllers[region], About: l})
	}
	return all
}

// groupOf returns the name of the Raft group that handles a client request, or "" if no group does. It also
// returns "" for a Drain, which role.drain forwards.
func groupOf(request any) string {
	switch b := request.(type) {
	case Want:
		return home(b.Service)
	case Why:
		return home(b.Service)
	case Drill:
		return home(b.Service)
	case Switch:
		return cmp.Or(b.Region, "?")
	}
	return ""
}
