package nemesis

import (
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"faultlab/nodes"
)

// This file chooses the nodes and links for the forms of each kind. The choices keep the order of the topology, so that a fault
// prints the same however its nodes were chosen.

// oneOrZero returns a random element, or the zero value if there is none.
func oneOrZero[T any](r *rand.Rand, all []T) (chosen T) {
	if len(all) > 0 {
		chosen = oneOf(r, all)
	}
	return chosen
}

// one returns a fault that targets one random node.
func one(r *rand.Rand, g Ground) Fault {
	ids := g.Topology.IDs()
	if len(ids) == 0 {
		return Fault{}
	}
	return Fault{Nodes: []nodes.ID{ids[r.IntN(len(ids))]}}
}

// storageNode targets a random member of a consensus group, which is a node that stores data.
func storageNode(r *rand.Rand, g Ground) Fault {
	return one(r, g.among(slices.Concat(g.groups()...)))
}

// minority targets as many random nodes as possible, such that no group loses more than it tolerates.
func minority(r *rand.Rand, g Ground) Fault {
	ids, chosen := g.Topology.IDs(), map[nodes.ID]bool{}
	room := func(id nodes.ID) bool {
		member := false
		for _, group := range g.groups() {
			if !slices.Contains(group, id) {
				continue
			}
			member = true
			gone := 1
			for _, other := range group {
				if chosen[other] {
					gone++
				}
			}
			if gone > tolerated(len(group)) {
				return false
			}
		}
		return member
	}
	for _, i := range r.Perm(len(ids)) {
		if room(ids[i]) {
			chosen[ids[i]] = true
		}
	}
	return Fault{Nodes: only(ids, func(id nodes.ID) bool { return chosen[id] })}
}

// allNodes targets all nodes.
func allNodes(_ *rand.Rand, g Ground) Fault {
	return Fault{Nodes: g.Topology.IDs(), Aim: "nodes"}
}

// region targets all nodes of a random region. It returns the zero Fault if there are fewer than two regions.
func region(r *rand.Rand, g Ground) Fault {
	regions := g.Topology.Regions()
	if len(regions) < 2 {
		return Fault{}
	}
	name := regions[r.IntN(len(regions))]
	return Fault{Nodes: g.Topology.In(name), Aim: name}
}

// zone targets all members of consensus groups in a random zone (a cloud, if the zones are clouds). It returns the zero Fault
// if they are in fewer than two zones.
func zone(r *rand.Rand, g Ground) Fault {
	in := map[string][]nodes.ID{}
	var zones []string
	for _, m := range g.Topology.Members {
		if slices.ContainsFunc(g.groups(), func(group []nodes.ID) bool { return slices.Contains(group, m.ID) }) {
			if in[m.Zone] == nil {
				zones = append(zones, m.Zone)
			}
			in[m.Zone] = append(in[m.Zone], m.ID)
		}
	}
	if len(zones) < 2 {
		return Fault{}
	}
	name := zones[r.IntN(len(zones))]
	return Fault{Nodes: in[name], Aim: name}
}

// leader targets the node that leads a random group when the fault is injected.
func leader(r *rand.Rand, g Ground) Fault {
	leads := func(role string) bool { return strings.HasPrefix(role, "leader") }
	return Fault{Role: oneOrZero(r, only(g.Roles, leads))}
}

// role returns a fault that targets a randomly chosen role. The nodes with that role are determined when the fault is
// injected.
func role(r *rand.Rand, g Ground) Fault { return Fault{Role: oneOrZero(r, g.Roles)} }

// pair returns two members of one group, in random order because a link has a direction. ok is false if no group has two.
func pair(r *rand.Rand, g Ground) (a, b nodes.ID, ok bool) {
	groups := only(g.orCluster(g.scopes()), func(group []nodes.ID) bool { return len(group) > 1 })
	if len(groups) == 0 {
		return "", "", false
	}
	group := groups[r.IntN(len(groups))]
	two := r.Perm(len(group))
	return group[two[0]], group[two[1]], true
}

