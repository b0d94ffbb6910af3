package checker

import (
	"faultlab/checker/history"
	"faultlab/internal/plural"
)

// A Copy is the state of one object on one replica.
type Copy struct {
	Of    string // a key, a shard
	Who   string // a replica, a region
	State string // equal only if the replicas' states are equal
}

// Convergence checks that replicas converge: for each object, the last states read from all replicas are equal.
type Convergence struct {
	// View returns the states that an OK operation read from one replica. It should return only reads made after the system
	// should have converged, such as those of the final phase.
	View    func(op *history.Op) (copies []Copy)
	AtLeast int // objects read from at least two replicas that a pass needs; 0: 1
}

// Check judges all of h.
func (c Convergence) Check(h *history.History) history.Result {
	type last struct {
		Copy
		op int
	}
	things := map[string][]last{} // in the order in which the replicas were first read
	var order []string
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Outcome != history.OK {
			continue
		}
		for _, x := range c.View(op) {
			list, known := things[x.Of]
			if !known {
				order = append(order, x.Of)
			}
			at := 0
			for at < len(list) && list[at].Who != x.Who {
				at++
			}
			if at == len(list) {
				list = append(list, last{})
			}
			list[at] = last{x, i}
			things[x.Of] = list
		}
	}
	compared := 0
	for _, of := range order {
		list := things[of]
		for _, x := range list[1:] {
			if x.State != list[0].State {
				return history.Refuted(indices(h, list[0].op, x.op), "%s did not converge: %s has %s (%s), %s has %s (%s)",
					of, list[0].Who, list[0].State, name(&h.Ops[list[0].op]), x.Who, x.State, name(&h.Ops[x.op])).As("diverged")
			}
		}
		if len(list) > 1 {
			compared++
		}
	}
	r := history.Passed("all replicas converged on %s", plural.Count(compared, "item"))
	if least := or(c.AtLeast, 1); compared < least {
		r = history.Scarce("replicas could be compared on only %s; the minimum is %d", plural.Count(compared, "item"), least)
	}
	r.Evidence = map[string]any{"compared": compared}
	return r
}
