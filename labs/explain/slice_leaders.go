package explain

import (
	"slices"

	"faultlab/labs/trace"
)

// addLeaders adds the leader changes that show which node led each consensus group at each event of the causal slice.
// It also adds the last leadership of each node that replied to a client.
func (s *slice) addLeaders(sc scope) {
	changes := map[string][]*trace.Event{} // by group
	for i := range s.between(0, s.horizon) {
		if e := &s.Events[i]; e.Kind == trace.Leader {
			changes[e.Group] = append(changes[e.Group], e)
		}
	}
	var found []*trace.Event
	latest := func(group, node string, before trace.ID) {
		for _, e := range slices.Backward(changes[group]) {
			if e.ID < before && (node == "" || e.Node == node) {
				found = append(found, e)
				return
			}
		}
	}
	for _, e := range s.sorted() {
		latest(e.Group, "", e.ID)
	}
	for _, op := range s.ops {
		if reply := s.answer(op); reply != nil && s.alone(op) {
			for _, group := range sc.groups {
				latest(group, "", reply.ID)
				latest(group, reply.Node, reply.ID)
			}
		}
	}
	for _, e := range found {
		// Show the first leader of a group only if a later leader is shown too.
		other := func(o *trace.Event) bool { return o.Group == e.Group && o != e }
		if e != changes[e.Group][0] || slices.ContainsFunc(found, other) {
			s.add(e)
		}
	}
}
