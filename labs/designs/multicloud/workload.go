package multicloud

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	p "faultlab/nodes/designs/multicloud"
)

const (
	keeps     = 4  // with this many resources, a client deletes more often than it creates
	changes   = 15 // the percentage of requests that are changes
	settledIn = 35 // a client makes no changes after this many requests of the recovery phase (about 10 s)

	deadline = 1200 * time.Millisecond // the deadline of each request
)

// A workload generates the clients' requests. Each client owns a few resources and changes them occasionally. Clients
// also read their own resources, the resources of other clients, and the bill.
type workload struct {
	t     nodes.Topology
	mine  map[nodes.ID][]p.Is // each client's resources; the field Cloud holds the resource's name
	all   []string
	calm  map[nodes.ID]int
	final map[nodes.ID]int
}

func newWorkload(t nodes.Topology, _ *rand.Rand) labs.Workload {
	return &workload{t: t, mine: map[nodes.ID][]p.Is{}, calm: map[nodes.ID]int{}, final: map[nodes.ID]int{}}
}

// Next returns a client's next request. In the final phase, each client reads the bill once.
func (w *workload) Next(c *labs.Client, phase history.Phase) (labs.Request, bool) {
	switch phase {
	case history.Final:
		w.final[c.ID]++
		return w.control(c, p.Bill{}), w.final[c.ID] == 1
	case history.Recovery:
		w.calm[c.ID]++
	}
	mine := w.mine[c.ID]
	switch n := c.Rand.IntN(100); {
	case w.calm[c.ID] < settledIn && (n < changes || c.Number < keeps):
		return w.control(c, w.change(c, mine)), true
	case n == 95:
		return w.control(c, p.Get{Resource: nobodys[c.Rand.IntN(len(nobodys))]}), true
	case n > 95 || len(w.all) == 0:
		return w.control(c, p.Bill{}), true
	case n < 50 && len(mine) > 0:
		return w.control(c, p.Get{Resource: mine[c.Rand.IntN(len(mine))].Cloud}), true
	}
	return w.control(c, p.Get{Resource: w.all[c.Rand.IntN(len(w.all))]}), true
}

func (w *workload) change(c *labs.Client, mine []p.Is) any {
	id := fmt.Sprint(c.ID, "/", c.Number)
	n := c.Rand.IntN(10)
	switch {
	case len(mine) >= keeps && n < 6 || len(mine) > 2 && n < 1:
		return p.Delete{Resource: mine[0].Cloud}
	case len(mine) > 1 && n < 4:
		x := mine[c.Rand.IntN(len(mine))]
		u := p.Update{ID: id, Resource: x.Cloud, Size: 1 + c.Rand.IntN(3)}
		if n < 2 {
			u.If = x.Generation
		}
		switch c.Rand.IntN(30) {
		case 0:
			u.Size = 0
		case 1:
			u.Size = 5
		case 2:
			u.Size = 4
		case 3:
			u.Resource = nobodys[c.Rand.IntN(len(nobodys))]
		case 4:
			return p.Delete{Resource: nobodys[c.Rand.IntN(len(nobodys))]}
		}
		return u
	}
	b := p.Create{ID: id, Kind: "machine", Size: 1 + c.Rand.IntN(2), Where: "any", Single: c.Rand.IntN(2) == 0}
	switch c.Rand.IntN(80) { // occasionally use an invalid value, or the largest valid one
	case 0:
		b.Size = 5
	case 1:
		b.Where = "moon"
	case 2:
		b.Size = 0
	case 3:
		b.Kind = "ship"
	case 4:
		b.ID = ""
	case 5:
		b.ID += strings.Repeat("x", 65-len(b.ID))
	case 6:
		b.ID += strings.Repeat("x", 64-len(b.ID))
	case 7:
		b.Size = 4
	}
	if !valid(b) {
		return b
	}
	switch c.Rand.IntN(12) {
	case 0:
		b.Kind, b.Single = "bucket", false
	case 1:
		b.Kind, b.Single = "address", false
	case 2, 3:
		b.Where = p.Clouds[c.Rand.IntN(2)] // aws or azure: the quota of gcp is too small for pinned machines
	}
	return b
}

// control returns a request that goes to the control node in the client's cloud, and to the others after a timeout.
func (w *workload) control(c *labs.Client, body any) labs.Request {
	voters := p.Groups(w.t)[0].Voters
	first := slices.IndexFunc(voters, func(id nodes.ID) bool {
		m, _ := w.t.Member(id)
		return m.Region == c.Region
	})
	return labs.Request{Body: body, To: slices.Concat(voters[first:], voters[:first]), Wait: 500 * time.Millisecond, Deadline: deadline}
}

// Done updates the client's list of resources and their generations after an operation.
func (w *workload) Done(c *labs.Client, op *history.Op) {
	switch in := op.In.(type) {
	case p.Create:
		if out, ok := op.Out.(p.Accepted); ok {
			w.mine[c.ID] = append(w.mine[c.ID], p.Is{Cloud: out.Resource, Generation: 1})
			w.all = append(w.all, out.Resource)
		}
	case p.Get:
		if out, ok := op.Out.(p.Is); ok {
			for i := range w.mine[c.ID] {
				if x := &w.mine[c.ID][i]; x.Cloud == in.Resource {
					x.Generation = out.Generation
				}
			}
		}
	case p.Delete:
		w.mine[c.ID] = slices.DeleteFunc(w.mine[c.ID], func(x p.Is) bool { return x.Cloud == in.Resource })
	}
}
