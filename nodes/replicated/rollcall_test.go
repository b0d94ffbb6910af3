package replicated_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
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
	c.startNew("a2", "a3")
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
	c.start("a1", "a2", "a3")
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
	c.startNew("a1", "a2", "b1")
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
		heal := func() {}
		if missesAnnouncement {
			heal = c.cut(c.topology.In("A"), c.topology.In("B"))
		}
		c.startNew(c.topology.IDs()...)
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

// Only one node knows of the group in each case, and it is down while all others start with empty folders.
func TestEmptyNodesWaitForTheLastSilentNode(t *testing.T) {
	for _, silent := range []nodes.ID{"a3", "b3"} {
		c := operate(t, 1, oneGroup(3), topology(2, 3))
		c.start(c.topology.IDs()...)
		c.mustAdd("a1", "A/x")
		c.run(time.Second)
		others := slices.DeleteFunc(c.topology.IDs(), func(id nodes.ID) bool { return id == silent })
		c.stop(silent)
		c.wipe(others...)
		clear(c.logged)
		c.start(others...)
		c.run(time.Minute)
		c.mustNotServe("a1", "A/x")
		lines := c.logged["a1"]
		if len(lines) != 1 || !strings.Contains(lines[0], "["+string(silent)+"]") || !strings.Contains(lines[0], "--new-cluster") {
			t.Errorf("a1 logged %q, want one line that names %s and the flag", lines, silent)
		}
		c.start(silent)
		c.mustNotServe("a1", "A/x")
	}
}

func TestFormerMembersDoNotFoundTheirGroupAgain(t *testing.T) {
	c := operate(t, 1, system(func(d *replicated.Design) {
		d.Groups = func(t nodes.Topology) []replicated.Group {
			return []replicated.Group{{Name: "A", Voters: t.IDs()[:3], Spares: t.IDs()[3:]}}
		}
	}), topology(1, 5))
	c.start(c.topology.IDs()...)
	c.mustAdd("a1", "A/x")
	change := replicated.Reseat{Group: "A", In: []nodes.ID{"a4", "a5"}, Out: []nodes.ID{"a1", "a2"}}
	if _, ok := request[replicated.Done](c, "a3", change, 10*time.Second); !ok {
		t.Fatal("the members did not change")
	}
	c.stop("a3", "a4", "a5")
	c.wipe("a1", "a2")
	c.start("a1", "a2")
	c.mustNotServe("a1", "A/x")
	c.start("a3", "a4", "a5")
	c.mustKeep("a1", "A/x")
}

func TestWaitingNodesStartOnceTheClusterIsDeclaredNew(t *testing.T) {
	c := operate(t, 1, system(nil), topology(3, 3))
	present := c.topology.IDs()[:6]
	c.start(present...)
	c.mustNotServe("a1", "A/x")
	for _, id := range present {
		c.stop(id)
		c.startNew(id)
		c.run(2 * time.Second)
	}
	c.mustAdd("a3", "B/x")
	c.start("c1", "c2", "c3")
	c.mustAdd("a3", "C/x")
	c.stop("a1")
	c.mustAdd("c1", "A/x")
}

// Each new disk answers the former members before it learns of the group.
func TestAnswersFromReplacedDisksDoNotFoundAGroupAgain(t *testing.T) {
	c := operate(t, 1, system(func(d *replicated.Design) {
		d.Groups = func(t nodes.Topology) []replicated.Group {
			return []replicated.Group{{Name: "A", Voters: t.IDs()[:3], Spares: t.IDs()[3:]}}
		}
	}), topology(1, 5))
	former, voters := []nodes.ID{"a1", "a2"}, []nodes.ID{"a3", "a4", "a5"}
	c.start(c.topology.IDs()...)
	c.mustAdd("a1", "A/x")
	if _, ok := request[replicated.Done](c, "a3", replicated.Reseat{Group: "A", In: voters[1:], Out: former}, 10*time.Second); !ok {
		t.Fatal("the members did not change")
	}
	c.wipe(former...)
	heals := map[nodes.ID]func(){}
	for _, id := range voters {
		heals[id] = c.cut([]nodes.ID{id}, former)
	}
	c.start(former...)
	for _, id := range voters {
		c.wipe(id)
		heals[id]()
		rejoin := c.cut([]nodes.ID{id}, voters)
		c.start(id)
		c.run(time.Second)
		heals[id] = c.cut([]nodes.ID{id}, former)
		rejoin()
		c.run(10 * time.Second)
	}
	c.mustNotServe("a1", "A/x")
	for _, id := range voters {
		heals[id]()
	}
	c.mustKeep("a1", "A/x")
}
