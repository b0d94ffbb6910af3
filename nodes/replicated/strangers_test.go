package replicated_test

import (
	"slices"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/internal/nodelog"
)

// useFolder stops nodes, and gives them another data folder for their next boots.
func (c *operatedCluster) useFolder(name string, ids ...nodes.ID) {
	c.stop(ids...)
	clear(c.leaders) // another founding uses the same terms
	for _, id := range ids {
		c.folders[id] = name
	}
}

// asReleased makes the nodes' folders look as release 1.4.0 left them, at their next boots.
func (c *operatedCluster) asReleased(ids ...nodes.ID) {
	for _, id := range ids {
		c.prepare[id] = func(d nodes.Disk) {
			log := d.Log(c.folders[id] + nodelog.Name)
			log.Snapshot(log.Append([]byte{0}), []byte(`{"started":["A"]}`))
		}
	}
}

// used returns a stopped cluster whose folders hold data in group A.
func used(t *testing.T, regions int) *operatedCluster {
	c := operate(t, 1, system(nil), topology(regions, 3))
	c.start(c.topology.IDs()...)
	for range 5 {
		c.mustAdd("a1", "A/old")
	}
	c.run(time.Second)
	c.stop(c.topology.IDs()...)
	return c
}

func TestMemberOfAnEarlierFoundingIsRefused(t *testing.T) {
	for _, released := range []bool{false, true} {
		c := used(t, 1)
		if released {
			c.asReleased("a3")
		}
		c.useFolder("new-", "a1", "a2")
		c.startNew("a1", "a2")
		c.mustAdd("a1", "A/x")
		c.stop("a1")
		c.start("a3")
		c.mustNotServe("a2", "A/x") // neither node votes for the other
		c.start("a1")
		c.mustRefuse("is from another founding of the group", "a3")
		c.wipe("a3")
		c.start("a3")
		c.run(5 * time.Second)
		c.stop("a1")
		c.mustKeep("a3", "A/x")
	}
}

func TestReleasedDisksAgreeOnAnIdentity(t *testing.T) {
	c := used(t, 1)
	c.asReleased("a1", "a2", "a3")
	c.start("a1", "a2")
	c.mustAdd("a1", "A/old")
	c.stop("a1")
	c.start("a3")
	c.mustAdd("a3", "A/old")
	c.start("a1")
	c.mustKeep("a1", "A/old")

	c.useFolder("other-", "a1", "a2", "a3")
	c.start("a1", "a2", "a3")
	c.mustAdd("a1", "A/x")
	c.useFolder("", "a1", "a2")
	c.stop("a3")
	c.start("a1", "a2")
	c.mustKeep("a1", "A/old")
	c.start("a3")
	c.mustRefuse("is from another founding of the group", "a3")
}

func TestRegionWithFoldersOfAnotherClusterIsRefused(t *testing.T) {
	c := used(t, 3)
	c.useFolder("new-", c.topology.IDs()...)
	c.start(c.topology.IDs()...)
	c.mustAdd("a1", "A/x")
	c.run(time.Second)
	c.useFolder("", "a1", "a2", "a3")
	c.start("a1", "a2", "a3")
	c.mustRefuse("are from different clusters", "a1", "a2", "a3")
	c.useFolder("new-", "a1", "a2", "a3")
	c.start("a1", "a2", "a3")
	c.mustKeep("b1", "A/x")
}

func TestHalfAClusterWithOtherFoldersExchangesNoRequests(t *testing.T) {
	c := used(t, 2)
	c.useFolder("new-", c.topology.IDs()...)
	c.start(c.topology.IDs()...)
	c.mustAdd("a1", "A/x")
	c.run(time.Second)
	c.useFolder("", "a1", "a2", "a3")
	c.start("a1", "a2", "a3")
	c.mustNotServe("b1", "A/x")
}

func TestEmptyMemberFollowsItsLeaderAfterHearingOfAnEarlierFounding(t *testing.T) {
	c := used(t, 2)
	c.useFolder("new-", "a1", "a2")
	c.startNew("a1", "a2")
	c.mustAdd("a1", "A/x")
	c.stop("a1", "a2")
	c.wipe("a3")
	c.start("a3", "b1", "b2", "b3")
	c.run(time.Second)
	c.start("a1", "a2")
	c.run(5 * time.Second)
	c.stop("a1")
	c.mustKeep("a3", "A/x")
}

