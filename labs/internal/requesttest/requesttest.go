// Package requesttest sends chosen requests to a simulated cluster without faults, and checks the types of the replies.
package requesttest

import (
	"testing"
	"time"

	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

const replyTimeout = 5 * time.Second // the default over HTTP

// A Cluster fails its test if a node crashes or does not reply.
type Cluster struct {
	Node nodes.ID // receives the requests; initially the first node

	t      *testing.T
	sim    *sim.Cluster
	client nodes.Member
}

// Start starts a lab's default cluster, and waits for the first elections. Messages pass through the wire format.
func Start(t *testing.T, lab labs.Lab) *Cluster {
	t.Helper()
	topology, err := lab.Topology(0)
	if err != nil {
		t.Fatal(err)
	}
	s, err := sim.Start(nodes.Spec{System: lab.System, Topology: topology, Seed: 1, Recode: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	first := topology.Members[0]
	c := &Cluster{first.ID, t, s, nodes.Member{ID: "client", Region: first.Region, Zone: first.Zone}}
	c.Wait(3 * time.Second)
	return c
}

// Wait advances the simulated time.
func (c *Cluster) Wait(d time.Duration) {
	c.t.Helper()
	if err := c.sim.Run(c.sim.Now() + d); err != nil {
		c.t.Fatal(err)
	}
}

// Send sends requests concurrently, once each, and returns their replies.
func (c *Cluster) Send(requests ...any) []any {
	c.t.Helper()
	replies, pending := make([]any, len(requests)), len(requests)
	for i, request := range requests {
		c.sim.Call(c.client, c.Node, request, replyTimeout, func(reply any, ok bool) {
			if !ok {
				c.t.Errorf("%T%+.60v got no reply", request, request)
			}
			replies[i] = reply
			pending--
		})
	}
	for pending > 0 {
		c.Wait(10 * time.Millisecond)
	}
	return replies
}

// Want sends requests concurrently. Exactly one reply must have the type R, and Want returns that reply.
func Want[R any](c *Cluster, requests ...any) R {
	c.t.Helper()
	var matches []R
	replies := c.Send(requests...)
	for _, reply := range replies {
		if r, ok := reply.(R); ok {
			matches = append(matches, r)
		}
	}
	if len(matches) != 1 {
		c.t.Fatalf("got %#v, want one %T", replies, *new(R))
	}
	return matches[0]
}

// Each makes a node the receiver, and sends requests in turn. Every reply must have the type R. It returns the last.
func Each[R any](c *Cluster, to nodes.ID, requests ...any) (last R) {
	c.t.Helper()
	c.Node = to
	for _, request := range requests {
		last = Want[R](c, request)
	}
	return last
}
