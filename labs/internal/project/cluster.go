package project

import (
	"fmt"
	"slices"
	"time"

	"faultlab/labs"
	"faultlab/nodes"
)

// A Group is a set of nodes that replicate the same data. All of its members are in one region.
type Group struct {
	Name    string
	Region  string
	Members []nodes.ID
}

// A Cluster lists the groups of a stage. Each node is in exactly one group.
type Cluster []Group

// OneNode is the group A with the single node n1.
func OneNode() Cluster { return Cluster{{Name: "A", Region: "east", Members: []nodes.ID{"n1"}}} }

// Groups returns one group of three nodes for each given region: A with n1 to n3, B with n4 to n6, and so on. A region may
// be repeated.
func Groups(regions ...string) Cluster {
	var c Cluster
	for i, region := range regions {
		g := Group{Name: string(rune('A' + i)), Region: region}
		for j := range 3 {
			g.Members = append(g.Members, nodes.ID(fmt.Sprint("n", 3*i+j+1)))
		}
		c = append(c, g)
	}
	return c
}

// Replicated reports whether a group has more than one member, and so needs consensus.
func (c Cluster) Replicated() bool {
	return slices.ContainsFunc(c, func(g Group) bool { return len(g.Members) > 1 })
}

func (c Cluster) size() int { return len(c.topology().Members) }

// Named returns the group with this name. It panics if there is none.
func (c Cluster) Named(name string) Group {
	return c[slices.IndexFunc(c, func(g Group) bool { return g.Name == name })]
}

// GroupOf returns the group of a node. It panics if the node is not in the cluster.
func (c Cluster) GroupOf(id nodes.ID) Group {
	return c[slices.IndexFunc(c, func(g Group) bool { return slices.Contains(g.Members, id) })]
}

// Home returns the node next to a client. No partition separates the two.
func Home(c *labs.Client) nodes.ID { return nodes.ID(c.Zone) }

// RoundTrip is the round-trip time between two regions.
const RoundTrip = 80 * time.Millisecond

// topology puts each node into a zone of the node's name.
func (c Cluster) topology() nodes.Topology {
	var t nodes.Topology
	for _, g := range c {
		for _, id := range g.Members {
			t.Members = append(t.Members, nodes.Member{ID: id, Region: g.Region, Zone: string(id)})
		}
	}
	regions := t.Regions()
	for i, a := range regions {
		for _, b := range regions[i+1:] {
			t.RoundTrips = append(t.RoundTrips, nodes.RoundTrip{A: a, B: b, Time: RoundTrip})
		}
	}
	return t
}

// Layout describes the cluster to a node.
type Layout struct {
	Groups  map[string][]nodes.ID `json:"groups" doc:"The members of each group, by group name. Each node is in exactly one group."`
	Regions map[string]string     `json:"regions" doc:"The region of each group, by group name."`
}

// LayoutOK acknowledges a Layout.
type LayoutOK struct{}

func (c Cluster) layout() Layout {
	l := Layout{Groups: map[string][]nodes.ID{}, Regions: map[string]string{}}
	for _, g := range c {
		l.Groups[g.Name], l.Regions[g.Name] = g.Members, g.Region
	}
	return l
}

func layoutEndpoint(l Layout) labs.Endpoint {
	return labs.Endpoint{
		About:   "Describes the cluster. A node gets this request at every start, after init and before any other message. The layout never changes.",
		Request: l, Replies: []any{LayoutOK{}},
	}
}