func TestPowerLossInTheFirstBootDoesNotMakeAFounderAStranger(t *testing.T) {
	for i := range 120 {
		c := operate(t, uint64(i), system(nil), topology(1, 3))
		start := c.start
		if i%2 == 0 {
			start = c.startNew
		}
		_, err := c.Damage(t.Context(), "a2", nodes.Damage{Form: nodes.SlowFsync, Delay: 20 * time.Millisecond})
		c.must(err)
		start("a1", "a2", "a3")
		c.run(time.Duration(i) * 500 * time.Microsecond)
		c.must(c.PowerLoss(t.Context(), []nodes.ID{"a2"}))
		c.run(2 * time.Second)
		c.start("a2")
		c.run(2 * time.Second)
		c.stop("a1")
		c.mustAdd("a2", "A/x")
	}
}

func TestBackupOfAFollowerIsRefused(t *testing.T) {
	for text, since := range map[string]func(c *operatedCluster){
		"but its log ends at entry": func(*operatedCluster) {},
		"has replaced the log":      func(c *operatedCluster) { c.useFolder("replaced-", "a3"); c.start("a3") },
	} {
		c := used(t, 1)
		c.prepare["a3"] = func(d nodes.Disk) {
			for _, name := range []string{"A", nodelog.Name} {
				snapshot, _, records, _ := d.Log(name).Read()
				backup := d.Log("backup-" + name)
				backup.Snapshot(backup.Append([]byte{0}), snapshot)
				for _, record := range records {
					backup.Append(record)
				}
			}
		}
		c.start("a1", "a2")
		c.mustAdd("a1", "A/x")
		c.start("a3")
		since(c)
		c.run(3 * time.Second)
		c.useFolder("backup-", "a3")
		c.start("a3")
		c.mustRefuse(text, "a3")
		c.mustKeep("a1", "A/x")
	}
}

// swapped returns the topology's list with two nodes exchanged.
func (c *operatedCluster) swapped(i, j int) []nodes.Member {
	list := slices.Clone(c.topology.Members)
	list[i], list[j] = list[j], list[i]
	return list
}

func TestRestartWithAnotherListIsRefused(t *testing.T) {
	c := used(t, 2)
	c.lists["a1"] = c.swapped(4, 5)
	c.start("a1")
	c.mustRefuse("this node's disk has [a1/A a2/A a3/A b1/B b2/B b3/B], but the node was started with [a1/A a2/A a3/A b1/B b3/B", "a1")
}

func TestEmptyNodeWithAnotherListIsRefusedUntilItIsCorrected(t *testing.T) {
	c := used(t, 1)
	c.wipe("a1")
	c.lists["a1"] = c.swapped(0, 1)
	c.start("a1", "a2", "a3")
	c.mustRefuse("has another list than this node", "a1")
	clear(c.lists)
	c.start("a1")
	c.run(5 * time.Second)
	c.stop("a2")
	c.mustKeep("a1", "A/old")
}

func TestReleasedDiskRecordsOnlyTheListOfAMajority(t *testing.T) {
	c := used(t, 2)
	c.asReleased(c.topology.IDs()...)
	c.lists["a1"], c.lists["a2"], c.lists["a3"] = c.swapped(0, 1), c.swapped(0, 3), c.swapped(4, 5)
	c.start("a1")
	c.mustRefuse("this node's log has it at position 1, but the topology at position 2", "a1")
	c.start("a2")
	c.mustRefuse("this node's log of A has the voters [b1 a2 a3]", "a2")
	c.start("a3")
	c.run(time.Second)
	c.stop("a3")
	clear(c.lists)
	c.start(c.topology.IDs()...)
	c.mustKeep("b1", "A/old")
	c.stop("a3")
	c.lists["a3"] = c.swapped(4, 5)
	c.start("a3")
	c.mustRefuse("this node's disk has", "a3")
}
