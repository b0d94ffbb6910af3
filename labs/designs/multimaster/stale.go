package multimaster

import (
	"slices"

	"faultlab/labs"
	"faultlab/nodes"
	mm "faultlab/nodes/designs/multimaster"
)

// A router updates its layout at the first redirect, and a local range splits within 2 ms. The ordinary load therefore
// almost never sends a key to a range that has just given it up. The requests in this file do so on purpose. They use the
// survive-region range, where a log entry takes a round trip between regions to commit.

// staleOrders returns the orders that split two lists off the survive-region range, one at a time, and move the lower list
// to another group. The members of that group have not heard of the first split, so they take the moved range for the owner
// of the upper list too. The last order sends them an append to that list.
func (w *workload) staleOrders(c *labs.Client) []order {
	lower, upper := key(surviving, staleKind, 1), key(surviving, staleKind, 2)
	routers, target := w.members[c.Region], w.layout.Status[1]
	w.raced = []string{lower, upper}
	w.value++
	late := mm.Txn{Session: operatorSession + " stale", Number: 1, Ops: []mm.Op{{F: mm.Append, Key: upper, Value: w.value}}}
	return []order{
		{body: mm.Split{At: upper}, to: routers, raced: upper},
		{body: mm.Split{At: lower}, to: routers, raced: lower},
		{body: mm.MoveRange{Range: lower, To: target.Name}, to: routers, raced: lower},
		{body: late, to: w.votersIn(target, c.Region), once: true},
	}
}

// readAtOldOwner returns the orders that append to a list in a local range that has just moved, and then read the list
// through another region. The router there has seldom heard of the move.
func (w *workload) readAtOldOwner(c *labs.Client, rng string) []order {
	if w.foreign {
		return nil
	}
	list := key(rng, staleKind, 1)
	remote := w.members[w.regions[(slices.Index(w.regions, c.Region)+1)%len(w.regions)]]
	txn := func(number uint64, op mm.Op) mm.Txn {
		return mm.Txn{Session: operatorSession + " moved", Number: number, Ops: []mm.Op{op}}
	}
	w.raced = append(w.raced, list)
	w.value++
	return []order{
		{body: txn(1, mm.Op{F: mm.Append, Key: list, Value: w.value}), to: w.members[c.Region], once: true},
		{body: txn(2, mm.Op{F: mm.Read, Key: list}), to: remote[:1], once: true},
	}
}

// race generates a transaction on the list that the operator is splitting off or moving, and addresses it to the old
// owner. ok is false if no such order is in flight, and for half of the requests while one is.
func (w *workload) race(c *labs.Client) (r labs.Request, ok bool) {
	o := &w.operator
	if !o.asking || o.orders[0].raced == "" || c.Rand.IntN(2) == 0 {
		return r, false
	}
	step := mm.Op{F: mm.Read, Key: o.orders[0].raced}
	if c.Rand.IntN(3) > 0 {
		w.value++
		step.F, step.Value = mm.Append, w.value
	}
	r = w.request(c, []mm.Op{step})
	r.To = w.votersIn(w.layout.Group(survivingGroup), c.Region)
	return r, true
}

// votersIn returns the initial voters of a group that are in a region.
func (w *workload) votersIn(g *mm.Range, region string) []nodes.ID {
	return slices.DeleteFunc(slices.Clone(g.Voters), func(id nodes.ID) bool { return !slices.Contains(w.members[region], id) })
}