// between returns a link from each node of the first list to each node of the second. No node has a link to itself.
func between(from, to []nodes.ID) []nodes.Link {
	var links []nodes.Link
	for _, a := range from {
		for _, b := range to {
			if a != b {
				links = append(links, nodes.Link{From: a, To: b})
			}
		}
	}
	return links
}

// both returns the links between a and b in both directions.
func both(a, b []nodes.ID) []nodes.Link { return append(between(a, b), between(b, a)...) }

// mesh returns all links between nodes.
func mesh(g Ground) []nodes.Link { return between(g.Topology.IDs(), g.Topology.IDs()) }

// around returns the links between the given nodes and all others, in both directions.
func around(g Ground, some []nodes.ID) []nodes.Link { return both(some, others(g, some)) }

// defaultLinks is the Kind.Links of most kinds. It returns the links that the form of f would generate for its nodes.
func defaultLinks(g Ground, f Fault) []nodes.Link {
	switch {
	case f.Role != "":
		return mesh(g)
	case f.Form == "link" || f.Form == "all":
		return inside(g, f.Nodes)
	case f.Form == "one-way" || f.Form == "bridge" || f.Form == "majorities-ring":
		return nil
	}
	return around(g, f.Nodes)
}

// others returns all nodes except the given ones.
func others(g Ground, some []nodes.ID) []nodes.ID {
	return only(g.Topology.IDs(), func(id nodes.ID) bool { return !slices.Contains(some, id) })
}

// sample returns k random ids, in their original order.
func sample(r *rand.Rand, ids []nodes.ID, k int) []nodes.ID {
	chosen := map[nodes.ID]bool{}
	for _, i := range r.Perm(len(ids))[:k] {
		chosen[ids[i]] = true
	}
	return only(ids, func(id nodes.ID) bool { return chosen[id] })
}

// only returns the elements for which keep returns true.
func only[T any](all []T, keep func(T) bool) []T {
	var kept []T
	for _, x := range all {
		if keep(x) {
			kept = append(kept, x)
		}
	}
	return kept
}

// uniform returns a random duration from lo to hi inclusive, in steps of a microsecond.
func uniform(r *rand.Rand, lo, hi time.Duration) time.Duration {
	return lo + time.Duration(r.Int64N(int64((hi-lo)/time.Microsecond)+1))*time.Microsecond
}

// within returns a random number from lo to hi inclusive.
func within(r *rand.Rand, lo, hi int) int { return lo + r.IntN(hi-lo+1) }

// join returns the ids separated by spaces.
func join(ids []nodes.ID) string {
	var b strings.Builder
	for i, id := range ids {
		if i > 0 {
			b.WriteByte(' ')
		}
		b.WriteString(string(id))
	}
	return b.String()
}

// needNodes validates a fault that must target nodes. It is used as Kind.Check.
func needNodes(f Fault) error {
	if len(f.Nodes) == 0 && f.Role == "" {
		return errors.New(`the fault has no target: set "nodes" or "role"`)
	}
	return nil
}

// needLinks validates a fault that degrades links. It is used as Kind.Check.
func needLinks(f Fault) error {
	hitsHelpers := len(f.Types) > 0 && len(f.Nodes) > 0
	if len(f.Links) == 0 && !hitsHelpers {
		return errors.New(`the fault affects no link: set "links", such as [a1>b1], or "nodes" and a "form" that selects links`)
	}
	return nil
}

// needQuality returns a Kind.Check for a fault whose link quality must have an effect. advice describes one that has none.
func needQuality(advice string, effective func(nodes.Quality) bool) func(Fault) error {
	return func(f Fault) error {
		if f.Quality == nil || !effective(*f.Quality) {
			return errors.New("the fault " + advice + ` in "quality"`)
		}
		return needLinks(f)
	}
}
