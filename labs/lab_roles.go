package labs

import (
	"faultlab/checker/history"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A Crew is a set of nodes that a fault can hit all at once, such as all controllers. It is a role, like the leader of a group.
type Crew struct {
	Role string // "all controllers"
	Has  func(id nodes.ID) bool
}

// Ground returns the fault targets of [Grouped], plus the role of c. The parameter many is how often that role is
// listed: a higher value makes it a likelier target of faults that are aimed at a role. The first partition cuts off a
// region, and the first kill targets a role.
func (c Crew) Ground(t nodes.Topology, groups []replicated.Group, many int) nemesis.Ground {
	g := Grouped(t, groups)
	for range many {
		g.Roles = append(g.Roles, c.Role)
	}
	g.First = map[string]string{"partition": "region", "kill": "role"}
	return g
}

// Resolve returns the nodes that have a role: the crew, or the leader of a group. It can be used as [Lab.Resolve].
func (c Crew) Resolve(h *history.History, role string) (ids []nodes.ID) {
	if role != c.Role {
		return Leader(h, role)
	}
	for _, m := range h.Members {
		if id := nodes.ID(m.ID); c.Has(id) {
			ids = append(ids, id)
		}
	}
	return ids
}
