package replicated_test

import (
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// withSpares returns a running cluster of two regions. Its only group has three voters and nine spares in region A.
func withSpares(t *testing.T) *operatedCluster {
	c := operate(t, 1, system(func(d *replicated.Design) {
		d.Groups = func(t nodes.Topology) []replicated.Group {
			return []replicated.Group{{Name: "A", Voters: t.In("A")[:3], Spares: t.In("A")[3:]}}
		}
	}), topology(2, 12))
	c.startNew(c.topology.IDs()...)
	c.mustAdd("b1", "A/x")
	return c
}

func TestGatewaySpendsNoRoundTripsOnSpares(t *testing.T) {
	c := withSpares(t)
	for seconds := range 6 { // each cut leaves the gateway at another point of its search
		heal := c.cut([]nodes.ID{"b1"}, c.topology.In("A"))
		c.add("b1", "A/x", time.Duration(seconds+1)*time.Second)
		heal()
		c.run(2 * time.Second)
		start := c.Now()
		c.mustAdd("b1", "A/x")
		if took := c.Now() - start; took > 300*time.Millisecond {
			t.Errorf("after a cut of %d s, the first request took %v", seconds+1, took)
		}
	}
}

func TestGatewayFindsAGroupWhoseVotersWereAllReplaced(t *testing.T) {
	c := withSpares(t)
	former := []nodes.ID{"a1", "a2", "a3"}
	change := replicated.Reseat{Group: "A", In: []nodes.ID{"a10", "a11", "a12"}, Out: former}
	if _, ok := request[replicated.Done](c, "a12", change, 20*time.Second); !ok {
		t.Fatal("the members did not change")
	}
	c.mustKeep("b2", "A/x")
	c.stop(former...)
	c.mustKeep("b3", "A/x")
}
