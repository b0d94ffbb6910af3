package nemesis

import (
	"errors"
	"math/rand/v2"
	"time"

	"faultlab/nodes"
)

// partition cuts only links between nodes. A client still reaches the nodes of its own region, whichever side they are on.
var partition = Kind{
	Name:  "partition",
	Code:  "N4",
	About: "links between nodes are cut; clients can still reach their nearby nodes",
	Works: has[Links],
	Check: func(f Fault) error {
		if f.Form == "flapping" && f.Every <= 0 {
			return errors.New(`the fault has no period: set "every", the time between two cuts`)
		}
		if f.Quality != nil && !f.Quality.Cut {
			return errors.New(`the partition cuts nothing: remove "quality", or use the kind slow, loss or reorder`)
		}
		return needLinks(f)
	},
	Options: []Option{optionEvery},
	Links:   defaultLinks,
	Inject:  degrade,
}.with(
	form{"halves", halves},
	form{"one-node", cutOff(one)},
	form{"minority", cutOff(minority)},
	form{"majorities-ring", majoritiesRing},
	form{"bridge", bridge},
	form{"region", cutOff(region)},
	form{"one-way", oneWay},
	form{"link", oneLink},
	form{"flapping", flapping},
	form{"leader", cutOffLeader},
).named(form{"zone", cutOff(zone)})

// cutOff returns a generator of faults that cut the chosen nodes, as a group, from all others in both directions.
func cutOff(choose func(*rand.Rand, Ground) Fault) func(*rand.Rand, Ground) Fault {
	return linkFault(choose, around, func(*rand.Rand) *nodes.Quality { return nil })
}

// halves splits the nodes into two random halves.
func halves(r *rand.Rand, g Ground) Fault {
	ids := g.Topology.IDs()
	if len(ids) < 2 {
		return Fault{}
	}
	side := sample(r, ids, len(ids)/2)
	return Fault{Nodes: side, Links: around(g, side), Aim: join(side) + " | " + join(others(g, side))}
}

// majoritiesRing lets each node see a different majority. It puts the nodes on a ring and cuts each from all but its nearest.
func majoritiesRing(r *rand.Rand, g Ground) Fault {
	ids := g.Topology.IDs()
	n := len(ids)
	ring := make([]nodes.ID, n)
	for at, i := range r.Perm(n) {
		ring[at] = ids[i]
	}
	reach := (n/2 + 1) / 2 // nodes visible on each side; with the node itself they form a majority
	f := Fault{Nodes: ids, Aim: join(ring)}
	for i, a := range ring {
		for j, b := range ring {
			if apart := min((i-j+n)%n, (j-i+n)%n); apart > reach {
				f.Links = append(f.Links, nodes.Link{From: a, To: b})
			}
		}
	}
	if len(f.Links) == 0 {
		return Fault{}
	}
	return f
}

// bridge splits the nodes into two halves that cannot reach each other, and one node that reaches both.
func bridge(r *rand.Rand, g Ground) Fault {
	if len(g.Topology.Members) < 3 {
		return Fault{}
	}
	middle := one(r, g).Nodes
	rest := others(g, middle)
	side := sample(r, rest, len(rest)/2)
	far := others(g, append(side[:len(side):len(side)], middle...))
	return Fault{Nodes: middle, Links: both(side, far), Aim: join(side) + " | " + join(middle) + " | " + join(far)}
}

// oneWay cuts either the incoming or the outgoing links of one node or one region.
func oneWay(r *rand.Rand, g Ground) Fault {
	f := one(r, g)
	if wide := region(r, g); len(wide.Nodes) > 0 && r.IntN(2) == 0 {
		f = wide
	}
	rest := others(g, f.Nodes)
	if r.IntN(2) == 0 {
		f.Links, f.Aim = between(f.Nodes, rest), "from "+join(f.Nodes)
	} else {
		f.Links, f.Aim = between(rest, f.Nodes), "to "+join(f.Nodes)
	}
	if len(f.Links) == 0 {
		return Fault{}
	}
	return f
}

// oneLink cuts only the links between two members of one group.
func oneLink(r *rand.Rand, g Ground) Fault {
	a, b, ok := pair(r, g)
	if !ok {
		return Fault{}
	}
	return Fault{Nodes: []nodes.ID{a, b}, Links: both([]nodes.ID{a}, []nodes.ID{b})}
}

// flapping repeatedly cuts off one node, a minority or a region.
func flapping(r *rand.Rand, g Ground) Fault {
	ways := []func(*rand.Rand, Ground) Fault{cutOff(one), cutOff(minority), cutOff(region)}
	for _, i := range r.Perm(len(ways)) {
		if f := ways[i](r, g); len(f.Links) > 0 {
			f.Every = uniform(r, 400*time.Millisecond, 3*time.Second)
			return f
		}
	}
	return Fault{}
}

// cutOffLeader cuts the leader of one group from all other nodes. The links are selected when the fault is injected.
func cutOffLeader(r *rand.Rand, g Ground) Fault {
	f := leader(r, g)
	if f.Role != "" {
		f.Links = mesh(g)
	}
	return f
}
