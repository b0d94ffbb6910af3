package controlplane

import (
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A layout lists the controllers and the machines of each region. The lab derives it from its own topology, and queries
// no node.
type layout struct {
	Regions               []string
	Controllers, Machines map[string][]nodes.ID
	topology              nodes.Topology
}

func layoutOf(t nodes.Topology) *layout {
	l := &layout{Regions: t.Regions(), Controllers: map[string][]nodes.ID{}, Machines: map[string][]nodes.ID{}, topology: t}
	for _, m := range t.Members {
		of := l.Machines
		if !isMachine(string(m.ID)) {
			of = l.Controllers
		}
		of[m.Region] = append(of[m.Region], m.ID)
	}
	return l
}

// isMachine reports whether a node is a machine, such as am1, and not a controller, such as a1.
func isMachine(id string) bool { return len(id) > 1 && id[1] == 'm' }

// away returns the round-trip time between two regions.
func (l *layout) away(from, to string) time.Duration {
	a, _ := l.topology.Member(l.Machines[from][0])
	b, _ := l.topology.Member(l.Machines[to][0])
	return l.topology.RoundTrip(a, b)
}

// groups returns one Raft group for each region. Its voters are the region's controllers.
func groups(t nodes.Topology) (all []replicated.Group) {
	l := layoutOf(t)
	for _, region := range l.Regions {
		all = append(all, replicated.Group{Name: region, Voters: l.Controllers[region]})
	}
	return all
}
