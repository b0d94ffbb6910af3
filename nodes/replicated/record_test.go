package replicated_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

var (
	widthKnob = nodes.Knob{Name: "width", Default: 4, Min: 1, Max: 9, Fixed: true}
	depthKnob = nodes.IntKnob("depth", 2, 1, 9, "")
)

func withKnobs() nodes.System {
	return system(func(d *replicated.Design) { d.Knobs = []nodes.Knob{widthKnob, depthKnob} })
}

func (c *operatedCluster) set(k nodes.Knob, value int64, ids ...nodes.ID) {
	for _, id := range ids {
		c.knobs[id] = map[string]int64{k.Name: value}
	}
}

// mustRefuse fails the test unless these nodes, in any order, are the next ones to stop, each with the given text.
func (c *operatedCluster) mustRefuse(text string, ids ...nodes.ID) {
	c.t.Helper()
	stopped := map[nodes.ID]bool{}
	for range ids {
		broken, ok := errors.AsType[*nodes.Broken](c.Run(c.Now() + 5*time.Second))
		if !ok || !strings.Contains(broken.What, text) {
			c.t.Fatalf("got %v, want a node that stops with %q", broken, text)
		}
		stopped[broken.Node] = true
	}
	for _, id := range ids {
		if !stopped[id] {
			c.t.Fatalf("%v stopped, but not %s", stopped, id)
		}
	}
}

func TestRestartWithAnotherFixedKnobIsRefused(t *testing.T) {
	c := operate(t, 1, withKnobs(), topology(1, 3))
	c.start("a1", "a2", "a3")
	c.mustAdd("a1", "A/x")
	c.stop("a1", "a2", "a3")
	c.set(widthKnob, 7, "a1")
	c.start("a1")
	c.mustRefuse("width is fixed for the life of a cluster: this node's disk has 4, but the node was started with 7", "a1")
	c.set(depthKnob, 9, "a1")
	c.start("a1", "a2")
	c.mustKeep("a1", "A/x")
	if first := depthKnob.Int(c.running["a1"].FirstTopology()); first != 2 {
		t.Errorf("the first depth is %d, want 2", first)
	}
}

func TestLateNodesWithAnotherFixedKnobAreRefusedUntilItIsCorrected(t *testing.T) {
	c := operate(t, 1, withKnobs(), topology(3, 3))
	c.startNew("a1", "a2", "a3")
	c.mustAdd("a1", "A/x")
	late := c.topology.IDs()[3:]
	c.set(widthKnob, 7, late...)
	c.start(late...)
	c.mustRefuse("has 4, but this node has 7", late...)
	c.mustKeep("a1", "A/x")
	clear(c.knobs)
	c.start(late...)
	c.mustAdd("a1", "B/x")
}

func TestMisconfiguredRegionOfANewClusterIsRefused(t *testing.T) {
	c := operate(t, 1, withKnobs(), topology(3, 3))
	c.set(widthKnob, 7, "a1", "a2", "a3")
	c.start(c.topology.IDs()...)
	c.mustRefuse("has 4, but this node has 7", "a1", "a2", "a3")
	clear(c.knobs)
	c.start("a1", "a2", "a3")
	c.mustAdd("b1", "C/x")
}

func TestRegionsWithDifferentFixedKnobsExchangeNoRequests(t *testing.T) {
	c := operate(t, 1, withKnobs(), topology(2, 3))
	c.set(widthKnob, 7, "b1", "b2", "b3")
	heal := c.cut(c.topology.In("A"), c.topology.In("B"))
	healBack := c.cut(c.topology.In("B"), c.topology.In("A"))
	c.startNew(c.topology.IDs()...)
	c.mustAdd("a1", "A/x")
	c.mustAdd("b1", "B/x")
	heal()
	healBack()
	c.run(3 * time.Second)
	c.mustNotServe("a1", "B/x")
	c.mustKeep("a1", "A/x")
}

func TestDiskWithoutARecordAdoptsTheGivenKnobs(t *testing.T) {
	c := operate(t, 1, system(nil), topology(1, 3))
	c.start("a1", "a2", "a3")
	c.mustAdd("a1", "A/x")
	c.stop("a1", "a2", "a3")
	c.system = withKnobs()
	c.set(widthKnob, 7, "a1", "a2")
	c.start("a1", "a2")
	c.mustKeep("a1", "A/x")
	c.start("a3")
	c.mustRefuse("has 7, but this node has 4; to join, the node needs that value and an empty data folder", "a3")
	c.stop("a1")
	clear(c.knobs)
	c.start("a1")
	c.mustRefuse("this node's disk has 7, but the node was started with 4", "a1")
}

func TestDelayedCallDoesNotIsolateANodeWhoseKnobWasCorrected(t *testing.T) {
	c := operate(t, 1, withKnobs(), topology(1, 3))
	c.startNew("a1", "a2")
	c.mustAdd("a1", "A/x")
	c.stop("a1")
	c.start("a1") // it now calls a3 until a3 answers
	slow := []nodes.Link{{From: "a3", To: "a1"}, {From: "a3", To: "a2"}}
	heal, err := c.Degrade(t.Context(), slow, nodes.Quality{Delay: 10 * time.Second})
	c.must(err)
	c.set(widthKnob, 7, "a3")
	c.start("a3")
	c.mustRefuse("has 4, but this node has 7", "a3")
	c.must(heal(t.Context()))
	clear(c.knobs)
	c.start("a3")
	c.run(15 * time.Second)
	c.stop("a2")
	c.mustAdd("a3", "A/x")
}

func TestNodeWithoutAGroupRefusesANewClusterOnceAllGroupsHaveStarted(t *testing.T) {
	c := operate(t, 1, oneGroup(3), topology(2, 3))
	c.startNew(c.topology.IDs()...)
	c.mustAdd("a1", "A/x")
	c.run(time.Second)
	c.stop("b1")
	c.startNew("b1")
	c.mustRefuse("without --new-cluster", "b1")
}
