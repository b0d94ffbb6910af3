package edge

import (
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
	"faultlab/nodes/designs/edge"
	"faultlab/nodes/replicated"
)

// The second request arrives before the first one is logged. It must follow the object, and then move it on.
func TestConcurrentMovesBothTakeEffect(t *testing.T) {
	topology, _ := Lab().Topology(0)
	c, err := sim.Start(nodes.Spec{System: Lab().System, Topology: topology, Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	home := edge.Home(topology.Regions(), "t/o")
	var destinations []string // in the order of the replies
	var last any
	move := func(regions ...string) {
		for _, to := range regions {
			request := edge.Move{Tenant: "t", Object: "o", To: to}
			c.Call(nodes.Member{ID: "client", Region: home}, nodes.ID(strings.ToLower(home)+"1"), request, time.Second,
				func(reply any, _ bool) { destinations, last = append(destinations, to), reply })
		}
		if err := c.Run(c.Now() + movedIn); err != nil {
			t.Fatal(err)
		}
	}
	move() // the first elections
	move(slices.DeleteFunc(slices.Clone(topology.Regions()), func(region string) bool { return region == home })...)
	move(destinations[1])
	if last != (replicated.Done{}) {
		t.Errorf("the object is not in %s, where the later request sent it: %#v", destinations[1], last)
	}
}
