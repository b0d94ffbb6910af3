package replicated_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

func TestNewClusterStartsWithoutMembershipChanges(t *testing.T) {
	c := operate(t, 1, system(nil), topology(3, 4))
	c.start(c.topology.IDs()...)
	c.run(150 * time.Millisecond) // one round trip between regions
	for _, id := range []nodes.ID{"a1", "b1", "c1"} {
		if group := string(id[0] - 'a' + 'A'); !c.running[id].Leads(group) {
			t.Errorf("%s does not lead %s", id, group)
		}
	}
	c.run(10 * time.Second)
	if c.rejoins > 0 || len(c.seats) > 0 {
		t.Errorf("%d members rejoined, and the members changed to %v", c.rejoins, c.seats)
	}
}

func TestLateNodesAndRegionsJoin(t *testing.T) {
	c := operate(t, 1, system(nil), topology(2, 3))
	c.start("a2", "a3")
	c.mustAdd("a2", "A/x")
	c.start("a1", "b1", "b2", "b3")
	c.mustAdd("a1", "B/x")
	c.run(2 * time.Second)
	c.stop("a2")
	c.mustAdd("a1", "A/x")
	c.mustKeep("b1", "A/x")
}

func TestRestartsBeforeTheFirstElectionDoNotBlockIt(t *testing.T) {
	c := operate(t, 1, system(nil), topology(2, 3))
	c.start("b1", "b2", "b3")
	for _, id := range []nodes.ID{"a1", "a2", "a3", "a1"} {
		c.start(id)
		c.run(5 * time.Second)
		c.stop(id)
	}
	c.start("a1", "a2")
	c.mustAdd("a1", "A/x")
}

func TestEmptyNodeDoesNotElectALaggingPeer(t *testing.T) {
	c := operate(t, 1, system(nil), topology(1, 3))
	c.start("a1", "a2", "a3")
	c.mustAdd("a1", "A/x")
	c.stop("a3")
	c.mustAdd("a1", "A/x")
	c.stop("a1")
	c.wipe("a2")
	c.start("a2", "a3")
	c.mustNotServe("a3", "A/x")
	c.start("a1")
	c.mustKeep("a2", "A/x")
}

func TestAnotherRegionStopsAnEmptyMajority(t *testing.T) {
	c := operate(t, 1, system(nil), topology(2, 3))
	c.start("a1", "a2", "b1")
	c.mustAdd("a1", "A/x")
	c.run(3 * time.Second)
	c.stop("a1", "b1")
	c.wipe("a2")
	c.start("a2", "a3", "b1")
	c.mustNotServe("a3", "A/x")
}

func TestGroupThatLostAllDisksDoesNotStartAgain(t *testing.T) {
	c := operate(t, 1, system(nil), topology(2, 3))
	c.start(c.topology.IDs()...)
	c.mustAdd("a1", "A/x")
	c.run(time.Second)
	c.wipe("a1", "a2", "a3")
	c.start("a1", "a2", "a3")
	c.mustNotServe("a1", "A/x")
}

func TestNodesOfAnAnnouncedClusterLearnOfOtherGroups(t *testing.T) {
	for _, missesAnnouncement := range []bool{false, true} {
		c := operate(t, 1, system(nil), topology(2, 3))
		c.toldNew = true
		heal := func() {}
		if missesAnnouncement {
			heal = c.cut(c.topology.In("A"), c.topology.In("B"))
		}
		c.start(c.topology.IDs()...)
		c.mustAdd("a1", "A/x")
		c.run(100 * time.Millisecond)
		heal()
		if missesAnnouncement {
			c.run(time.Second)
		}
		c.wipe("a1", "a2", "a3")
		c.start("a1", "a2", "a3")
		c.mustNotServe("a1", "A/x")
	}
}

// oneGroup returns a system whose only group has the first n nodes as voters.
func oneGroup(n int) nodes.System {
	return system(func(d *replicated.Design) {
		d.Groups = func(t nodes.Topology) []replicated.Group { return []replicated.Group{{Name: "A", Voters: t.IDs()[:n]}} }
	})
}

// cut drops the messages from some nodes to others, until heal is called.
func (c *operatedCluster) cut(from, to []nodes.ID) (heal func()) {
	var links []nodes.Link
	for _, a := range from {
		for _, b := range to {
			if a != b {
				links = append(links, nodes.Link{From: a, To: b})
			}
		}
	}
	undo, err := c.Degrade(c.t.Context(), links, nodes.Quality{Cut: true})
	c.must(err)
	return func() { c.must(undo(c.t.Context())) }
}

func TestEmptyNodeHeedsALeaderThatDoesNotAnswer(t *testing.T) {
	c := operate(t, 1, oneGroup(3), topology(1, 3))
	c.start("a1", "a2")
	c.mustAdd("a1", "A/x")
	c.cut([]nodes.ID{"a2", "a3"}, []nodes.ID{"a1"}) // a1 leads for another half second
	c.wipe("a2")
	c.start("a2", "a3")
	c.mustNotServe("a3", "A/x")
}

// Nodes start at random times, and lose power and messages, also before the first election. In each later round, one
// node starts with an empty disk.
func TestRandomStartsAndWipesLoseNothing(t *testing.T) {
	for seed := range uint64(90) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 0))
			voters := 3 + int(seed%3)
			c := operate(t, seed, oneGroup(voters), topology(3, 2))
			ids := c.topology.IDs()
			for range 3 {
				var heals []func()
				for range 20 {
					id := ids[r.IntN(len(ids))]
					switch r.IntN(8) {
					case 0:
						c.must(c.PowerLoss(t.Context(), []nodes.ID{id}))
					case 1:
						heals = append(heals, c.cut([]nodes.ID{id}, ids[r.IntN(len(ids)):]))
					case 2:
						c.add(id, "A/x", time.Second)
					default:
						c.start(id)
					}
					c.run(time.Duration(r.Int64N(int64(3*time.Second) >> r.IntN(10))))
				}
				for _, heal := range heals {
					heal()
				}
				c.start(ids...)
				c.mustAdd("a1", "A/x")
				c.run(10 * time.Second)
				c.mustKeep("a1", "A/x")
				if last, changed := c.seats["A"]; changed && len(last.Voters) != voters {
					t.Fatalf("the voters are %v", last.Voters)
				}
				c.wipe(ids[r.IntN(voters)])
			}
		})
	}
}

func TestEmptyMajorityHeedsANodeThatLearnsOfTheGroupLater(t *testing.T) {
	c := operate(t, 1, oneGroup(3), topology(2, 3))
	c.start("a1", "a2", "b1")
	c.mustAdd("a1", "A/x")
	c.run(3 * time.Second)
	c.stop("a1", "b1")
	c.wipe("a2")
	c.cut([]nodes.ID{"b1"}, c.topology.In("A"))
	c.start("a2", "a3", "b2")
	c.run(500 * time.Millisecond)
	c.start("b1") // it tells b2, which has already answered a2 and a3
	c.mustNotServe("a3", "A/x")
}
